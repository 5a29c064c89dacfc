//go:build unix

package schedule

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/support/terminal"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
)

// watcher is a log that creates a file when it gets its first text.
type watcher struct {
	strings.Builder
	file string
}

func (w *watcher) Write(text []byte) (int, error) {
	w.Builder.Write(text)
	return len(text), os.WriteFile(w.file, nil, 0o600)
}

// applyScript applies a root whose launcher is a script, and returns the log.
func applyScript(t *testing.T, quiet bool, script string) string {
	launcher := t.TempDir() + "/launcher"
	testtools.WriteScript(t, launcher, "#!/bin/sh\n"+script)
	log := &watcher{file: launcher + ".seen"}
	r := planned(t, step.Response{Changes: true, Plan: []byte("plan"), JSON: []byte(emptyPlanJSON)})
	r.Launchers = map[string]string{"//live:tf": launcher}
	r.Log = terminal.New(log)
	r.Quiet = quiet
	_ = r.Apply(t.Context(), Approval{Unreviewed: true}) // the log has the status
	return log.String()
}

func TestApplyStreams(t *testing.T) {
	got := applyScript(t, false, `echo 'a.b: Creating...' >&2
for i in $(seq 600); do test -e "$0.seen" && break; sleep 0.1; done
test -e "$0.seen" && printf '\033[2Jdone' >&2 && echo {}`)
	if want := "[//live:tf] a.b: Creating...\n[//live:tf]  [2Jdone\n[1/1] //live:tf: applied\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestQuietApplyPrintsOnlyFailure(t *testing.T) {
	if got := applyScript(t, true, "echo fine >&2; echo {}"); got != "" {
		t.Errorf("got %q", got)
	}
	if got := applyScript(t, true, "echo cause >&2; exit 1"); strings.Count(got, "cause") != 1 {
		t.Errorf("got %q", got)
	}
}

func TestPrintedStateHasNoPrefix(t *testing.T) {
	const state = "{\n  \"version\": 4,\n  \"text\": \"##[a]\"\n}\n"
	got := applyScript(t, false, fmt.Sprintf("echo '%sthe raw state data is printed above' >&2; exit 1", state))
	if !strings.Contains(got, "\n"+state) {
		t.Errorf("got %s", got)
	}
}

func TestStatusFitsWidth(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &display{total: 200, done: 7, failed: 1}
		d.start("//teams/platform/network:prod")
		time.Sleep(95 * time.Second)
		d.start("//db:prod")
		time.Sleep(5 * time.Second)
		for width, want := range map[int]string{
			0:  "[7/200] 1 failed, running: //teams/platform/network:prod (1m40s) //db:prod (5s)",
			75: "[7/200] 1 failed, running: //teams/platform/network:prod (1m40s) +1 more",
			56: "[7/200] 1 failed, running: …network:prod (1m40s) +1 more",
		} {
			if got := d.status(width); got != want {
				t.Errorf("%d columns: got %q, want %q", width, got, want)
			}
		}
	})
}
