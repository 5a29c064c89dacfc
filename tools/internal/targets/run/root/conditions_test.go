package root

import (
	"encoding/json"
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/root/plancheck"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

// An apply ends in one of these, in an error, or in the savedplan.Change that makes the plan stale. A single root then plans anew.
const (
	planApplied  = "the plan is applied"
	plansAnew    = "it makes a plan of its own, although none is stale"
	stateUnsaved = "it is refused for an unsaved state"
	valueMissing = "it is refused for a missing value"
	toolRejects  = "terraform rejects the plan as stale"
)

// A single root and //:roots apply a plan under the same conditions, except where a row gives the reason. These are tested elsewhere:
//   - Neither applies a rebuilt artifact: TestSavedPlanKeepsItsArtifacts and TestStepsKeepTheirArtifacts.
//   - For both, a rebuilt tf_provider makes the plan stale: TestBuiltProvider.
//   - Only //:roots compares the states of all earlier roots (Earlier), because a single root knows just its direct upstream
//     roots: TestCheck in savedplan, and TestUnreadableUpstream in schedule.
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
		single, roots any            // how the apply ends
	}{
		"no change":     {single: planApplied, roots: planApplied},
		"unsaved state": {after: write("live/errored.prod.tfstate", "{}"), single: stateUnsaved, roots: stateUnsaved},
		"newer state": {
			after:  func(p *project) { p.plainApply(); p.write("../witness", "") },
			single: savedplan.NewerState, roots: toolRejects,
		},
		"other state": { // a single root has a saved plan for each workspace
			after: setenv("TF_WORKSPACE", "staging"), single: plansAnew, roots: savedplan.OtherState,
		},
		"env attribute": {
			after:  func(p *project) { p.Env = map[string]string{"REGION": "west"} },
			single: savedplan.EnvAttribute, roots: savedplan.EnvAttribute,
		},
		"plan check": {after: func(p *project) { p.check("exit 2") }, single: plancheck.ErrBlocked, roots: plancheck.ErrBlocked},
		"upstream output": {
			before: func(p *project) { p.receive(`"first"`, false) },
			after:  func(p *project) { p.receive(`"second"`, false) },
			single: savedplan.EarlierRoot, roots: savedplan.EarlierRoot,
		},
		"missing ephemeral value": {
			before: func(p *project) {
				p.write("live/token.tf", "variable \"token\" {\nephemeral = true\ndefault = \"\"\n}")
				p.Setenv("TF_VAR_token", "first")
			},
			after:  func(p *project) { p.must(os.Unsetenv("TF_VAR_token")) },
			single: valueMissing, roots: valueMissing,
		},
		"overwritten local_file": { // for a single root, the digest of the module's files covers this one
			before: func(p *project) {
				p.useProviders("local")
				p.write("live/file.tf", "resource \"local_file\" \"it\" {\nfilename = \".terraform/shared\"\ncontent = \"prod\"\n}")
				p.ok("apply", "-auto-approve", "-target=local_file.it")
			},
			after:  write("live/.terraform/shared", "dev"),
			single: savedplan.ModuleFile, roots: savedplan.SharedFile,
		},

		"-target of both":                {before: flags(target, target), single: planApplied, roots: planApplied},
		"-target after a plan with -var": {before: flags("-var=text=two", target), single: errLostFlags, roots: errUnsupported},
		"fewer targets than the plan": {
			before: flags(target+" -target=terraform_data.it", target), single: errLostFlags, roots: errUnsupported,
		},

		// A single root loses no flag by planning anew, and prompts for that plan. //:roots has had its approval.
		"-target of the apply alone":       {before: flags("", target), single: plansAnew, roots: errUnsupported},
		"-refresh-only of the apply alone": {before: flags("", "-refresh-only"), single: plansAnew, roots: errUnsupported},

		// A plan of //:roots travels to another machine, so it brings its configuration, its variables and its archives. That machine
		// has a binary of its own, which rejects the plan of another version, and need not have the same untracked files.
		"configuration": {after: write("live/more.tf", keyed("1")), single: savedplan.Configuration, roots: planApplied},
		"variable":      {after: setenv("TF_VAR_text", "two"), single: savedplan.Variable, roots: planApplied},
		"module file":   {after: write("live/notes.txt", ""), single: savedplan.ModuleFile, roots: planApplied},
		"binary":        {after: replaceTool(`echo '{"terraform_version": "1.99.0"}'; exit`), single: savedplan.Binary, roots: planApplied},
		"same release":  {after: replaceTool(":"), single: planApplied, roots: planApplied},
		"overwritten archive": {
			before: func(p *project) {
				p.useFunction()
				p.write("function/override.tf", `data "archive_file" "it" { output_path = "../build/function.zip" }`)
				p.Setenv("TF_VAR_text", "prod")
			},
			after: write("build/function.zip", "dev"), single: savedplan.SharedFile, roots: planApplied,
		},
	} {
		for kind, way := range map[string]struct {
			plan func(*project) (apply func() any)
			want any
		}{"single": {planAlone, c.single}, "roots": {planInSteps, c.roots}} {
			t.Run(name+"/"+kind, func(t *testing.T) {
				p := withTerraform(t)
				p.write("live/witness.tf", `resource "terraform_data" "witness" {
  provisioner "local-exec" { command = "echo applied > ../../witness" }
}`)
				if c.before != nil {
					c.before(p)
				}
				apply := way.plan(p)
				if c.after != nil {
					c.after(p)
				}
				got := apply()
				err, _ := got.(error)
				if wantErr, _ := way.want.(error); got != way.want && (err == nil || !errors.Is(err, wantErr)) {
					t.Errorf("got %q, want %q", got, way.want)
				}
				if isApplied := fsutil.Load(p.checkout+"/../witness") != ""; isApplied != (way.want == planApplied) {
					t.Errorf("applied: %t", isApplied)
				}
			})
		}
	}
}

// planAlone plans as `bazel run` of the root does. Its apply fails if it would have to prompt.
func planAlone(p *project) (apply func() any) {
	p.ok("plan")
	return func() any {
		code, out, err := p.run("apply", "-input=false")
		_, isMissing := errors.AsType[*missingError](err)
		stale := regexp.MustCompile(`([A-Z].*) has changed since the plan was saved`).FindStringSubmatch(out)
		switch {
		case isMissing:
			return valueMissing
		case err != nil && strings.Contains(err.Error(), "errored.prod.tfstate"):
			return stateUnsaved
		case err != nil:
			return err
		case stale != nil:
			return savedplan.Change(stale[1])
		case strings.Contains(out, "Planning again"), strings.Contains(out, "Enter a value"):
			return plansAnew
		case code == 0:
			return planApplied
		}
		return out
	}
}

func planInSteps(p *project) (apply func() any) {
	plan := p.step(step.Request{Action: step.Plan, ArchiveDir: p.TempDir()})
	return func() any {
		p.stdin = encode(step.Request{Action: step.Apply, Record: plan.Record, Plan: plan.Plan, Archives: plan.Archives})
		_, out, err := p.run(step.Command)
		out = strings.TrimSpace(out)
		var response step.Response
		if err == nil {
			err = json.Unmarshal([]byte(out[strings.LastIndex(out, "\n")+1:]), &response)
		}
		switch {
		case strings.Contains(out, "Saved plan is stale"):
			return toolRejects
		case err != nil:
			return err
		case response.Unsaved != "":
			return stateUnsaved
		case strings.Contains(response.Refusal, savedplan.Given("token")):
			return valueMissing
		case response.Checks.Block():
			return plancheck.ErrBlocked
		case response.Stale != savedplan.None:
			return response.Stale
		case response.NotStarted && strings.Contains(out, errUnsupported.Error()): // a step only logs this error
			return errUnsupported
		case response.NotStarted:
			return out
		}
		return planApplied
	}
}

// replaceTool gives a project another binary, which runs a line of shell before `version`.
func replaceTool(onVersion string) func(*project) {
	return func(p *project) {
		testtools.WriteScript(p, p.top+"/tool", "#!/bin/sh\ncase \" $* \" in *' version '*) "+onVersion+";; esac\nexec "+p.program+` "$@"`)
		p.program = p.top + "/tool"
	}
}
