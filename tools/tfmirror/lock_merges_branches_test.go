package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
)

// This file has the part of TestMergeHistories that concerns each directory's commit of the Git branch.

// commitInRun returns the commit of a branch that with_mirror finds for a directory or a unit, or "" if the mirror lacks it.
func (w *team) commitInRun(branch, dir string) string {
	source, err := module.ParseSource(branch, provider.Terraform)
	w.must(err)
	call := records.Call{Dir: dir, Source: source, IsInUnit: true}
	if pkg, _ := records.In(w.dir, w.servedMirror(), provider.Terraform).Package(call); pkg != nil {
		return pkg.Package.Commit
	}
	return ""
}

func (h *mergeHistory) followsBranch(dir string) bool {
	files, err := filepath.Glob(h.path(dir + "/*"))
	h.must(err)
	return dir != "" && slices.ContainsFunc(files, func(file string) bool {
		name := filepath.Base(file) // the versions file still has the block of a removed call
		return name != tfversions.FileName && strings.Contains(h.read(dir+"/"+name), sharedRepository)
	})
}

// followers returns the first names of the directories that call the branch.
func (h *mergeHistory) followers() []string {
	return slices.DeleteFunc(slices.Clone(h.names), func(name string) bool { return !h.followsBranch(h.dirOf(name)) })
}

// moveCommits upgrades or promotes the branch for a few directories. It may also rename one.
func (h *mergeHistory) moveCommits(own []string) {
	for range 1 + h.IntN(3) {
		h.push(h.pick(upstreamDirs))
		name, other := h.pick(h.followers()), h.pick(h.followers())
		flags := []string{"--upgrade=" + h.upstream.source, "--root=//" + h.dirOf(name)}
		if name != other && h.IntN(2) == 0 {
			flags = append(flags, "--like=//"+h.dirOf(other))
			if h.needsUntestedVersion(flags, h.dirOf(other)) {
				continue
			}
		}
		h.loggedLock(flags...)
	}
	if name := h.pick(own); h.IntN(3) == 0 {
		now := h.newName(name)
		h.Logf("rename %s to %s", h.dirOf(name), now)
		h.move(h.dirOf(name), now)
	}
}

var heldBackPromotion = regexp.MustCompile(`it requires (\S+) "(.*)", and --like has no version`)

// needsUntestedVersion reports whether a promotion is held back. That is right if the directory calls another module of the commit than
// its counterpart, and that module requires a release which the counterpart lacks.
func (h *mergeHistory) needsUntestedVersion(flags []string, counterpart string) bool {
	_, _, stderr := h.tryHelper(h.evaluate(), h.lockCommand(append(flags, "--dry-run")...)...)
	needed := heldBackPromotion.FindStringSubmatch(stderr)
	if needed == nil {
		return false
	}
	promoted := h.commits[h.commitInRun(h.upstream.source, counterpart)]
	if !strings.Contains(fmt.Sprint(promoted), strings.TrimSuffix(needed[2], ".0")) { // the message has a patch number
		h.Fatalf("the commit of %s does not have that constraint:\n%s", counterpart, stderr)
	}
	for key, version := range h.versionsInRun(counterpart) {
		if sourceOfKey(key) == needed[1] && (pin.Requirement{Constraint: needed[2]}).Allows(version) {
			h.Fatalf("%s has %s %s, but:\n%s", counterpart, key, version, stderr)
		}
	}
	return true
}

var repeatedName = regexp.MustCompile(`the name ("module/calls/.*") is given twice`)

// removeRepeatedFacts follows the advice for a lockfile to which both sides have added one name, and keeps either value. Git sees no
// conflict if one side has added the calls of a module, and the other has renamed those of a pinned commit.
func (h *mergeHistory) removeRepeatedFacts() (found bool) {
	id, _ := lockfile.ParseID(teamExtension)
	for {
		text := h.read(bazelLock)
		_, err := lockfile.ParseFacts(bazelLock, []byte(text), id)
		name := repeatedName.FindStringSubmatch(fmt.Sprint(err))
		if name == nil {
			break
		}
		found = true
		at := []int{strings.Index(text, name[1]), strings.LastIndex(text, name[1])}[h.IntN(2)]
		h.Logf("remove %s at byte %d", name[1], at)
		h.write(bazelLock, text[:at]+`"`+h.newName("removed")+`"`+text[at+len(name[1]):])
	}
	if found {
		h.upstream.editFacts(func(facts fact.Facts) {
			maps.DeleteFunc(facts, func(key string, _ json.RawMessage) bool { return strings.HasPrefix(key, "removed") })
		})
	}
	return found
}

// commitsByName returns the indexes in h.order of the commits that runs use, by the first name of a directory.
func (h *mergeHistory) commitsByName() map[string]int {
	commits := map[string]int{}
	for _, name := range h.followers() {
		commit := h.commitInRun(h.upstream.source, h.dirOf(name))
		if commit == "" {
			h.Fatalf("the mirror lacks the commit of %s\n%s", name, h.read("providers.json"))
		}
		commits[name] = slices.Index(h.order, commit)
	}
	h.Logf("commits: %v", commits)
	return commits
}

// expectMergedCommits expects the commit of the side that has changed it, and the newer one if both have.
func (h *mergeHistory) expectMergedCommits(base, one, other map[string]int) {
	for name, got := range h.commitsByName() {
		was, existed := base[name]
		a, isInOne := one[name]
		b, isInOther := other[name]
		want := max(a, b)
		switch {
		case !existed, !isInOne, !isInOther:
		case a == was:
			want = b
		case b == was:
			want = a
		}
		if got != want {
			h.Fatalf("%s has the commit %v, and the base and the branches had %v, %v and %v", name, got, was, a, b)
		}
	}
}
