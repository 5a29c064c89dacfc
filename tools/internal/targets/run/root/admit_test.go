package root

import (
	"context"
	"os"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/plancheck"
)

func TestPlanFileReplacedDuringItsCheck(t *testing.T) {
	p := withTerraform(t)
	p.ok("plan", "-out=live/file", "-var=text=reviewed")
	p.ok("plan", "-out=live/other", "-var=text=unseen")
	p.check(`cd "$BUILD_WORKSPACE_DIRECTORY/live" && cp other file`)
	p.want(0, `it = "reviewed"`, "apply", "-no-color", "live/file")
}

func TestVariablesEditedDuringACheck(t *testing.T) {
	p := withTerraform(t)
	p.check(`echo 'variable "text" { default = "unseen" }' > "$BUILD_WORKSPACE_DIRECTORY/live/override.tf"`)
	p.want(0, `it = "one"`, "apply", "-no-color", "-auto-approve")
}

// No check runs on a plan that has failed, and no prompt follows, although its file may exist.
func TestFailedPlanIsNotApplied(t *testing.T) {
	p := withTerraform(t)
	p.check("touch '" + p.top + "/checked'")
	testtools.WriteScript(t, p.top+"/tool", "#!/bin/sh\n'"+p.program+`' "$@" && [ "$1" != plan ] || exit 1`)
	p.program = p.top + "/tool"
	if _, out, err := p.run("apply"); err == nil || !strings.Contains(out, "to add") || fsutil.Exists(p.top+"/checked") {
		t.Errorf("want a plan, and then neither a check nor an apply:\n%s", out)
	}
	p.wantStates()
}

func TestPlanFileOfHostedBackendCannotBeChecked(t *testing.T) {
	p := withTerraform(t)
	p.useCloud()
	p.ok("plan", "-out=file")
	p.check("true")
	p.stops(plancheck.ErrNoPlan, "apply", "file")
}

// The launcher cannot read which state an encrypted plan names.
func TestEncryptedPlanLeavesTheStateOfAnotherRoot(t *testing.T) {
	p := withTofu(t)
	p.Setenv("TF_ENCRYPTION", encryptionBody(`"sixteen characters"`))
	p.write("live/backend.tf", backendBlock(tfcli.Local, ""))
	p.BackendConfig = tfcli.Settings{"path": "prod.tfstate"}
	p.ok("apply", "-auto-approve")
	p.ok("plan", "-destroy", "-out=file")
	before := fsutil.Load("live/prod.tfstate")
	p.Label = "//live:dev"
	p.BackendConfig = tfcli.Settings{"path": "dev.tfstate"}
	p.want(1, "Saved plan", "apply", "file")
	if fsutil.Load("live/prod.tfstate") != before {
		t.Error("the apply of dev has changed the state of prod")
	}
}

func TestPlanOfADeletedStateRunsNothing(t *testing.T) {
	p := withTerraform(t)
	p.usePackage("v1")
	p.ok("apply", "-auto-approve")
	p.logged("apply v1")
	p.usePush()
	p.ok("plan", "-var=round=1", "-out=file")
	p.must(os.Remove("live/terraform.tfstate"))
	p.stops(errNewerState, "apply", "file")
	p.logged()
}

func TestInterruptThatBeforeApplyIgnores(t *testing.T) {
	p := withTerraform(t)
	p.usePackage("v1")
	p.usePush()
	p.runfile(p.BeforeApply[0].Path, "#!/bin/sh\ntrap '' INT; kill -INT $PPID; sleep 2\n")
	p.stops(context.Canceled, "apply", "-auto-approve")
	p.wantStates()
}
