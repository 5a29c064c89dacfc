package root

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
)

func TestSavedPlanKeepsGeneratedValues(t *testing.T) {
	const label = "//app:digest"
	for name, build := range map[string]func(p *project, value string) string{
		"contents": func(p *project, value string) string {
			p.Texts = map[string]string{"text": p.runfile("_main/app/digest", value)}
			return p.Texts["text"]
		},
		"var_files": func(p *project, value string) string {
			p.VarFiles = []string{p.runfile("_main/app/digest.tfvars", `text = "`+value+`"`)}
			return p.VarFiles[0]
		},
		"configuration": func(p *project, value string) string {
			p.Generated = []string{p.runfile("_main/live/digest_override.tf", `variable "text" { default = "`+value+`" }`)}
			p.Files = p.Generated
			return p.Generated[0]
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := withTerraform(t)
			p.Included = map[string][]string{label: {build(p, "reviewed")}}
			p.ok("plan")
			build(p, "unseen")
			p.refusesRebuilt(label, "apply", "-auto-approve")
			p.write("live/main.tf", counter+keyed("1"))
			p.stops(errOutdated, "apply", "-auto-approve", allow)
			p.wantStates()
			p.write("live/main.tf", counter)
			p.ok("apply", "-auto-approve", allow)
			p.want(0, "reviewed", "output", "it")
		})
	}
}

func TestRecordWithoutGeneratedValues(t *testing.T) {
	p := withTerraform(t)
	p.Texts = map[string]string{"text": p.runfile("_main/app/digest", "reviewed")}
	p.ok("plan")
	p.Included = map[string][]string{"//app:digest": {p.Texts["text"]}}
	p.want(0, "1 added", "apply", "-input=false")
}

func TestSourceContentsBesideGeneratedOnes(t *testing.T) {
	p := withTerraform(t)
	p.write("live/main.tf", counter+"variable digest {}")
	p.Texts = map[string]string{"text": p.runfile("_main/source", "a"), "digest": p.runfile("_main/digest", "a")}
	p.Included = map[string][]string{"//:digest": {"_main/digest"}}
	p.ok("plan")
	p.runfile("_main/source", "b")
	p.prompts()
}

func TestStalePlanRunsNothing(t *testing.T) {
	withBoth(t, func(p *project) {
		p.Setenv("TF_ENCRYPTION", encryptionBody(`"sixteen characters"`)) // only tofu reads it
		p.usePackage("v1")
		p.usePush()
		plan := p.step(step.Request{Action: step.Plan})
		p.ok("plan", "-out=file")
		p.ok("apply", "file")
		p.logged("push prod image", "apply v1")
		p.stops(errNewerState, "apply", "file")
		response := p.step(step.Request{Action: step.Apply, Plan: plan.Plan, Record: plan.Record})
		if !response.NotStarted || response.Refusal == "" {
			p.Errorf("got %+v", response)
		}
		p.logged()
	})
}

func TestEncryptedPlanThatOnlyDeletes(t *testing.T) {
	p := withTofu(t)
	p.Setenv("TF_ENCRYPTION", encryptionBody(`"sixteen characters"`))
	p.usePackage("v1")
	p.ok("apply", "-auto-approve")
	p.logged("apply v1")
	p.usePush()
	p.write("live/main.tf", "variable zip {}")
	p.ok("plan")
	p.ok("apply")
	p.logged("push prod image")
}

func TestDestroyIgnoresBeforeApply(t *testing.T) {
	p := withTerraform(t)
	p.usePackage("v1")
	p.ok("apply", "-auto-approve")
	p.logged("apply v1")
	p.usePush()
	p.ok("plan", "-destroy", "-out=file")
	p.runfile(imageDir+"/another", "layer")
	p.runfile(packageFile, "v2")
	p.refusesRebuilt("//app:zip", "apply", "file")
	p.runfile(packageFile, "v1")
	p.want(0, "1 destroyed", "apply", "file")
	p.logged()
}

func TestPlanWarnsOfStoredPaths(t *testing.T) {
	p := withTerraform(t)
	p.EnvFiles = map[string][]string{"$(rootpath :key)": {p.runfile("_main/key", "")}}
	p.Env = map[string]string{"TF_VAR_stored": "$(rootpath :key)", "TF_VAR_passing": "$(rootpath :key)", "TF_VAR_text": "a"}
	p.write("live/main.tf", counter+"variable stored {}\nvariable passing { ephemeral = true }")
	code, out, err := p.run("plan")
	if code != 0 || err != nil || strings.Count(out, "TF_VAR_") != 1 || !strings.Contains(out, "TF_VAR_stored") {
		t.Errorf("exit code %d, %v:\n%s", code, err, out)
	}
}
