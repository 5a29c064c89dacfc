//go:build unix

package wrapper_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/params"
	"rules_tf_mirror/tools/internal/support/shortcommand"
)

// useShortCommands makes the later commands short ones, for which Bazel has built the target.
func (b *bed) useShortCommands() {
	b.Helper()
	target, workspace := b.home+"/with_mirror", filepath.Dir(b.dir)
	args := slices.DeleteFunc(slices.Clone(b.flags), func(flag string) bool { return flag == "--quiet" }) // which no target has
	b.must(os.Symlink(testtools.Helper(b.T), target), fsutil.SaveJSON(target+params.Suffix, map[string]any{"args": args}))
	b.write(workspace+"/.bazelrc", "common --vendor_dir=vendor") // so that no store serves
	kept := b.home + "/kept"
	b.helper = target
	b.flags = []string{shortcommand.Flag, string(shortcommand.Built), workspace, kept, b.home + "/bazel", "", os.DevNull}
}

// useLastResult is useShortCommands while the lock file is cut off, so that Bazel cannot answer.
func (b *bed) useLastResult() {
	b.Helper()
	b.useShortCommands()
	b.want(0, "version", "version")
	b.write("../MODULE.bazel.lock", "{")
	b.flags[1] = string(shortcommand.Kept)
}

func TestOnlyAnUrgentCommandDoesWithoutAProviderWhileBazelIsBusy(t *testing.T) {
	b := onDemandBed(t)
	b.write("out.tf", `output "it" { value = "applied" }`)
	b.want(0, "init", "init")
	b.want(0, "apply", "apply", "-auto-approve")
	b.useShortCommands()
	b.must(os.Rename(b.home+"/external/demo_1.0.0", b.home+"/expunged"))
	b.write(b.home+"/server/server.pid.txt", "")
	testtools.WriteScript(t, b.home+"/bazel", strings.Replace(fetchingBazel, "\n", "\ncase $* in *noblock*) exit 9;; esac\n", 1))
	b.wantIn(b.want(0, "hidden-output", "output", "it").Stdout, "applied")
	b.want(0, "bazel validate", "validate")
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
