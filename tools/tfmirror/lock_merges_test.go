package main

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/testtools"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
)

// TestMergeHistories merges branches that edit, upgrade, add and rename directories and calls. After a check that passes, every directory
// has all that it needs. After one that fails, the printed advice makes it pass.
func TestMergeHistories(t *testing.T) {
	testtools.Long(t)
	t.Parallel()
	for seed := *lockSeed; seed < *lockSeed+uint64(*lockHistories); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			h := &mergeHistory{lockHistory: newLockHistory(t, seed), names: slices.Clone(lockedDirs)}
			h.editSharedModule()
			h.callSharedModule("qa")
			h.lock(0)
			h.commit()
			for range 4 {
				h.mergeTwoBranches()
			}
		})
	}
}

type mergeHistory struct {
	*lockHistory
	names  []string        // that the directories had first. A renamed one keeps that as its prefix
	edited map[string]bool // of those, the ones whose requirements either branch has changed
	serial int
}

func (h *mergeHistory) newName(prefix string) string {
	h.serial++
	return fmt.Sprintf("%s_%02d", prefix, h.serial)
}

// dirOf returns the present name of a directory, or "" if this branch lacks it.
func (h *mergeHistory) dirOf(name string) string {
	files, err := filepath.Glob(h.path(name + "*/main.tf"))
	if h.must(err); len(files) == 0 {
		return ""
	}
	return filepath.Base(filepath.Dir(files[0]))
}

func (h *mergeHistory) editSharedModule() {
	constraint := h.pick([]string{"~> 1.0", ">= 1.0", h.atLeastNewest("net")})
	h.Logf("edit the shared module: %s", constraint)
	h.write("modules/app/main.tf", needs("net", constraint))
}

func (h *mergeHistory) callSharedModule(dir string) {
	name := h.newName("app")
	h.Logf("%s calls the shared module as %s", dir, name)
	h.write(dir+"/"+name+".tf", moduletest.Call(name, "../modules/app", ""))
}

var netCall = regexp.MustCompile(`(?s)module "(net\w*)".*?}\n`)

// work makes a change on a branch. It edits only its own directories, so that no configuration conflicts, but upgrades any.
func (h *mergeHistory) work(own []string) {
	h.release(h.pick(lockedSources))
	name := h.pick(own)
	dir := h.dirOf(name)
	call := netCall.FindStringSubmatch(h.read(dir + "/main.tf"))
	switch event := h.IntN(11); {
	case event == 0:
		h.edit(dir)
		h.edited[name] = true
	case event == 1:
		h.names = append(h.names, h.newName("new"))
		h.edit(h.names[len(h.names)-1])
	case event == 2:
		h.callSharedModule(dir)
		h.edited[name] = true
	case event == 3 && slices.Contains(own, "qa"):
		h.editSharedModule()
		for _, name := range h.names {
			h.edited[name] = true
		}
	case event == 4 && call != nil:
		another := h.newName("net")
		h.Logf("%s also calls %s", dir, another)
		h.write(dir+"/"+another+".tf", strings.Replace(call[0], call[1], another, 1))
	case event == 5 && call != nil:
		h.Logf("%s renames %s", dir, call[1])
		h.replace(dir+"/main.tf", call[0], strings.Replace(call[0], call[1], h.newName("net"), 1))
	case event == 6, event == 7:
		now := h.newName(name)
		h.Logf("rename %s to %s", dir, now)
		h.move(dir, now)
	case event == 8:
		h.lockAsAdvised("--upgrade")
	default:
		h.lockAsAdvised("--upgrade", "--root=//"+h.dirOf(h.pick(lockedDirs)))
	}
}

func (h *mergeHistory) mergeTwoBranches() {
	h.edited = map[string]bool{}
	names := slices.Clone(h.names)
	h.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	var sides []map[string]string
	for i, own := range [][]string{names[:1], names[1:]} {
		h.Logf("--- branch %d", i)
		h.git("checkout", "-B", fmt.Sprint("topic", i), "main")
		var versions map[string]string
		for range 1 + h.IntN(2) {
			h.work(own)
			h.commit()
			versions = h.passCheck()
		}
		sides = append(sides, versions)
	}
	h.git("branch", "-f", "main", "topic0")
	h.Log("--- merge")
	if _, err := h.tryGit("merge", "main"); err != nil {
		side := h.pick([]string{"--ours", "--theirs"})
		h.Logf("conflict in %q: %s", h.git("diff", "--name-only", "--diff-filter=U"), side)
		h.take(side, bazelLock, ".hcl")
		h.lockAsAdvised()
		h.commit()
	}
	for key, version := range h.passCheck() {
		name, _, _ := strings.Cut(key, " ")
		if had := []string{sides[0][key], sides[1][key]}; !h.edited[name] && !slices.Contains(had, "") && !slices.Contains(had, version) {
			h.Fatalf("%s has %s, and the branches had %s\n%s", key, version, had, h.read("providers.json"))
		}
	}
	h.git("checkout", "-B", "main")
}

var (
	advisedLock = regexp.MustCompile("`bazel run \\S+(?: -- ([^`]*))?`")
	advisedMove = regexp.MustCompile(`--moved=\w+=\w+`)
)

// lockAsAdvised locks, and adds each --moved that the command asks for.
func (h *mergeHistory) lockAsAdvised(args ...string) {
	code, stdout, stderr := h.tryHelper(h.evaluate(), h.lockCommand(args...)...)
	h.Logf("lock %q: exit code %d\n%s%s", args, code, stdout, stderr)
	if code == 0 {
		return
	}
	moves := advisedMove.FindAllString(stderr, -1)
	if len(moves) == 0 || slices.Contains(args, moves[0]) {
		h.Fatal("the lock fails without new advice")
	}
	h.lockAsAdvised(append(args, moves...)...)
}

// check checks the committed files, without what the extension would add to them.
func (h *mergeHistory) check() (passes bool, output string) {
	committed := h.stored()
	request := h.evaluate()
	h.restore(committed)
	code, stdout, stderr := h.tryHelper(request, h.lockCommand("--check", fromMain)...)
	h.Logf("check: exit code %d\n%s%s", code, stdout, stderr)
	return code == 0, stdout + stderr
}

// passCheck follows the advice of a failing check once. It returns what runs then use, by the first name of a directory and a key.
func (h *mergeHistory) passCheck() map[string]string {
	if passes, output := h.check(); !passes {
		args := advisedMove.FindAllString(output, -1)
		if command := advisedLock.FindStringSubmatch(output); command != nil {
			args = append(args, strings.Fields(command[1])...)
		} else if len(args) == 0 {
			h.Fatal("the check fails without advice")
		}
		h.lockAsAdvised(args...)
		h.commit()
		if passes, _ := h.check(); !passes {
			h.Fatalf("the check still fails\n%s", h.read("providers.json"))
		}
	}
	checked, all := h.stored(), map[string]string{}
	for _, name := range h.names {
		if dir := h.dirOf(name); dir != "" {
			versions := h.versions(dir)
			if !h.lockFiles { // servedVersions reads none
				h.expectSame("with_mirror in "+dir, versions, h.servedVersions(dir))
			}
			for key, version := range versions {
				all[name+" "+key] = version
			}
		}
	}
	h.expectSame("files after the extension has run", checked, h.stored())
	return all
}
