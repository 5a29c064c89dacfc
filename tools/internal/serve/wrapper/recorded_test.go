//go:build unix

package wrapper_test

import (
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/serve/checkout/records/recordstest"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/serve/start/withmirror"
)

// Bazel has resolved the newer demo and the newer net, and MODULE.bazel.lock has neither.
func TestLockedRefusesWhatTheLockFileLacks(t *testing.T) {
	w := terraformCheckout(t)
	for i, p := range w.index.Packages {
		if p.Version == newer {
			w.index.Packages[i].SHA256 = p.Signed[0]
		}
	}
	w.saveIndex()
	w.index.Packages = slices.DeleteFunc(w.index.Packages, func(p stage.Package) bool { return p.Version == newer })
	w.index.Modules = slices.DeleteFunc(w.index.Modules, func(m stage.RemoteModule) bool { return m.Version == newer })
	w.saveFacts(w.top)
	refusal := withmirror.ErrUnrecorded.Error()
	for _, c := range []struct{ demo, net string }{{older, older}, {newer, older}, {older, newer}} {
		recordstest.Write(t, w.dir, recordstest.Provider(source("demo"), c.demo), recordstest.Module(netModule, c.net))
		if r := w.wrapped("init"); r.Code != 0 { // so the directory has the packages
			t.Fatalf("%v without --locked: %+v", c, r)
		}
		for _, command := range []string{"plan", "init"} {
			r := w.run(w.withMirror("--locked", "terraform", command))
			isRefused := c.demo == newer || c.net == newer
			if (r.Code != 0) != isRefused || strings.Contains(r.Stderr, refusal) != isRefused {
				t.Errorf("%v, %s: %+v", c, command, r)
			}
		}
	}
	if r := w.run(w.withMirror("--locked", "--program-version=1.9.5", "true")); !strings.Contains(r.Stderr, refusal) {
		t.Errorf("an unrecorded Terraform: %+v", r)
	}
}
