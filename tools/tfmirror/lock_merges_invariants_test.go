package main

import (
	"slices"
	"strings"
)

// This file has the part of TestMergeHistories that judges the lock of a merge before it is committed.

// untouched returns the directories whose configuration, versions and commit are the same in main and in both topics. sides has the
// versionsByName of the topics, and commits the commitsByName of main and the topics.
func (h *mergeHistory) untouched(sides []map[string]string, commits []map[string]int) (dirs []string) {
	isTouched := map[string]bool{} // by first name
	for i, topic := range []string{"topic0", "topic1"} {
		for key, version := range h.onMain {
			name, _, _ := strings.Cut(key, " ")
			isTouched[name] = isTouched[name] || sides[i][key] != version
		}
		edited := strings.Fields(h.git("diff", "--name-only", "--no-renames", "main", topic, "--", "*.tf", "*/terragrunt.hcl"))
		for name, dir := range h.atBase {
			isRead := func(file string) bool { return strings.HasPrefix(file, dir+"/") || h.callsEdited(dir, file) }
			isTouched[name] = isTouched[name] || slices.ContainsFunc(edited, isRead) || commits[i+1][name] != commits[0][name]
		}
	}
	for name, dir := range h.atBase {
		if !isTouched[name] {
			dirs = append(dirs, dir)
		}
	}
	slices.Sort(dirs)
	return dirs
}

// callsEdited reports whether an edited file belongs to the shared module, and a directory calls that module in main.
func (h *mergeHistory) callsEdited(dir, file string) bool {
	if !strings.HasPrefix(file, "modules/app/") {
		return false
	}
	_, err := h.tryGit("grep", "--quiet", "modules/app", "main", "--", dir)
	return err == nil
}

// lockMerged locks a merge that is in progress.
func (h *mergeHistory) lockMerged(untouched []string) {
	h.expectNoOfferTo(untouched, h.loggedLock()+h.expectSecondLockIdle())
}
