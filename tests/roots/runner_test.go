//go:build unix

package roots

import (
	"crypto/rand"
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"rules_tf_mirror/tests/fakes/forges"
)

// The conclusions of a job or a step.
const (
	succeeded = "success"
	failed    = "failure"
	cancelled = "cancelled"
	skipped   = "skipped"
)

const (
	planKey = "the-key-of-the-plans"
	idToken = "the-token-for-the-cloud"
)

// deployed is the branch that follows the checkout. Pull requests are for main, which stays at the first commit.
const deployed = "deployed"

// runner runs the scripts of GitHub's and GitLab's jobs in one checkout, which keeps the local states between them.
type runner struct {
	monorepo
	api *forges.Server
}

// trigger is what starts a job.
type trigger struct {
	event    string // GitHub's name for it
	plans    string // the ID that a person enters for a dispatch or a manual job
	outputs  string // of the plan job
	cancelOn string // a file; the job is cancelled when it appears
	isForced bool   // the job starts whatever its condition or rule says, as in an edited workflow
}

type jobResult struct {
	testing.TB
	conclusion, summary, outputs, log string
}

func (r jobResult) want(conclusion string, summaryTexts ...string) jobResult {
	r.Helper()
	if r.conclusion != conclusion {
		r.Fatalf("the job ended with %s, want %s:\n%s", r.conclusion, conclusion, r.log)
	}
	for _, text := range summaryTexts {
		if !strings.Contains(r.summary, text) {
			r.Errorf("the job's summary lacks %q:\n%s\n%s", text, r.summary, r.log)
		}
	}
	if strings.Contains(r.log+r.summary, planKey) || strings.Contains(r.log+r.summary, forges.Token) {
		r.Errorf("the job shows a secret:\n%s", r.log)
	}
	return r
}

// deleted returns the roots that the job's summary reports as deleted.
func (r jobResult) deleted() (labels []string) {
	for _, match := range regexp.MustCompile(`<code>(//.+)</code> \| deleted`).FindAllStringSubmatch(r.summary, -1) {
		labels = append(labels, match[1])
	}
	return labels
}

// holds evaluates the conditions that the workflows have, given the job's conclusion so far.
func (r runner) holds(condition string, t trigger, conclusion string) bool {
	const (
		planCondition  = "github.event_name != 'workflow_dispatch' || (inputs.plans == '' && github.ref == 'refs/heads/main')"
		applyCondition = "${{ !failure() && !cancelled() && (needs.plan.outputs.review == 'true' || inputs.plans != '') }}"
	)
	isFine := conclusion == succeeded
	result, isKnown := map[string]bool{
		"":                    isFine,
		"${{ !success() }}":   !isFine,
		"${{ failure() }}":    conclusion == failed,
		"${{ cancelled() }}":  conclusion == cancelled,
		"${{ !cancelled() }}": conclusion != cancelled,

		"${{ !success() && steps.apply.outcome != 'skipped' }}": !isFine,

		"github.event_name == 'push'":         isFine && t.event == "push",
		"github.event_name == 'pull_request'": isFine && t.event == "pull_request",
		"github.event_name != 'pull_request'": isFine && t.event != "pull_request",
		planCondition:                         t.event != "workflow_dispatch" || t.plans == "",
		"needs.plan.outputs.roots != '0'":     t.outputs != "roots=0\n",
		applyCondition:                        t.outputs == "review=true\n" || t.plans != "",

		// TestInstall of tests/e2e fills a cache.
		"steps.cache.outputs.cache-hit != 'true'": false,
	}[condition]
	if !isKnown {
		r.Fatalf("unknown condition %q", condition)
	}
	return result
}

type workflow struct {
	Env  map[string]string
	Jobs map[string]struct {
		If    string
		Env   map[string]string
		Steps []struct {
			If, Run, Uses string
			Env, With     map[string]string
		}
	}
}

// prepare cleans the checkout, and returns a temporary directory and the job's log in it.
func (r runner) prepare(job string) (temp string, log *os.File) {
	r.sh(0, "git fetch -q --force --prune --prune-tags origin; rm -rf plans unsaved.gpg")
	r.sh(0, `git -C ../origin.git fetch -q --no-tags "$PWD" +HEAD:refs/heads/`+deployed) // its hook would refuse a push
	if job != "apply" {                                                                  // which downloads it
		r.sh(0, "rm -f plans.gpg")
	}
	temp = r.TempDir()
	log, err := os.Create(temp + "/log")
	r.must(err)
	r.Cleanup(func() { log.Close() })
	return temp, log
}

// gitHub runs a job of a workflow, without its remote actions.
func (r runner) gitHub(file, name string, t trigger) jobResult {
	var w workflow
	r.must(yaml.Unmarshal([]byte(r.readSource(file)), &w))
	job := w.Jobs[name]
	r.equal(len(job.Steps) > 0, true)
	if !r.holds(job.If, t, succeeded) && !t.isForced {
		return jobResult{TB: r.TB, conclusion: skipped}
	}
	temp, log := r.prepare(name)
	event, err := json.Marshal(map[string]any{
		"sender": forges.Reviewer, "inputs": map[string]string{"run": forges.RunOfPush, "plans": t.plans},
		"pull_request": map[string]int{"number": 7},
	})
	r.must(err, os.WriteFile(temp+"/event", event, 0o600))
	expand := strings.NewReplacer("${{ secrets.PLAN_KEY }}", planKey, "${{ github.token }}", forges.Token,
		"${{ github.event_name == 'workflow_dispatch' }}", strconv.FormatBool(t.event == "workflow_dispatch"))
	conclusion := succeeded
	for _, step := range job.Steps {
		if step.Uses == forges.SetupAction {
			step.Run = forges.CheckSteps(step.With)
			if file == deployWorkflow { // its scenarios add and delete roots without locking
				step.Run = forges.ActionStep("choose_cache", step.With)
			}
		}
		if step.Run == "" || !r.holds(step.If, t, conclusion) {
			continue
		}
		env := append(r.api.GitHubEnv(), "RUNNER_TEMP="+temp, "GITHUB_STEP_SUMMARY="+temp+"/summary", "GITHUB_OUTPUT="+temp+"/outputs",
			"GITHUB_BASE_REF=main", "GITHUB_REF_NAME="+deployed, "GITHUB_EVENT_NAME="+t.event, "GITHUB_EVENT_PATH="+temp+"/event")
		for _, level := range []map[string]string{w.Env, job.Env, step.Env} {
			for key, value := range level {
				env = append(env, key+"="+expand.Replace(value))
			}
		}
		interrupt := func(shell *os.Process) error { return shell.Signal(os.Interrupt) }
		if outcome := r.script(expand.Replace(step.Run), env, log, t.cancelOn, interrupt); conclusion == succeeded {
			conclusion = outcome
		}
		if conclusion == cancelled {
			t.cancelOn = ""
		}
	}
	summary, _ := os.ReadFile(temp + "/summary") // not every job has these
	outputs, _ := os.ReadFile(temp + "/outputs")
	return jobResult{TB: r.TB, conclusion: conclusion, summary: string(summary), outputs: string(outputs), log: r.readSource(log.Name())}
}

type gitLabJob struct {
	Extends string
	Rules   []struct{ When string }
	Before  []string `yaml:"before_script"`
	Script  []string
	After   []string `yaml:"after_script"`
}

// gitLab runs a job of the example's pipeline. Its summary is the artifact.
func (r runner) gitLab(name string, t trigger) jobResult {
	var jobs map[string]gitLabJob
	r.must(yaml.Unmarshal([]byte(r.read(".gitlab-ci.yml")), &jobs))
	job := jobs[name]
	r.equal(len(job.Script) > 0, true)
	_, log := r.prepare(name)
	base, _ := r.sh(0, "git merge-base HEAD origin/main")
	variables := map[string]string{
		"CI_MERGE_REQUEST_DIFF_BASE_SHA": strings.TrimSpace(base), "CI_PROJECT_URL": r.top + "/origin", "REPO_TOKEN": forges.Token,
	}
	variables["CI_JOB_ID"] = rand.Text()
	variables["CI_PIPELINE_SOURCE"] = map[string]string{
		"push": "push", "pull_request": "merge_request_event", "workflow_dispatch": "web",
	}[t.event]
	if t.event != "pull_request" {
		maps.Copy(variables, map[string]string{"PLAN_KEY": planKey, "AWS_ROLE_ARN": "made-up", "AWS_ID_TOKEN": idToken})
		maps.Copy(variables, map[string]string{"CI_COMMIT_BRANCH": deployed, "PLANS_ID": t.plans})
	}
	if job.Rules[0].When == "manual" && !t.isForced {
		variables["CI_JOB_MANUAL"] = "true"
	}
	env := r.api.GitLabEnv()
	for key, value := range variables {
		env = append(env, key+"="+value)
	}
	terminate := func(shell *os.Process) error { return syscall.Kill(-shell.Pid, syscall.SIGTERM) }
	if job.Before == nil {
		job.Before = jobs[job.Extends].Before
	}
	conclusion := r.script(strings.Join(slices.Concat(job.Before, job.Script), "\n"), env, log, t.cancelOn, terminate)
	if job.After == nil {
		job.After = jobs[job.Extends].After
	}
	r.sh(1, "grep -rqs "+idToken+" .git") // a job that is killed runs no after_script
	r.equal(r.script(strings.Join(job.After, "\n"), env, log, "", nil), succeeded)
	r.sh(0, "test ! -e /tmp/id-token-"+variables["CI_JOB_ID"])
	return jobResult{TB: r.TB, conclusion: conclusion, summary: r.read("plans/summary.md"), log: r.readSource(log.Name())}
}

// script runs a shell without a terminal, and calls cancel when the file cancelOn appears.
func (r runner) script(text string, env []string, log *os.File, cancelOn string, cancel func(shell *os.Process) error) (conclusion string) {
	cmd := exec.Command("bash", "--noprofile", "--norc", "-eo", "pipefail", "-c", text)
	cmd.Dir = r.Dir
	cmd.Env = slices.Concat(r.Env, env)
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	r.must(cmd.Start())
	done := make(chan error, 1)
	go func() { done <- cmd.Wait() }()
	for len(done) == 0 {
		if cancelOn != "" && r.read(cancelOn) != "" {
			r.must(cancel(cmd.Process))
			<-done
			return cancelled
		}
		time.Sleep(10 * time.Millisecond)
	}
	if <-done != nil {
		return failed
	}
	return succeeded
}
