//go:build unix

package wrapper_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"rules_tf_mirror/tools/internal/serve/inuse"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// waits has a provisioner that runs until the file go exists. It leaves a process behind, as a tunnel would.
const waits = `resource "terraform_data" "waits" {
  provisioner "local-exec" {
    command = "(while [ -f busy ] || [ ! -f go ]; do sleep 0.1; done) >/dev/null 2>&1 & touch busy; until [ -f go ]; do sleep 0.05; done"
  }
}
`

// start returns when the provisioner of waits runs. finish lets the command end, and checks that it has succeeded.
func (b *bed) start(args ...string) (finish func()) {
	b.Helper()
	b.write("waits.tf", waits)
	cmd := b.withMirror(append([]string{string(b.Tool)}, args...)...)
	var output bytes.Buffer
	cmd.Stdout, cmd.Stderr = &output, &output
	b.must(cmd.Start())
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	b.Cleanup(func() {
		b.write("go", "")
		b.remove("busy")
		time.Sleep(300 * time.Millisecond) // for the loops to see that
	})
	for !fsutil.Exists(b.path("busy")) {
		select {
		case err := <-ended:
			b.Fatalf("the apply has ended early: %v\n%s", err, &output)
		case <-time.After(20 * time.Millisecond):
		}
	}
	return func() {
		b.Helper()
		b.write("go", "")
		if err := <-ended; err != nil {
			b.Fatalf("the apply: %v\n%s", err, &output)
		}
	}
}

func TestRunningApplyKeepsItsModules(t *testing.T) {
	w := terraformCheckout(t)
	w.write("hashes.tf", hashes)
	w.want(0, "init", "init")
	finish := w.start("apply", "-auto-approve")
	w.want(0, "init", "init") // nothing differs yet

	w.pull(newer)
	refusal := inuse.ErrApplying.Error()
	for _, args := range [][]string{{"plan", "-lock=false"}, {"init"}, {"get", "-update"}, {"validate"}} {
		w.wantIn(w.want(1, "", args...).Stderr, refusal)
	}
	w.wantIn(w.want(0, "providers", "providers", "schema", "-json").Stderr, refusal)
	w.want(0, "output", "output", "-json")
	if got := w.read(".terraform/modules/net/data/0"); got != older {
		t.Errorf("the running apply reads the files of %q", got)
	}

	finish()
	w.remove("hashes.tf")
	w.plans(newer, newer, 2)
}

// The tool downloads every module for -upgrade if one of them is not locked.
func TestToolDownloadsNothingOverARunningApply(t *testing.T) {
	w := terraformCheckout(t)
	w.want(0, "init", "init")
	finish := w.start("apply", "-auto-approve")
	w.write("more.tf", `module "new" { source = "https://files.acme.dev/new.zip" }`)
	w.wantIn(w.want(1, "", "init", "-upgrade").Stderr, inuse.ErrApplying.Error())
	finish()
}

func TestRunningApplyHasTheLockOfBazelsCache(t *testing.T) {
	w := terraformCheckout(t)
	w.want(0, "init", "init")
	w.write(filepath.Join(w.home, "external", "demo_"+older+".recorded_inputs"), "")
	canCollect := func() bool { // as Bazel asks
		lock, err := os.OpenFile(filepath.Join(w.home, "gc_lock"), os.O_RDWR|os.O_CREATE, 0o644)
		w.must(err)
		defer lock.Close()
		return unix.FcntlFlock(lock.Fd(), unix.F_SETLK, &unix.Flock_t{Type: unix.F_WRLCK}) == nil
	}
	finish := w.start("apply", "-auto-approve")
	if canCollect() {
		t.Error("Bazel may delete the provider of a running apply")
	}
	finish()
	for deadline := time.Now().Add(30 * time.Second); !canCollect(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the lock has outlasted the apply")
		}
	}
}

func TestRunningTestKeepsItsModules(t *testing.T) {
	w := terraformCheckout(t)
	w.write("a.tftest.hcl", `run "a" {}`)
	w.want(0, "init", "init")
	finish := w.start("test")
	w.pull(newer)
	w.wantIn(w.want(1, "", "validate").Stderr, inuse.ErrApplying.Error())
	finish()
}

// hashes reads what is installed below the root module. The state is there too, so it cannot read everything.
const hashes = `resource "terraform_data" "image" {
  input = sha1(join("", [for f in fileset(path.module, ".terraform/**") : filesha1(f)]))
}
`

func TestSavedPlanThatHashesItsDirectory(t *testing.T) {
	w := terraformCheckout(t)
	w.write("hashes.tf", hashes)
	w.want(0, "init", "init")
	w.want(0, "plan", "plan", "-out=saved")
	w.must(os.RemoveAll(w.path(".terraform"))) // as in a second job
	w.want(0, "init", "init")
	w.want(0, "apply", "apply", "saved")
}
