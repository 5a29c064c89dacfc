//go:build unix

package forges

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// Conclusion is that of a job or a step.
type Conclusion string

// The conclusions. Only GitLab has Warned, for a failure that the job allows.
const (
	Succeeded Conclusion = "success"
	Failed    Conclusion = "failure"
	Cancelled Conclusion = "cancelled"
	Skipped   Conclusion = "skipped"
	Warned    Conclusion = "warning"
)

// The secrets of a job, besides Token.
const (
	PlanKey = "the-key-of-the-plans-which-is-long-enough"
	IDToken = "the-token-for-the-cloud"
)

// Runner runs the jobs of GitHub's and GitLab's workflows in one checkout, with their conditions, artifacts and caches. It fails the test
// if a job on the default branch can sign in to a cloud and restores a cache.
type Runner struct {
	testing.TB
	API    *Server
	Dir    string // the checkout
	Env    []string
	Branch string // which the jobs deploy; pull requests are for main
	Cache  string // a directory for the service's caches

	Checkout func()            // precedes each job
	Actions  map[string]string // scripts that replace some of GitHub's actions; they get the inputs as INPUT_NAME
}

// Trigger is what starts a job.
type Trigger struct {
	Event    string // GitHub's name for it
	All      bool   // a person has asked for every root
	Run      string // on GitHub, the ID of the run that a person enters
	Plans    string // the ID of the plans that a person enters
	CancelOn string // an absolute path; the job is cancelled when that file has content
	IsForced bool   // the job starts whatever its condition or rule says, as in an edited workflow

	plan *Result // the job that this one needs, or whose plans it approves
}

// The triggers of a run's first job.
var (
	Push         = Trigger{Event: "push"}
	PullRequest  = Trigger{Event: "pull_request"}
	Manual       = Trigger{Event: "workflow_dispatch"}
	ManualForAll = Trigger{Event: "workflow_dispatch", All: true}
)

// Result is what a job has left.
type Result struct {
	testing.TB
	Conclusion   Conclusion
	Summary, Log string
	Outputs      map[string]string
	Artifacts    string // a directory; on GitHub, it has a subdirectory for each artifact

	event string
}

// Want checks the conclusion and the summary, and that the job has shown no secret.
func (r Result) Want(conclusion Conclusion, summaryTexts ...string) Result {
	r.Helper()
	if r.Conclusion != conclusion {
		r.Fatalf("the job ended with %s, want %s:\n%s", r.Conclusion, conclusion, r.Log)
	}
	for _, text := range summaryTexts {
		if !strings.Contains(r.Summary, text) {
			r.Errorf("the job's summary lacks %q:\n%s\n%s", text, r.Summary, r.Log)
		}
	}
	if HasSecret(r.Log + r.Summary) {
		r.Errorf("the job shows a secret:\n%s", r.Log)
	}
	return r
}

// HasSecret reports whether a text contains PlanKey or Token.
func HasSecret(text string) bool {
	return strings.Contains(text, PlanKey) || strings.Contains(text, Token)
}

// Next returns the trigger of a later job in the same run.
func (r Result) Next() Trigger { return Trigger{Event: r.event, plan: &r} }

// Approval returns the trigger of a person who follows the instructions in the log of a plan job.
func (r Result) Approval() Trigger {
	r.Helper()
	if match := regexp.MustCompile(`-f plans=(\w+)`).FindStringSubmatch(r.Log); match != nil {
		return Trigger{Event: Manual.Event, Run: RunOfPush, Plans: match[1], plan: &r}
	}
	t := r.Next()
	if match := regexp.MustCompile(`PLANS_ID=(\w+)`).FindStringSubmatch(r.Log); match != nil {
		t.Plans = match[1]
	} else if r.Outputs["review"] != "true" {
		r.Fatalf("the job asks for no approval:\n%s", r.Log)
	}
	return t
}

// job is one that has started.
type job struct {
	Runner
	Trigger
	temp       string
	log        *os.File
	env        []string
	conclusion Conclusion // so far

	canSignIn, restoresCache bool
}

func (r Runner) start(t Trigger) *job {
	r.Checkout()
	j := &job{Runner: r, Trigger: t, temp: r.TempDir(), conclusion: Succeeded}
	var err error
	j.log, err = os.Create(j.temp + "/log")
	r.must(err, os.Mkdir(j.artifacts(), 0o755))
	return j
}

func (j *job) artifacts() string { return filepath.Join(j.temp, "artifacts") }

func (j *job) finish(summaryFile string) Result {
	j.must(j.log.Close())
	if j.canSignIn && j.restoresCache && j.Event != PullRequest.Event {
		j.Error("a job on the default branch can sign in, and restores a cache")
	}
	return Result{
		TB: j.TB, Conclusion: j.conclusion, Summary: load(summaryFile), Log: load(j.log.Name()), Artifacts: j.artifacts(), event: j.Event,
	}
}

// script runs a shell without a terminal, and calls cancel when the file CancelOn appears.
func (j *job) script(text string, env []string, cancel func(shell *os.Process) error) (_ Conclusion, exitCode int) {
	cmd := exec.Command("bash", "--noprofile", "--norc", "-eo", "pipefail", "-c", text)
	cmd.Dir = j.Dir
	cmd.Env = slices.Concat(j.Env, []string{"CI=true"}, j.env, env)
	cmd.Stdout, cmd.Stderr = j.log, j.log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	j.must(cmd.Start())
	done := make(chan error, 1)
	go func() { done <- cmd.Wait() }()
	for len(done) == 0 {
		if j.CancelOn != "" && load(j.CancelOn) != "" {
			j.CancelOn = ""
			j.must(cancel(cmd.Process))
			<-done
			return Cancelled, cmd.ProcessState.ExitCode()
		}
		time.Sleep(10 * time.Millisecond)
	}
	if <-done != nil {
		return Failed, cmd.ProcessState.ExitCode()
	}
	return Succeeded, 0
}

func (r Runner) must(errs ...error) {
	r.Helper()
	if err := errors.Join(errs...); err != nil {
		r.Fatal(err)
	}
}

// load returns the text of a file that not every job has.
func load(file string) string {
	text, _ := os.ReadFile(file)
	return string(text)
}
