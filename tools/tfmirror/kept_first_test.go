package main

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/serve/stage"
)

func TestFirstLockKeepsTheProviderOfAState(t *testing.T) {
	both := unitLock("gadget", "1.0.0") + unitLock("widget", "1.0.0")
	gadget := needs("gadget", "~> 1.0")
	for name, c := range map[string]struct {
		files     map[string]string
		lockFiles bool
		isKept    bool
	}{
		"directory":           {files: map[string]string{"live/main.tf": gadget}, isKept: true},
		"with lock_files":     {files: map[string]string{"live/main.tf": gadget}, lockFiles: true, isKept: true},
		"only a local module": {files: map[string]string{"live/main.tf": callLibrary, "library/main.tf": gadget}, isKept: true},
		"rewritten file of a unit": {
			files: map[string]string{"live/terragrunt.hcl": deploys("../library"), "library/main.tf": gadget}, lockFiles: true, isKept: true,
		},
		"untracked file": {files: map[string]string{"live/main.tf": gadget, ".gitignore": stage.LockFile + "\n"}},
		"called module":  {files: map[string]string{"live/main.tf": gadget, "top/main.tf": moduletest.Call("live", "../live", "")}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newPatternTeam(t)
			w.publish("gadget", "1.0.0")
			w.lockFiles = c.lockFiles
			w.write("live/"+stage.LockFile, both)
			for name, text := range c.files {
				w.write(name, text)
			}
			w.commit()
			if c.isKept {
				w.expectKept(map[string]string{"live": "1.0.0"})
				w.expectMirror("gadget/1.0.0", "widget/1.0.0")
				w.gate(0)
				w.commit()
				w.expectKept(map[string]string{"live": "1.0.0"})
				w.expectKept(map[string]string{}, "--prune")
			}
			w.expectKept(map[string]string{})
			w.expectMirror("gadget/1.0.0")
		})
	}
}

func TestPrunedEntryDoesNotReturn(t *testing.T) {
	w := newPatternTeam(t)
	w.root("other", "widget", "2.0.0")
	w.write("live/main.tf", localBackend)
	w.write("live/"+stage.LockFile, unitLock("widget", "1.0.0"))
	w.commit()
	w.expectKept(map[string]string{"live": "1.0.0"})
	w.expectKept(map[string]string{}, "--prune")
	w.expectKept(map[string]string{})
}

func TestUnverifiableProviderOfAStateIsAWarning(t *testing.T) {
	for _, name := range []string{"absent", "gadget"} {
		t.Run(name, func(t *testing.T) {
			w := newPatternTeam(t)
			w.publish("gadget", "1.0.0")
			w.root("other", "gadget", "~> 1.0")
			w.root("live", "widget", "~> 1.0")
			w.write("live/"+stage.LockFile, unitLock(name, "9.0.0")+unitLock("widget", "1.0.0"))
			w.commit()
			var report struct {
				Kept     []pin.Kept
				Warnings []string
			}
			w.must(json.Unmarshal([]byte(w.relock("--json")), &report))
			if len(report.Kept) > 0 || !strings.Contains(strings.Join(report.Warnings, "\n"), sourceNamed(name)+":9.0.0") {
				t.Errorf("want a warning about the entry, and nothing kept: %+v", report)
			}
			w.expectMirror("gadget/1.0.0", "widget/1.0.0")
			w.gate(0)
		})
	}
}

func TestUnverifiableEntryFailsIfAnotherDirectoryRequiresIt(t *testing.T) {
	w := newPatternTeam(t)
	w.root("other", "absent", "1.0.0")
	w.root("live", "widget", "~> 1.0")
	w.write("live/"+stage.LockFile, unitLock("absent", "1.0.0")+unitLock("widget", "1.0.0"))
	w.commit()
	w.lock(codeNetwork)
}

func TestChecksumsOfTheProviderOfAState(t *testing.T) {
	for _, c := range []struct{ lockFiles, isReplaced bool }{{false, false}, {false, true}, {true, false}, {true, true}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			w := newChecksumTeam(t)
			w.lockFiles = c.lockFiles
			w.write("prod/main.tf", localBackend)
			hashes := w.afterInit("1.0.0", onLinux)
			if c.lockFiles { // the rewrite would delete the only evidence
				hashes = hashes[:1]
			}
			w.commitLock("prod", "1.0.0", hashes...)
			want := map[string]string{"prod": "1.0.0"}
			if c.isReplaced {
				w.releases["1.0.0"].Zip(onLinux).Salt("replaced")
				clear(want)
			}
			w.expectKept(want)
			w.gate(0)
			w.commit()
			w.expectKept(want)
			w.expectClean()
		})
	}
}

// The package enters the mirror for dev, so only the checksum keeps it from the state of prod.
func TestContradictedProviderOfAStateThatAnotherDirectoryRequires(t *testing.T) {
	for _, lockFiles := range []bool{false, true} {
		t.Run(fmt.Sprint("lock_files=", lockFiles), func(t *testing.T) {
			w := newChecksumTeam(t)
			w.lockFiles = lockFiles
			w.write("prod/main.tf", localBackend)
			w.root("dev", "widget", "1.0.0")
			w.commitLock("prod", "1.0.0", w.afterInit("1.0.0", onLinux)...)
			w.releases["1.0.0"].Zip(onLinux).Salt("replaced")
			before := w.read(prodLock)
			w.lock(codeRefused)
			w.gate(codeRefused)
			out := w.lock(codeRefused)
			w.expectSame("the lock file", before, w.read(prodLock))
			w.acceptChanges(out)
		})
	}
}
