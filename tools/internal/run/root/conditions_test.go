package root

import (
	"os"
	"testing"

	"rules_tf_mirror/tools/internal/run/rollout/step"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// A single root and //:roots apply a plan under the same conditions, except where a row gives the reason.
func TestConditionsOfApply(t *testing.T) {
	setenv := func(name, value string) func(*project) { return func(p *project) { p.Setenv(name, value) } }
	write := func(name, text string) func(*project) { return func(p *project) { p.write(name, text) } }
	flags := func(plan, apply string) func(*project) {
		return func(p *project) {
			p.Setenv("TF_CLI_ARGS_plan", plan)
			p.Setenv("TF_CLI_ARGS_apply", apply)
		}
	}
	const target = "-target=terraform_data.witness"
	for name, c := range map[string]struct {
		before, after func(*project) // planning
		single, roots bool           // it is applied
	}{
		"no change":     {single: true, roots: true},
		"unsaved state": {after: write("live/errored.prod.tfstate", "{}")},
		"newer state":   {after: func(p *project) { p.plainApply(); p.write("../witness", "") }},
		"other state":   {after: setenv("TF_WORKSPACE", "staging")},
		"env attribute": {after: func(p *project) { p.Env = map[string]string{"REGION": "west"} }},
		"upstream output": {
			before: func(p *project) { p.receive(`"first"`, false) },
			after:  func(p *project) { p.receive(`"second"`, false) },
		},
		"missing ephemeral value": {
			before: func(p *project) {
				p.write("live/token.tf", "variable \"token\" {\nephemeral = true\ndefault = \"\"\n}")
				p.Setenv("TF_VAR_token", "first")
			},
			after: func(p *project) { p.must(os.Unsetenv("TF_VAR_token")) },
		},
		"overwritten local_file": {
			before: func(p *project) {
				p.useProviders("local")
				p.write("live/file.tf", "resource \"local_file\" \"it\" {\nfilename = \".terraform/shared\"\ncontent = \"prod\"\n}")
				p.ok("apply", "-auto-approve", "-target=local_file.it")
			},
			after: write("live/.terraform/shared", "dev"),
		},

		"-target of the apply alone":       {before: flags("", target)},
		"-refresh-only of the apply alone": {before: flags("", "-refresh-only")},
		"-target after a plan with -var":   {before: flags("-var=text=two", target)},
		"-target of both":                  {before: flags(target, target), single: true, roots: true},

		// A plan of //:roots travels to another machine, so it brings its configuration, its variables and its archives.
		"configuration": {after: write("live/more.tf", keyed("1")), roots: true},
		"variable":      {after: setenv("TF_VAR_text", "two"), roots: true},
		"overwritten archive": {
			before: func(p *project) {
				p.useFunction()
				p.write("function/override.tf", `data "archive_file" "it" { output_path = "../build/function.zip" }`)
				p.Setenv("TF_VAR_text", "prod")
			},
			after: write("build/function.zip", "dev"), roots: true,
		},
	} {
		isApplied := func(t *testing.T, plan func(*project) (apply func())) bool {
			p := withTerraform(t)
			p.write("live/witness.tf", `resource "terraform_data" "witness" {
  provisioner "local-exec" { command = "echo applied > ../../witness" }
}`)
			if c.before != nil {
				c.before(p)
			}
			apply := plan(p)
			if c.after != nil {
				c.after(p)
			}
			apply()
			return fsutil.Load(p.checkout+"/../witness") != ""
		}
		t.Run(name+"/single", func(t *testing.T) {
			if got := isApplied(t, planAlone); got != c.single {
				t.Errorf("applied: %t", got)
			}
		})
		t.Run(name+"/roots", func(t *testing.T) {
			if got := isApplied(t, planInSteps); got != c.roots {
				t.Errorf("applied: %t", got)
			}
		})
	}
}

// planAlone plans as `bazel run` of the root does. Its apply fails if it would have to prompt.
func planAlone(p *project) (apply func()) {
	p.ok("plan")
	return func() { p.Log(p.run("apply", "-input=false")) }
}

func planInSteps(p *project) (apply func()) {
	plan := p.step(step.Request{Action: step.Plan, ArchiveDir: p.TempDir()})
	return func() {
		p.stdin = encode(step.Request{Action: step.Apply, Record: plan.Record, Plan: plan.Plan, Archives: plan.Archives})
		p.Log(p.run(step.Command))
	}
}
