//go:build unix

package forges

import (
	"cmp"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// standIns replace the remote actions that have an effect on a job. A cache is found only by its exact key.
var standIns = map[string]string{
	"actions/upload-artifact": `[[ -e $INPUT_PATH ]] || exit 0
		mkdir "$ARTIFACTS/$INPUT_NAME"; cp "$INPUT_PATH" "$ARTIFACTS/$INPUT_NAME"`,
	"actions/download-artifact": `[[ ${INPUT_RUN_ID:-$GITHUB_RUN_ID} == "$PLANNING_RUN" ]] || exit 1
		cp -R "$EARLIER_ARTIFACTS/$INPUT_NAME/." .`,
	"actions/cache/save": `cp -pR "${INPUT_PATH/#\~/$HOME}" "$CACHES/$INPUT_KEY"`,
	restoreAction: `[[ -e $CACHES/$INPUT_KEY ]] || exit 0
		cp -pR "$CACHES/$INPUT_KEY/." "${INPUT_PATH/#\~/$HOME}"; echo cache-hit=true >>"$GITHUB_OUTPUT"`,
}

const restoreAction = "actions/cache/restore"

type gitHubJob struct {
	If, Needs                 string
	Env, Outputs, Permissions map[string]string
	Steps                     []step
}

type step struct {
	ID, If, Run, Uses string
	Env, With         map[string]string
}

// gitHubJob returns a job with the settings that it inherits from its workflow.
func (r Runner) gitHubJob(workflow, name string) gitHubJob {
	var w struct {
		Env, Permissions map[string]string
		Jobs             map[string]gitHubJob
	}
	r.must(yaml.Unmarshal([]byte(workflow), &w))
	definition, exists := w.Jobs[name]
	if !exists {
		r.Fatalf("the workflow has no job %s", name)
	}
	if definition.Permissions == nil {
		definition.Permissions = w.Permissions
	}
	env := map[string]string{}
	maps.Copy(env, w.Env)
	maps.Copy(env, definition.Env)
	definition.Env = env
	return definition
}

// gitHubScope returns the contexts of a job, and the conclusion of the job that it needs. Unless the trigger has that job, it has passed.
func (t Trigger) gitHubScope(needs string) (scope, Conclusion) {
	s := scope{
		"github.event_name": t.Event, "github.ref": "refs/heads/main", "github.repository": "acme/infra", "github.token": Token,
		"github.run_id": "42", "github.run_attempt": "1", "secrets.PLAN_KEY": PlanKey,
		"github.event.repository.default_branch": "main", "github.event.repository.private": true,
	}
	switch t.Event {
	case PullRequest.Event:
		maps.Copy(s, scope{"github.ref": "refs/pull/7/merge", "github.event.pull_request.head.repo.full_name": "acme/infra"})
	case "merge_group":
		s["github.ref"] = "refs/heads/gh-readonly-queue/main/pr-7"
	case Manual.Event:
		maps.Copy(s, scope{"inputs.all": t.All, "inputs.run": t.Run, "inputs.plans": t.Plans})
	}
	switch {
	case needs == "", t.plan == nil:
		return s, Succeeded
	case t.Run != "": // the plans are those of another run
		return s, Skipped
	}
	for name, value := range t.plan.Outputs {
		s["needs."+needs+".outputs."+name] = value
	}
	return s, t.plan.Conclusion
}

// StartsOnGitHub reports whether the condition of a job holds.
func (r Runner) StartsOnGitHub(workflow, name string, t Trigger) bool {
	definition := r.gitHubJob(workflow, name)
	s, before := t.gitHubScope(definition.Needs)
	return t.IsForced || s.holds(r, definition.If, before)
}

// GitHub runs a job of a workflow. Of the remote actions, it runs only stand-ins for those of caches and artifacts.
func (r Runner) GitHub(workflow, name string, t Trigger) Result {
	if !r.StartsOnGitHub(workflow, name, t) {
		return Result{TB: r.TB, Conclusion: Skipped}
	}
	definition, j := r.gitHubJob(workflow, name), r.start(t)
	s, _ := t.gitHubScope(definition.Needs)
	event, err := json.Marshal(object{
		"sender": Reviewer, "inputs": object{"run": t.Run, "plans": t.Plans}, "pull_request": object{"number": 7},
	})
	r.must(err, os.WriteFile(j.temp+"/event", event, 0o600))
	j.canSignIn = definition.Permissions["id-token"] == "write"
	j.env = append(r.API.GitHubEnv(), "RUNNER_TEMP="+j.temp, "RUNNER_OS=Linux", "RUNNER_ARCH=X64", "GITHUB_WORKSPACE="+r.Dir,
		"GITHUB_STEP_SUMMARY="+j.temp+"/summary", "GITHUB_OUTPUT="+j.temp+"/output", "GITHUB_ENV="+j.temp+"/env",
		"GITHUB_BASE_REF=main", "GITHUB_REF_NAME="+r.Branch, "GITHUB_EVENT_NAME="+t.Event, "GITHUB_EVENT_PATH="+j.temp+"/event",
		"ARTIFACTS="+j.artifacts(), "CACHES="+r.Cache)
	if t.plan != nil {
		j.env = append(j.env, "EARLIER_ARTIFACTS="+t.plan.Artifacts, "PLANNING_RUN="+cmp.Or(t.Run, "42"))
	}
	j.env = append(j.env, j.variables(s, definition.Env)...)
	j.conclusion = j.runSteps(definition.Steps, s, nil)
	result := j.finish(j.temp + "/summary")
	result.Outputs = map[string]string{}
	for name, value := range definition.Outputs {
		result.Outputs[name] = s.expand(r, value)
	}
	return result
}

func (j *job) variables(s scope, values map[string]string) (env []string) {
	for name, value := range values {
		env = append(env, name+"="+s.expand(j, value))
	}
	return env
}

// runSteps runs the steps of a job or of a composite action, and adds their outcomes and outputs to the scope.
func (j *job) runSteps(steps []step, s scope, env []string) Conclusion {
	conclusion := Succeeded
	for _, step := range steps {
		outcome := Skipped
		if s.holds(j, step.If, conclusion) {
			outcome = j.runStep(step, s, slices.Concat(env, j.variables(s, step.Env)))
		}
		if conclusion == Succeeded && outcome != Skipped {
			conclusion = outcome
		}
		s["steps."+step.ID+".outcome"] = string(outcome)
		for _, line := range j.takeLines("output") {
			name, value, _ := strings.Cut(line, "=")
			s["steps."+step.ID+".outputs."+name] = value
		}
		j.env = append(j.env, j.takeLines("env")...)
	}
	return conclusion
}

func (j *job) runStep(step step, s scope, env []string) Conclusion {
	script := s.expand(j, step.Run)
	if action, _, _ := strings.Cut(step.Uses, "@"); action != "" {
		j.restoresCache = j.restoresCache || action == restoreAction
		if script = cmp.Or(j.Actions[action], standIns[action]); script == "" && strings.HasPrefix(action, "./") {
			return j.runAction(step, s, env)
		}
		for name, value := range step.With {
			env = append(env, "INPUT_"+strings.ToUpper(strings.ReplaceAll(name, "-", "_"))+"="+s.expand(j, value))
		}
	}
	outcome, _ := j.script(script, env, func(shell *os.Process) error { return shell.Signal(os.Interrupt) })
	return outcome
}

// runAction runs a composite action of the checkout.
func (j *job) runAction(use step, outer scope, env []string) Conclusion {
	var action struct {
		Inputs map[string]struct{ Default string }
		Runs   struct{ Steps []step }
	}
	dir := filepath.Join(j.Dir, use.Uses)
	text, err := os.ReadFile(dir + "/action.yml")
	j.must(err, yaml.Unmarshal(text, &action))
	s := maps.Clone(outer)
	for name, input := range action.Inputs {
		s["inputs."+name] = outer.expand(j, cmp.Or(use.With[name], input.Default))
	}
	return j.runSteps(action.Runs.Steps, s, append(env, "GITHUB_ACTION_PATH="+dir))
}

// takeLines returns what a step has written to a file of the runner, and removes that file.
func (j *job) takeLines(name string) []string {
	file := filepath.Join(j.temp, name)
	text := load(file)
	j.must(os.RemoveAll(file))
	return strings.FieldsFunc(text, func(r rune) bool { return r == '\n' })
}
