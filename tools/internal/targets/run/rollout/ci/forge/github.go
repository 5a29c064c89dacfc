package forge

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/record"
)

// gitHub is GitHub Actions. It starts a job at once if the job's environment is missing, or if the repository's plan has no required
// reviewers. So that a job is running proves no approval.
type gitHub struct {
	api
	env         process.Env
	repository  string // its path in the API
	environment string
}

// Types of accounts.
const (
	person = "User"
	bot    = "Bot"
)

func newGitHub(env process.Env, environment string) gitHub {
	return gitHub{
		url: env.Get("GITHUB_API_URL"), token: env.Get(TokenVariable), env: env,
		repository: "/repos/" + env.Get("GITHUB_REPOSITORY"), environment: environment,
	}
}

// event is what has started the run.
type event struct {
	Sender      account
	Inputs      struct{ Run, Plans string }
	PullRequest struct {
		Number int
		Head   struct{ SHA string }
	} `json:"pull_request"`
}

func (g gitHub) event() (e event, err error) {
	if err := fsutil.ReadJSON(g.env.Get("GITHUB_EVENT_PATH"), &e); err != nil {
		return e, fmt.Errorf("cannot read GITHUB_EVENT_PATH: %w", err)
	}
	return e, nil
}

// appendTo adds a line to the file that a variable of the runner names.
func (g gitHub) appendTo(variable, text string) error {
	file, err := os.OpenFile(g.env.Get(variable), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return fmt.Errorf("cannot write %s: %w", variable, err)
	}
	_, err = fmt.Fprintln(file, text)
	return errors.Join(err, file.Close())
}

func (g gitHub) Summarize(markdown string) error {
	return g.appendTo("GITHUB_STEP_SUMMARY", markdown+"\n")
}

func (g gitHub) Branch() string {
	if g.env.Get("GITHUB_REF_TYPE") == "tag" {
		return ""
	}
	return g.env.Get("GITHUB_REF_NAME")
}

// Deadline is zero, since a timeout cancels the job, which still runs `ci stop`.
func (gitHub) Deadline() time.Time { return time.Time{} }

func (gitHub) Readable(r record.Remote) record.Remote { return r }

// Writable changes nothing, since actions/checkout has configured the job's token.
func (gitHub) Writable(r record.Remote) record.Remote { return r }

func (g gitHub) Comment(ctx context.Context, name, markdown string) error {
	e, err := g.event()
	if err != nil || e.PullRequest.Number == 0 {
		return err
	}
	isOwn := func(c comment) bool { return c.User.Type == bot }
	var self account
	switch err := g.get(ctx, "/user", &self); {
	case err == nil:
		isOwn = func(c comment) bool { return c.User.ID == self.ID }
	case statusOf(err) == 0: // a refusal is expected for the tokens of jobs and apps
		return err
	}
	run := fmt.Sprintf("%s/%s/actions/runs/%s", g.env.Get("GITHUB_SERVER_URL"), g.env.Get("GITHUB_REPOSITORY"), g.env.Get("GITHUB_RUN_ID"))
	return thread{
		api: g.api, path: fmt.Sprintf("%s/issues/%d/comments", g.repository, e.PullRequest.Number),
		editMethod: http.MethodPatch, editPath: g.repository + "/issues/comments", isOwn: isOwn,
	}.write(ctx, name, markdown+footer(e.PullRequest.Head.SHA, run))
}

// hasReviewers reports whether jobs of the environment wait for a review.
func (g gitHub) hasReviewers(ctx context.Context) (bool, error) {
	type rule struct {
		Type      string
		Reviewers []json.RawMessage
	}
	var environment struct {
		Rules []rule `json:"protection_rules"`
	}
	err := g.get(ctx, g.repository+"/environments/"+url.PathEscape(g.environment), &environment)
	switch {
	case statusOf(err) == http.StatusNotFound:
		return false, nil
	case statusOf(err) == http.StatusForbidden:
		return false, fmt.Errorf("cannot read the environment %s, which takes the permission `actions: read`: %w", g.environment, err)
	case err != nil:
		return false, fmt.Errorf("cannot read the environment %s: %w", g.environment, err)
	}
	return slices.ContainsFunc(environment.Rules, func(r rule) bool { return r.Type == "required_reviewers" && len(r.Reviewers) > 0 }), nil
}

// RequestApproval sets the step's output "review" if the apply job would wait for one. Otherwise that job need not start.
func (g gitHub) RequestApproval(ctx context.Context, plans string) (string, error) {
	hasReviewers, err := g.hasReviewers(ctx)
	if hasReviewers {
		return "To approve these plans, choose **Review deployments** on this run's page.", g.appendTo("GITHUB_OUTPUT", "review=true")
	}
	reason := fmt.Sprintf("The environment `%s` has no required reviewers.", g.environment)
	if err != nil {
		reason = fmt.Sprintf("Required reviewers are unavailable: %v.", err)
	}
	workflow, _, _ := strings.Cut(g.env.Get("GITHUB_WORKFLOW_REF"), "@")
	return fmt.Sprintf("%s To approve these plans, choose **Run workflow** with these inputs, or run:\n\n"+
		"    gh workflow run %s --repo %s --ref %s -f run=%s -f plans=%s",
		reason, path.Base(workflow), g.env.Get("GITHUB_REPOSITORY"), g.env.Get("GITHUB_REF_NAME"), g.env.Get("GITHUB_RUN_ID"), plans), nil
}

func (g gitHub) Approval(ctx context.Context, plans string) (string, error) {
	if g.env.Get("GITHUB_EVENT_NAME") == "workflow_dispatch" {
		e, err := g.event()
		if err != nil {
			return "", err
		}
		if e.Inputs.Plans != "" { // without it, the run has made its own plans
			return g.dispatchApproval(ctx, e, plans)
		}
	}
	return g.reviewApproval(ctx)
}

// dispatchApproval compares the ID, because a re-run replaces the plans of a run.
func (g gitHub) dispatchApproval(ctx context.Context, e event, plans string) (string, error) {
	if e.Sender.Type != person {
		return "", fmt.Errorf("%w: %s, which has started this run, is not a person's account", ErrNotApproved, e.Sender.Login)
	}
	if strings.TrimSpace(e.Inputs.Plans) != plans {
		return "", fmt.Errorf("%w: that run's plans do not have the ID %q. Review its latest summary, and use the ID in it",
			ErrNotApproved, e.Inputs.Plans)
	}
	if err := g.checkRun(ctx, e.Inputs.Run); err != nil {
		return "", err
	}
	return e.Sender.Login + ", by starting the workflow", nil
}

// ErrForeignRun says that the plans come from a run whose workflow nobody need have reviewed.
var ErrForeignRun = errors.New("the plans were not made by a run of this commit")

// checkRun accepts only a run whose workflow and code are those of this one. A pull request can edit the workflow, read the key, and upload
// any plans under this commit's name.
func (g gitHub) checkRun(ctx context.Context, id string) error {
	var run struct {
		Event string
		SHA   string `json:"head_sha"`
	}
	if _, err := strconv.ParseUint(id, 10, 64); err != nil { // the action that downloads the plans might read it in another way
		return fmt.Errorf("%w: %q is not the ID of a run. Use the command in the plan job's summary", ErrForeignRun, id)
	}
	if err := g.get(ctx, g.repository+"/actions/runs/"+id, &run); err != nil {
		return fmt.Errorf("cannot read run %s, which takes the permission `actions: read`: %w", id, err)
	}
	if !slices.Contains([]string{"push", "workflow_dispatch", "schedule"}, run.Event) || run.SHA != g.env.Get("GITHUB_SHA") {
		return fmt.Errorf("%w: run %s was started by %s for %s, and this run is for %s. Approve the latest run of this branch",
			ErrForeignRun, id, run.Event, run.SHA, g.env.Get("GITHUB_SHA"))
	}
	return nil
}

// reviewApproval also needs the rule to be in force, because a review does not say which attempt of the run it was for.
func (g gitHub) reviewApproval(ctx context.Context) (string, error) {
	hasReviewers, err := g.hasReviewers(ctx)
	if err != nil {
		return "", err
	}
	if !hasReviewers {
		return "", fmt.Errorf("%w: the environment %s has no required reviewers. Add some, or start the workflow as the plan job's "+
			"summary says", ErrNotApproved, g.environment)
	}
	var reviews []struct {
		State        string
		User         account
		Environments []struct{ Name string }
	}
	if err := g.get(ctx, g.repository+"/actions/runs/"+g.env.Get("GITHUB_RUN_ID")+"/approvals", &reviews); err != nil {
		return "", fmt.Errorf("cannot read the reviews of this run: %w", err)
	}
	for _, review := range reviews {
		isApproval := review.State == "approved" && review.User.Type == person
		for _, environment := range review.Environments {
			if isApproval && strings.EqualFold(environment.Name, g.environment) {
				return review.User.Login + ", as a reviewer of " + g.environment, nil
			}
		}
	}
	return "", fmt.Errorf("%w: no reviewer of the environment %s has approved this run. The job needs `environment: %[2]s`",
		ErrNotApproved, g.environment)
}
