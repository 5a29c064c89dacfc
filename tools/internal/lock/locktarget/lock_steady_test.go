package locktarget_test

import (
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

const killedVariable = "TFMIRROR_KILLED_IN"

// A run that is killed at any moment leaves each file as it was, or as it is to be, and the next run completes the job.
func TestKilled(t *testing.T) {
	if dir := os.Getenv(killedVariable); dir != "" {
		lockAgainAndAgain(t, dir)
	}
	testtools.Long(t)
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0", gadget+":2.0.0")
	w.platforms("linux_amd64")
	w.run(w.withDependencyLock)
	locked, dependencies := w.read(w.lockfile()), w.read(w.dependencyLock())
	seen := map[string]int{}
	for range 15 {
		cmd := exec.Command(os.Args[0], "-test.run=^TestKilled$")
		cmd.Env = append(append(os.Environ(), w.reg.Env()...), killedVariable+"="+w.dir, "TMPDIR="+w.dir)
		out, err := cmd.StdoutPipe()
		w.must(err)
		w.must(cmd.Start())
		var ends [2]time.Time // of whole runs
		for i := range ends {
			_, err = io.ReadFull(out, make([]byte, 1))
			w.must(err)
			ends[i] = time.Now()
		}
		time.Sleep(rand.N(ends[1].Sub(ends[0]) * 3 / 2))
		w.must(cmd.Process.Kill())
		_ = cmd.Wait()
		state := "new"
		if text := w.read(w.lockfile()); text == emptyLock {
			state = "old"
		} else if text != locked {
			t.Fatalf("the lockfile is neither old nor new:\n%s", text)
		}
		if text, err := os.ReadFile(w.dependencyLock()); err == nil && string(text) != dependencies {
			t.Fatalf("the dependency lock is\n%s", text)
		}
		seen[state]++
	}
	w.run(w.withDependencyLock)
	if w.read(w.lockfile()) != locked || w.read(w.dependencyLock()) != dependencies {
		t.Error("the run after the kills gives other files")
	}
	if left, _ := filepath.Glob(filepath.Join(w.dir, ".*tfmirror*")); len(left) > 0 {
		t.Errorf("left over: %q", left)
	}
	t.Logf("lockfiles after a kill: %v", seen)
}

// lockAgainAndAgain is the process to be killed. It begins each run with the old lockfile.
func lockAgainAndAgain(t *testing.T, dir string) {
	w := &workspace{t: t, dir: dir, manifest: fact.Request{Schema: 1, Tool: provider.Terraform}}
	w.platforms("linux_amd64")
	w.want(widget+":1.4.0", gadget+":2.0.0")
	for {
		_, err := fsutil.Update(w.lockfile(), []byte(emptyLock))
		w.must(err)
		_ = os.Remove(w.dependencyLock())
		w.run(w.withDependencyLock)
		fmt.Print(".")
		time.Sleep(30 * time.Millisecond) // or next to no kill would meet the new file
	}
}
