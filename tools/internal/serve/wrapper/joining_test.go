//go:build unix

package wrapper_test

import (
	"fmt"
	"testing"

	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
)

func TestJoiningDirectoryKeepsItsUntrackedLockFile(t *testing.T) {
	w := terraformCheckout(t)
	w.remove(tfversions.FileName)
	w.write("main.tf", oneFile)
	w.write("../providers.json", "[]")
	const target = `tf_providers_lock(name = "providers_lock", requirements = ["..."])` + "\n"
	w.write("../BUILD.bazel", target)
	deployed := fmt.Sprintf("provider %q {\n  version = \"1.2.0\"\n}\n", source("demo"))
	w.write(lockFile, deployed)
	w.write(".terraform/providers/marker", "")
	for _, args := range [][]string{{"init"}, {"init", "-upgrade"}, {"plan"}, {"providers", "schema", "-json"}} {
		if w.wantIn(w.wrapped(args...).Stderr, records.ErrLacking.Error()); w.read(lockFile) != deployed {
			t.Fatalf("after %q, the lock file is:\n%s", args, w.read(lockFile))
		}
	}

	w.write("../BUILD.bazel", target+"# tf:exclude live\n")
	if w.want(0, "init", "init"); w.lockedDemo() != newer {
		t.Errorf("an excluded directory has %s, want %s", w.lockedDemo(), newer)
	}
}
