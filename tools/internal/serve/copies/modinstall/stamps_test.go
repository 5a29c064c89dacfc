package modinstall_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/copies/modinstall"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// A root module may hash every file below it, in the plan of one job and in the apply of another.
func TestEachJobWritesTheSameStamps(t *testing.T) {
	b := newBed(t, provider.Terraform)
	b.publish("1.0.0")
	b.lock(net)
	b.write("main.tf", call("a", net, "")+call("b", net, ""))
	stamps := func() string { return fsutil.Load(b.path(".terraform/modules/.tfmirror.json")) }
	b.serve(0, "init")
	want := stamps()
	if n := strings.Count(want, "user_data.sh"); n != 1 {
		t.Errorf("the files of the package are listed %d times", n)
	}
	expectSame := func(after string) {
		t.Helper()
		if got := stamps(); got != want {
			t.Errorf("after %s:\n%s\nwant\n%s", after, got, want)
		}
	}

	b.must(os.Chtimes(b.path(".terraform/modules/b/main.tf"), time.Time{}, time.Now().Add(time.Hour)))
	b.serve(0, "init")
	expectSame("an artifact has lost its times")

	b.must(os.RemoveAll(b.path(".terraform")))
	run := modinstall.TargetRun{Plans: true, MayChange: true, Omits: func(string, string) bool { return false }}
	installed, err := b.in(".").InstallForTarget(b.Context(), run)
	b.must(err)
	b.write(".terraform/modules/b/user_data.sh", "rewritten by the plan")
	b.must(installed.AcceptWrites(b.Context()))
	expectSame("the plan of a root target in a fresh job")

	run.MayChange = false
	_, err = b.in(".").InstallForTarget(b.Context(), run)
	b.must(err)
	b.serve(1, "init")
	b.wantFile("b/user_data.sh", "rewritten by the plan")
}

// The other calls of a package have their files from the stamp of the first.
func TestStampOutlivesTheFirstCallOfItsPackage(t *testing.T) {
	b := newBed(t, provider.Terraform)
	b.publish("1.0.0", "2.0.0")
	b.lock(net+" 1.0.0", net+" 2.0.0")
	for _, version := range []string{"1.0.0", "2.0.0"} {
		b.write("main.tf", call("a", net, version)+call("b", net, "1.0.0"))
		b.serve(0, "init")
	}
	b.serve(0, "init")
	b.write(".terraform/modules/b/user_data.sh", "mine")
	b.serve(1, "init")
	b.wantFile("b/main.tf", "# 1.0.0")
}
