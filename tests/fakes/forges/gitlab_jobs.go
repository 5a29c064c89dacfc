//go:build unix

package forges

import (
	"crypto/rand"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"go.yaml.in/yaml/v4"
)

type gitLabJob struct {
	Extends      string
	Inherit      struct{ Default []string }
	Needs        []string
	Rules        []struct{ If, When string }
	IDTokens     map[string]any `yaml:"id_tokens"`
	Cache        any            // an empty list if there is none
	Before       []string       `yaml:"before_script"`
	Script       []string
	After        []string `yaml:"after_script"`
	AllowFailure struct {
		ExitCode int `yaml:"exit_codes"`
	} `yaml:"allow_failure"`
	Artifacts struct {
		When  string
		Paths []string
	}
}

// gitLabJob returns a job with the settings that it inherits, and the variables of its file.
func (r Runner) gitLabJob(file, name string) (definition gitLabJob, variables scope) {
	var sections map[string]yaml.Node
	r.must(yaml.Unmarshal([]byte(file), &sections))
	decode := func(name string, into any) {
		if section, exists := sections[name]; exists {
			r.must(section.Decode(into))
		}
	}
	var own gitLabJob
	if decode(name, &own); len(own.Script) == 0 {
		r.Fatalf("the pipeline has no job %s", name)
	}
	if own.Inherit.Default == nil {
		decode("default", &definition)
	}
	decode(own.Extends, &definition)
	decode(name, &definition)
	variables = scope{}
	decode("variables", (*map[string]any)(&variables))
	for name, value := range variables {
		if described, ok := value.(map[string]any); ok {
			variables[name] = described["value"]
		}
	}
	return definition, variables
}

// gitLabVariables returns the predefined variables, the project's, and those that a person enters.
func (r Runner) gitLabVariables(t Trigger) scope {
	s := scope{"CI_JOB_ID": rand.Text(), "CI_DEFAULT_BRANCH": r.Branch, "CI_PROJECT_URL": r.Dir + "/../origin", "REPO_TOKEN": Token}
	s["CI_PIPELINE_SOURCE"] = map[string]string{Push.Event: "push", PullRequest.Event: "merge_request_event", Manual.Event: "web"}[t.Event]
	if t.Event != PullRequest.Event {
		maps.Copy(s, scope{"PLAN_KEY": PlanKey, "AWS_ROLE_ARN": "made-up", "CI_COMMIT_BRANCH": r.Branch, "PLANS_ID": t.Plans})
	}
	if t.All {
		s["PLAN_ALL"] = "true"
	}
	return s
}

// GitLab runs a job of a .gitlab-ci.yml. Its summary is the file plans/summary.md.
func (r Runner) GitLab(file, name string, t Trigger) Result {
	definition, variables := r.gitLabJob(file, name)
	maps.Copy(variables, r.gitLabVariables(t))
	rule := definition.Rules[0]
	isReady := len(definition.Needs) == 0 || t.plan != nil && (t.plan.Conclusion == Succeeded || t.plan.Conclusion == Warned)
	if !isReady || !isTrue(variables.evaluate(r, rule.If)) {
		return Result{TB: r.TB, Conclusion: Skipped}
	}
	j := r.start(t)
	if rule.When == "manual" && !t.IsForced {
		variables["CI_JOB_MANUAL"] = "true"
	}
	for name := range definition.IDTokens {
		variables[name], j.canSignIn = IDToken, true
	}
	variables["CI_MERGE_REQUEST_DIFF_BASE_SHA"] = j.sh("git merge-base HEAD origin/main")
	j.env = r.API.GitLabEnv()
	for name, value := range variables {
		j.env = append(j.env, fmt.Sprint(name, "=", value))
	}
	cache, hasCache := definition.Cache.(map[string]any)
	if j.restoresCache = hasCache; hasCache {
		j.copy(r.Cache, r.Dir, cache["paths"].([]any)[0].(string))
	}
	if len(definition.Needs) > 0 {
		j.copy(t.plan.Artifacts, r.Dir, ".")
	}
	j.runGitLabScripts(definition)
	j.sh("test ! -e /tmp/id-token-" + variables["CI_JOB_ID"].(string))
	isFine := j.conclusion == Succeeded
	if hasCache && isFine && cache["policy"] != "pull" {
		j.copy(r.Dir, r.Cache, cache["paths"].([]any)[0].(string))
	}
	if when := definition.Artifacts.When; j.conclusion != Cancelled && (when == "always" || (when == "on_failure") != isFine) {
		j.copy(r.Dir, j.artifacts(), definition.Artifacts.Paths...)
	}
	return j.finish(j.artifacts() + "/plans/summary.md")
}

func (j *job) runGitLabScripts(definition gitLabJob) {
	terminate := func(shell *os.Process) error { return syscall.Kill(-shell.Pid, syscall.SIGTERM) }
	conclusion, code := j.script(strings.Join(slices.Concat(definition.Before, definition.Script), "\n"), nil, terminate)
	if j.conclusion = conclusion; conclusion == Failed && code == definition.AllowFailure.ExitCode {
		j.conclusion = Warned
	}
	j.sh("! grep -rqs " + IDToken + " .git") // a job that is killed runs no after_script
	if after, _ := j.script(strings.Join(definition.After, "\n"), nil, terminate); after != Succeeded && conclusion != Failed {
		j.Errorf("after_script has failed:\n%s", load(j.log.Name()))
	}
}

// copy copies the paths that exist from one directory to another.
func (j *job) copy(from, to string, paths ...string) {
	for _, path := range paths {
		j.sh(`[ ! -e "$1" ] || { mkdir -p "$2" && cp -fpR "$1" "$2"; }`, from+"/"+path, filepath.Join(to, filepath.Dir(path)))
	}
}

// sh runs a command of the runner itself, and returns its output.
func (j *job) sh(script string, args ...string) string {
	cmd := exec.Command("sh", append([]string{"-c", script, "sh"}, args...)...)
	cmd.Dir, cmd.Env = j.Dir, j.Env
	out, err := cmd.CombinedOutput()
	if err != nil {
		j.Fatalf("%s: %v\n%s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}
