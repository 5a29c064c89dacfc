package main

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/tfversions"
)

// TestUpgradeHistories has a team that upgrades everything at once, including a Git tag, so that a source usually has one version. It
// passes --upgrade, or a bot edits the versions files. Each upgrade crosses a branch that adds a directory, and Git combines the two in
// any way. Unless Git reports a conflict, nobody locks again:
//   - The committed files serve every directory, in the versions that it had on its side.
//   - The check passes.
func TestUpgradeHistories(t *testing.T) {
	testtools.Long(t)
	t.Parallel()
	for seed := *lockSeed; seed < *lockSeed+uint64(*lockHistories); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			h := newUpgradeHistory(t, seed)
			for range 3 {
				h.crossWithNewDirectory()
			}
		})
	}
}

type upgradeHistory struct {
	*mergeHistory
	tag string // that all directories on main are to call
}

func newUpgradeHistory(t *testing.T, seed uint64) *upgradeHistory {
	w := newGitTeam(t)
	w.source, w.archives = sharedRepository+"?ref=main", map[string]string{}
	h := &upgradeHistory{mergeHistory: &mergeHistory{
		lockHistory: newLockHistory(w.team, seed), upstream: w, commits: map[string]registry.Files{}, names: []string{"dev", "prod", "qa"},
	}}
	h.publishTag()
	h.editSharedModule()
	for _, dir := range h.names {
		h.root(dir, "widget", "~> 1.0", "gadget", "~> 1.0", "net", "~> 1.0")
		h.callModule(dir, h.pick([]string{"../modules/app", h.taggedSource()}))
	}
	h.callModule("prod", h.taggedSource())
	h.lock(0)
	h.commit()
	return h
}

func (h *upgradeHistory) publishTag() {
	h.push(upstreamDirs[:2]...)
	h.tag = fmt.Sprintf("v2.%d.0", len(h.order))
	h.upstream.repository.Tag(h.tag, h.tip)
}

func (h *upgradeHistory) taggedSource() string {
	return sharedRepository + "//" + h.pick(upstreamDirs[:2]) + "?ref=" + h.tag
}

var (
	calledTag     = regexp.MustCompile(`v2\.\d+\.0`)
	lockedVersion = regexp.MustCompile(`(/acme/(\w+)(?:/aws)?" {\s+version = ")[\d.]+`)
)

func (h *upgradeHistory) upgradeEverything() {
	for _, name := range lockedSources {
		if name == "widget" || h.IntN(3) > 0 {
			h.release(name)
		}
	}
	if h.IntN(3) > 0 {
		h.publishTag()
	}
	for name := range strings.FieldsSeq(h.git("ls-files", "*.tf")) {
		h.write(name, calledTag.ReplaceAllString(h.read(name), h.tag))
	}
	if h.IntN(2) == 0 {
		h.loggedLock("--upgrade")
		return
	}
	h.Log("a bot edits the versions")
	for name := range strings.FieldsSeq(h.git("ls-files", "*"+tfversions.FileName)) {
		h.write(name, lockedVersion.ReplaceAllStringFunc(h.read(name), func(block string) string {
			found := lockedVersion.FindStringSubmatch(block)
			return fmt.Sprintf("%s1.%d.0", found[1], h.newest[found[2]]-1)
		}))
	}
	h.commit()
	h.loggedLock()
}

// addDirectory adds and locks a root module, a unit or a copy.
func (h *upgradeHistory) addDirectory() (dir string) {
	dir = h.newName("new")
	switch h.IntN(4) {
	case 0:
		h.editUnit(dir, "../modules/app")
	case 1:
		original := h.pick(h.names)
		h.Logf("copy %s to %s", original, dir)
		h.must(os.CopyFS(h.path(dir), os.DirFS(h.path(original))))
	case 2:
		h.root(dir, "widget", "~> 1.0")
		h.callModule(dir, h.taggedSource())
	default:
		h.Logf("add %s", dir)
		h.root(dir, "widget", ">= 1.0", h.pick([]string{"gadget", "net"}), "~> 1.0")
	}
	h.names = append(h.names, dir)
	h.loggedLock()
	return dir
}

// crossWithNewDirectory upgrades on one branch and adds a directory on another. Either may reach main first.
func (h *upgradeHistory) crossWithNewDirectory() {
	h.Log("--- add")
	h.git("checkout", "-B", "add", "main")
	added := h.addDirectory()
	h.commit()
	want := h.versionsByName(nil)
	maps.DeleteFunc(want, func(key, _ string) bool { return !strings.HasPrefix(key, added+" ") })
	addsNoPackage := h.git("diff", "main", "--", "providers.json") == ""
	// The file of a module that gets its first caller becomes a section. Git may take the caller's new file for a rename of it.
	movesModule := h.git("diff", "--no-renames", "--diff-filter=D", "main", "--", "modules/app/"+tfversions.FileName) != ""

	h.Log("--- upgrade")
	h.git("checkout", "-B", "upgrade", "main")
	h.upgradeEverything()
	h.commit()
	h.git("reset", "--soft", "main") // a cherry-pick takes only one commit
	h.commit()
	maps.Copy(want, h.versionsByName(nil))

	sides := []string{"add", "upgrade"}
	first := h.IntN(2)
	h.git("checkout", "-B", "main", sides[first])
	command := strings.Fields(h.pick([]string{"merge --no-commit", "merge --squash", "cherry-pick --no-commit"}))
	h.Logf("--- %s %s", command, sides[1-first])
	h.git("checkout", "-B", "topic")
	if _, err := h.tryGit(append(command, sides[1-first])...); err != nil {
		conflicts := h.git("diff", "--name-only", "--diff-filter=U")
		if !movesModule && (addsNoPackage || strings.Contains(conflicts, tfversions.FileName)) {
			h.Fatalf("conflict in %q", conflicts)
		}
		h.take(h.pick([]string{"--ours", "--theirs"}), bazelLock)
		h.loggedLock()
	}
	h.commit()
	if passes, _ := h.check(); !passes {
		h.Fatal("the check fails")
	}
	h.expectSame("versions", want, h.versionsByName(nil))
	h.expectSame("changes by the extension", "", h.git("status", "--short"))
	h.git("checkout", "-B", "main")
}
