//go:build unix

package wrapper_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/inuse"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/serve/packages/store"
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

// The wrapper has no Store here, as when the target with_mirror applies a directory that a short command has linked.
func TestRunningApplyKeepsItsEntriesOfTheStore(t *testing.T) {
	t.Parallel()
	b := newBed(t, provider.Terraform)
	s := &store.Store{Dir: b.path("../store"), Archives: store.Archives{b.path("../cache")}, Platform: platform, Tool: b.Tool}
	cache := func(name, script string) (sum string) {
		archive := registry.Files{name + "*": script}.Zip()
		sum = fmt.Sprintf("%x", sha256.Sum256(archive))
		b.write(store.ArchivePath(s.Archives[0], sum), string(archive))
		return sum
	}
	s.ToolSHA256 = cache("terraform", fmt.Sprintf(spy, b.Program()))
	sum := cache("terraform-provider-demo", fmt.Sprintf("#!/bin/sh\nexec %q\n", testtools.Provider(t)))
	demo := func(version string) stage.Package {
		return stage.Package{Source: source("demo"), Version: version, SHA256: sum}
	}
	used, unused := demo("1.0.0"), demo("0.9.0")
	b.must(s.Packages(t.Context(), []stage.Package{used, unused}, nil))
	b.flags = append(b.flags, "--program", s.Program(), "--package", s.Stamp(used))
	b.write("main.tf", oneFile)
	b.want(0, "hidden-init", "init")
	finish := b.start("apply", "-auto-approve")

	longAgo := time.Now().AddDate(0, 0, -31)
	marks, _ := filepath.Glob(filepath.Join(s.Dir, "*", "*"))
	for _, mark := range marks {
		b.must(os.Chtimes(mark, longAgo, longAgo))
	}
	b.must(s.WithoutTool().Packages(t.Context(), []stage.Package{demo("2.0.0")}, nil))
	for file, stays := range map[string]bool{s.Program(): true, s.Stamp(used): true, s.Stamp(unused): false} {
		if fsutil.Exists(file) != stays {
			t.Errorf("%s: want it to stay: %t", file, stays)
		}
	}
	finish()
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
