package root

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

const (
	packageFile = "_main/app/fn.zip"
	imageDir    = "_main/app/image"
	allow       = "--" + allowRebuiltFlag
)

// usePackage passes a built file to the root, which logs it when it is applied.
func (p *project) usePackage(content string) {
	p.Deps = map[string]any{"zip": p.runfile(packageFile, content)}
	p.Deployed = []string{packageFile}
	p.Values = p.runfile("prod.tfvars.json", `{"zip": "../app/fn.zip"}`)
	p.Artifacts = map[string][]string{"//app:zip": {packageFile}}
	p.Setenv("LOG", p.top+"/log")
	p.write("live/main.tf", `variable "zip" {}
variable "round" { default = 0 }
resource "terraform_data" "it" {
  triggers_replace = var.round
  provisioner "local-exec" { command = "echo apply $(cat ${var.zip}) >> $LOG" }
}`)
}

// usePush adds an executable to before_apply. It logs the directory in its runfiles, and fails if $FAIL is set.
func (p *project) usePush() {
	p.runfile(imageDir+"/blob", "image")
	script := p.runfile("_main/app/push", "#!/bin/sh\n[ -z \"$FAIL\" ] && echo $WORD $1 $(cat app/image/*) >> $LOG\n")
	p.BeforeApply = []target.Executable{{
		Label: "//app:push", Path: script, Runfiles: map[string]string{imageDir: imageDir},
		Args: []string{"prod"}, Env: map[string]string{"WORD": "push"},
	}}
	p.Artifacts["//app:image"] = []string{imageDir}
}

// logged checks the lines that were logged since the last call.
func (p *project) logged(want ...string) {
	p.Helper()
	got := strings.FieldsFunc(fsutil.Load(p.top+"/log"), func(r rune) bool { return r == '\n' })
	if !slices.Equal(got, want) {
		p.Fatalf("logged %q, want %q", got, want)
	}
	p.must(os.RemoveAll(p.top + "/log"))
}

func (p *project) refusesRebuilt(label string, args ...string) {
	p.Helper()
	_, out, err := p.run(args...)
	if rebuilt, ok := errors.AsType[*rebuiltError](err); !ok || !slices.Equal(rebuilt.labels, []string{label}) {
		p.Fatalf("%q: %v, want a refusal for %s\n%s", args, err, label, out)
	}
}

func TestPlanFileKeepsItsArtifacts(t *testing.T) {
	withBoth(t, func(p *project) {
		p.usePackage("v1")
		p.usePush()
		p.ok("plan", "-out=file")
		p.forget()
		p.runfile(imageDir+"/another", "layer")
		p.refusesRebuilt("//app:image", "apply", "file")
		p.logged()
		p.ok("apply", allow, "file")
		p.logged("push prod layerimage", "apply v1")
	})
}

func TestEncryptedPlanKeepsItsArtifacts(t *testing.T) {
	p := withTofu(t)
	p.Setenv("TF_ENCRYPTION", encryptionBody(`"sixteen characters"`))
	p.usePackage("v1")
	p.usePush()
	p.ok("plan", "-out=file")
	p.runfile(packageFile, "v2")
	p.refusesRebuilt("//app:zip", "apply", "file")
	p.runfile(packageFile, "v1")
	p.ok("apply", "file")
	p.logged("push prod image", "apply v1")
	p.ok("plan", "-destroy", "-out=file")
	p.want(0, "1 destroyed", "apply", "file")
	p.logged()
}

func TestPlanFileKeepsProviderBesideArtifacts(t *testing.T) {
	p := withTerraform(t)
	p.usePackage("v1")
	p.write("live/random.tf", usesBuilt)
	p.build("first")
	p.ok("plan", "-out=file")
	p.build("second")
	p.stops(errRebuilt, "apply", "file")
}

func TestSavedPlanKeepsItsArtifacts(t *testing.T) {
	p := withTerraform(t)
	p.usePackage("v1")
	p.ok("plan", "-var=round=1")
	p.runfile(packageFile, "v2")
	p.refusesRebuilt("//app:zip", "apply")
	p.refusesRebuilt("//app:zip", "apply", "-auto-approve", "-var=round=1")
	p.Setenv("TF_CLI_ARGS_apply", allow)
	p.stops(errAllowRebuilt, "apply")
	p.must(os.Unsetenv("TF_CLI_ARGS_apply"))
	p.logged()
	p.ok("apply", allow)
	p.logged("apply v2")

	p.ok("plan")
	p.runfile(packageFile, "v3")
	p.refusesRebuilt("//app:zip", "apply", "-auto-approve")
	p.refusesRebuilt("//app:zip", "apply", "-auto-approve")
	p.ok("plan")
	p.runfile(packageFile, "v3") // a reproducible build
	p.ok("apply")
	p.logged("apply v3")
}

func TestPlanKeepsArgumentsOfBeforeApply(t *testing.T) {
	p := withTerraform(t)
	p.usePackage("v1")
	p.usePush()
	p.ok("plan")
	p.BeforeApply[0].Args = []string{"staging"}
	p.refusesRebuilt(savedplan.BeforeApplySettings, "apply")
	p.logged()
}

func TestTwoBuildsAtOnePath(t *testing.T) {
	p := withTerraform(t)
	p.usePackage("v1")
	p.Twins = []target.Twin{{Label: "//app:zip", Paths: [2]string{p.runfile("0/fn.zip", "v1"), p.runfile("1/fn.zip", "v1")}}}
	p.ok("plan")
	p.runfile("1/fn.zip", "v2")
	p.stops(target.ErrTwins, "plan")
}

func TestStepsKeepTheirArtifacts(t *testing.T) {
	p := withTerraform(t)
	p.usePackage("v1")
	p.usePush()
	plan := p.step(step.Request{Action: step.Plan})
	if got := plan.Record.Artifacts["//app:zip"]; got != fmt.Sprintf("%x", sha256.Sum256([]byte("v1"))) {
		t.Errorf("the record has the digest %q", got)
	}
	if !slices.Equal(plan.Record.BeforeApply, []string{"//app:push"}) {
		t.Errorf("the record lists %q", plan.Record.BeforeApply)
	}

	// Reading the state neither needs the package, nor removes its copy.
	p.must(os.Remove(p.top + "/prod.runfiles/" + packageFile))
	p.step(step.Request{Action: step.Outputs})
	if got := fsutil.Load(target.NewStore(p.checkout, p.Label).Staged(packageFile)); got != "v1" {
		t.Errorf("the staged package is %q", got)
	}

	p.runfile(packageFile, "v2")
	apply := step.Request{Action: step.Apply, Plan: plan.Plan, Record: plan.Record}
	for _, action := range []step.Action{step.PlanAndApply, step.Apply} {
		apply.Action = action
		if response := p.step(apply); !response.NotStarted || !strings.Contains(response.Refusal, "//app:zip") {
			t.Errorf("%s: got %+v", action, response)
		}
	}
	p.logged()
	apply.Record.Artifacts = nil // as an earlier release has saved it
	p.step(apply)
	p.logged("push prod image", "apply v2")
}

func TestRebuildDuringRun(t *testing.T) {
	p := withTerraform(t)
	p.usePackage("v1")
	p.usePush()
	p.check("echo more > " + p.top + "/prod.runfiles/" + imageDir + "/another")
	p.refusesRebuilt("//app:image", "apply", "-auto-approve")
	p.logged()
}

func TestBeforeApply(t *testing.T) {
	p := withTerraform(t)
	p.usePackage("v1")
	p.usePush()
	p.stdin = "no\n"
	if _, _, err := p.run("apply"); err == nil {
		t.Error("a declined apply succeeds")
	}
	p.want(0, "//app:push", "plan")
	p.logged()

	p.Setenv("FAIL", "1")
	if _, _, err := p.run("apply"); !errors.As(err, new(*beforeApplyError)) {
		t.Fatalf("got %v", err)
	}
	p.wantStates()
	p.Setenv("FAIL", "")
	p.want(0, "Applying the plan saved", "apply")
	p.logged("push prod image", "apply v1")

	p.stdin = "yes\n"
	p.ok("apply", "-var=round=1")
	p.logged("push prod image", "apply v1")
	p.ok("apply", "-var=round=1")
	p.ok("plan", "-destroy", "-out=file")
	p.want(0, "1 destroyed", "apply", "file")
	p.logged()
}

func TestBeforeApplyWithHostedBackend(t *testing.T) {
	p := withTerraform(t)
	p.usePackage("v1")
	p.usePush()
	p.useCloud()
	p.ok("apply", "-auto-approve")
	p.logged("push prod image", "apply v1")
	p.step(step.Request{Action: step.PlanAndApply})
	p.logged("push prod image", "apply v1")
}

func TestBuiltValuesInPlace(t *testing.T) {
	p := withTerraform(t)
	p.InPlace = new(true)
	p.Deps = map[string]any{"list": []any{p.runfile("_main/a", "A")}, "map": map[string]any{"key": p.runfile("_main/b", "B")}}
	p.Texts = map[string]string{"unix": p.runfile("unix", "${x}\n\n"), "windows": p.runfile("windows", "\ufeffy\r\n")}
	p.EnvFiles = map[string][]string{"$(rootpath :c)": {p.runfile("_main/c", "C")}}
	p.Env = map[string]string{"TF_VAR_env": "$(rootpath :c)"}
	p.write("live/main.tf", "variable list {}\nvariable map {}\nvariable unix {}\nvariable windows {}\nvariable env {}\n"+
		`output "all" { value = jsonencode([file(var.list[0]), file(var.map.key), file(var.env), var.unix, var.windows]) }`)
	p.ok("apply", "-auto-approve")
	p.want(0, `["A","B","C","${x}\n","y"]`, "output", "-raw", "all")
	p.runfile("unix", "\xff")
	p.stops(target.ErrContents, "plan")
}

func TestContentsCannotSelectState(t *testing.T) {
	p := withTofu(t)
	p.Texts = map[string]string{"path": p.runfile("path", "other.tfstate")}
	p.write("live/main.tf", "variable path {}\n"+backendBlock("local", "path = var.path"))
	p.stops(target.ErrContents, "plan")
}

func TestPassesBazelLink(t *testing.T) {
	p := withTerraform(t)
	p.must(os.Symlink("/base/execroot/_main/bazel-out/k8/bin", "out-bin"), os.Symlink("live", "current"))
	for name, want := range map[string]bool{
		"bazel-bin/app/fn.zip": true, "bazel-out": true, "out-bin/fn.zip": true,
		"current/main.tf": false, "live/bazel-bin/a": false, "bazel-rules/a": false,
	} {
		if got := passesBazelLink(p.checkout, name); got != want {
			t.Errorf("%s: got %t", name, got)
		}
	}
	p.write("live/main.tf", keyed(`fileexists("${path.module}/../bazel-bin/app/fn.zip")`))
	p.want(0, "live/main.tf:1: bazel-bin/app/fn.zip", "plan")
}
