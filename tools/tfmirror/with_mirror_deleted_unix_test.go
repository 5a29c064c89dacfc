//go:build unix

package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/serve/checkout/staleness"
)

// expectWithMirror runs with_mirror as the target of the output base. It is "silent" about the lock file, has "warned" or has "refused".
func (w deletingTeam) expectWithMirror(want string, args ...string) string {
	w.Helper()
	w.write("out/terraform", "#!/bin/sh\n")
	w.must(os.Chmod(w.path("out/terraform"), 0o755))
	args = append([]string{"with-mirror", "--tool=terraform", "--program=" + w.path("out/terraform"), "--extension", teamExtension}, args...)
	cmd := exec.CommandContext(w.Context(), testtools.Helper(w.T), args...)
	cmd.Args[0] = filepath.Join(w.outputBase, "execroot", "with_mirror")
	cmd.Dir, cmd.Env = w.dir, append(os.Environ(), "BUILD_WORKSPACE_DIRECTORY="+w.dir)
	output, err := cmd.CombinedOutput()
	isReported := strings.Contains(string(output), staleness.ErrLockfileDeleted.Error())
	got := "silent"
	switch {
	case isReported && err != nil:
		got = "refused"
	case isReported:
		got = "warned"
	case err != nil:
		got = "failed"
	}
	if got != want {
		w.Errorf("with_mirror %q: %s, want %s:\n%s", args, got, want, output)
	}
	return string(output)
}

func TestWithMirrorAfterBazelHasEmptiedTheLockFile(t *testing.T) {
	t.Parallel()
	for name, cure := range map[string]func(w deletingTeam, said string){
		"restored": func(w deletingTeam, said string) {
			w.git(strings.Fields("-C dev " + regexp.MustCompile(`git (restore .*)`).FindStringSubmatch(said)[1])...)
			w.expectSame("status after the advice", "", w.git("status", "--short"))
		},
		"accepted": func(w deletingTeam, _ string) { w.lockInBazel() },
	} {
		t.Run(name, func(t *testing.T) {
			w := newDeletingTeam(t)
			w.replaceCommittedChecksum()
			w.write(bazelLock, emptyBazelLock)
			w.startExtensionCommand()
			w.evaluate()
			w.expectWithMirror("warned", "true")
			w.expectWithMirror("warned", "terraform", "state", "list")
			for _, command := range []string{"plan", "apply", "destroy"} {
				w.expectWithMirror("refused", "terraform", command)
			}
			cure(w, w.expectWithMirror("refused", "--locked", "true"))
			w.expectWithMirror("silent", "--locked", "true")
			w.expectWithMirror("silent", "terraform", "plan")
			w.lock(0, "--upgrade") // outside the output base, as if `git stash pop` had brought the upgrade
			w.expectWithMirror("silent", "--locked", "true")
		})
	}
}

// replaceCommittedChecksum commits other checksums than the registry has, as if the publisher had replaced the release since.
func (w deletingTeam) replaceCommittedChecksum() {
	var p fact.Package
	w.must(json.Unmarshal(w.facts()[fact.PackageKeyOf(sourceNamed("widget"), "1.0.0", platforms[0])], &p))
	w.replace(bazelLock, p.SHA256, strings.Repeat("0", 64))
	w.commit()
}

func TestLockFileThatIsWrittenAgainStopsNoPlan(t *testing.T) {
	w := newDeletingTeam(t)
	w.deleteLockfile()
	w.evaluate()
	w.expectWithMirror("silent", "terraform", "plan")
}
