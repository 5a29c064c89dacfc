package main

import (
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
)

// This file has the part of TestMergeHistories that concerns each directory's commit of the Git branch.

// usedCommit is a directory's commit of the branch.
type usedCommit struct {
	index    int // in the order of the commits
	isPinned bool
}

// commitInRun returns the commit of a branch that with_mirror finds for a directory or a unit, or "" if the mirror lacks it.
func (w *team) commitInRun(branch, dir string) string {
	source, err := module.ParseSource(branch, provider.Terraform)
	w.must(err)
	mirror := w.servedMirror()
	source = mirror.AsLocked(dir, source)
	for _, pkg := range mirror.Modules {
		if pkg.Source == source.Package {
			return pkg.Package.Commit
		}
	}
	return ""
}

func (h *mergeHistory) followsBranch(dir string) bool {
	files, err := filepath.Glob(h.path(dir + "/*"))
	h.must(err)
	return dir != "" && slices.ContainsFunc(files, func(file string) bool {
		return strings.Contains(h.read(dir+"/"+filepath.Base(file)), sharedRepository)
	})
}

// followers returns the first names of the directories that call the branch.
func (h *mergeHistory) followers() []string {
	return slices.DeleteFunc(slices.Clone(h.names), func(name string) bool { return !h.followsBranch(h.dirOf(name)) })
}

// moveCommits upgrades or promotes the branch for a few directories, which may replace the shared commit. It may also rename one.
func (h *mergeHistory) moveCommits(own []string) {
	for range 1 + h.IntN(3) {
		h.push(h.pick(upstreamDirs))
		name, other := h.pick(h.followers()), h.pick(h.followers())
		flags := []string{"--upgrade=" + h.upstream.source, "--root=//" + h.dirOf(name)}
		if name != other && h.IntN(2) == 0 {
			flags = append(flags, "--like=//"+h.dirOf(other))
		}
		h.lockAsAdvised(flags...)
	}
	if name := h.pick(own); h.IntN(3) == 0 {
		now := h.newName(name)
		h.Logf("rename %s to %s", h.dirOf(name), now)
		h.move(h.dirOf(name), now)
	}
}

// commitsByName returns the commits that runs use, by the first name of a directory.
func (h *mergeHistory) commitsByName() map[string]usedCommit {
	commits := map[string]usedCommit{}
	for _, name := range h.followers() {
		commit := h.commitInRun(h.upstream.source, h.dirOf(name))
		if commit == "" {
			h.Fatalf("the mirror lacks the commit of %s\n%s", name, h.read("providers.json"))
		}
		commits[name] = usedCommit{slices.Index(h.order, commit), commit != h.upstream.locked().Commit}
	}
	h.Logf("commits: %v", commits)
	return commits
}

// expectMergedCommits expects the commit of the side that has changed it, and the newer one if both have. Without any pin, the side whose
// lockfile was kept decides between two changes.
func (h *mergeHistory) expectMergedCommits(base, one, other map[string]usedCommit) {
	for name, got := range h.commitsByName() {
		was, existed := base[name]
		a, isInOne := one[name]
		b, isInOther := other[name]
		isRight := false
		switch {
		case !existed, !isInOne, !isInOther: // a new caller follows the shared commit, unless it has a pin
			isRight = !a.isPinned && !b.isPinned || got.index >= max(a.index, b.index)
		case a.index == was.index:
			isRight = got.index == b.index
		case b.index == was.index:
			isRight = got.index == a.index
		case was.isPinned, a.isPinned, b.isPinned:
			isRight = got.index == max(a.index, b.index)
		default:
			isRight = got.index == a.index || got.index == b.index
		}
		if !isRight {
			h.Fatalf("%s has the commit %v, and the base and the branches had %v, %v and %v\n%s", name, got, was, a, b, h.read("providers.json"))
		}
	}
}
