//go:build unix

package wrapper_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/params"
	"rules_tf_mirror/tools/internal/support/shortcommand"
)

// useLastResult makes the later commands short ones, while a conflict keeps Bazel from reading providers.json.
func (b *bed) useLastResult() {
	b.Helper()
	target, saved := b.home+"/with_mirror", b.home+"/saved"
	args := slices.DeleteFunc(slices.Clone(b.flags), func(flag string) bool { return flag == "--quiet" }) // which no target has
	b.must(os.Symlink(testtools.Helper(b.T), target), fsutil.SaveJSON(target+params.Suffix, map[string]any{"args": args}))
	if r := b.run(b.command(target, "--bazel="+b.home+"/bazel", "--save-run="+saved, "true")); r.Code != 0 {
		b.Fatalf("cannot save the run: %+v", r)
	}
	b.helper, b.flags = target, []string{shortcommand.RepeatFlag, saved, string(shortcommand.IfCurrent), "", "providers.json", os.DevNull, "1"}
}

func TestLastResultServesAStateAfterAPullOfANewerLockFile(t *testing.T) {
	w := terraformCheckout(t)
	w.write("out.tf", `output "it" { value = "applied" }`)
	w.want(0, "init", "init")
	w.want(0, "apply", "apply", "-auto-approve")
	w.write(".terraform.lock.hcl", strings.ReplaceAll(w.read(".terraform.lock.hcl"), older, "1.9.0"))
	w.git("add", "--force", ".terraform.lock.hcl")
	w.useLastResult()
	w.wantIn(w.want(0, "hidden-output", "output", "it").Stdout, "applied")
	w.want(0, "hidden-state", "state", "list")
}

func TestLastResultServesAStateWithoutFetchingAProvider(t *testing.T) {
	b := onDemandBed(t)
	b.git("init", "--template=", b.home)
	b.write("out.tf", `output "it" { value = "applied" }`)
	b.want(0, "init", "init")
	b.want(0, "apply", "apply", "-auto-approve")
	b.git("add", "--force", ".terraform.lock.hcl")
	b.useLastResult()
	b.wantIn(b.want(0, "output", "output", "it").Stdout, "applied")
	b.remove(b.home + "/external/demo_1.0.0")
	b.wantIn(b.want(0, "hidden-output", "output", "it").Stdout, "applied")
	b.wantIn(b.want(0, "hidden-state", "state", "pull").Stdout, "applied")
}
