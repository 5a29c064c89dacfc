// Package forge is what differs between CI services: how a person approves plans, and where a summary goes.
package forge

import (
	"context"
	"errors"
	"fmt"
	"time"

	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/record"
)

// TokenVariable has the token for the service. It is not GITHUB_TOKEN or GITLAB_TOKEN, which configure Terraform providers.
const TokenVariable = "REPO_TOKEN"

// ErrNotApproved says that the service shows no person's approval.
var ErrNotApproved = errors.New("no person has approved these plans")

// Service is a CI service, as one job sees it.
type Service interface {
	// Summarize adds Markdown to the job's page, if it has one.
	Summarize(markdown string) error
	// Comment writes the one comment with a name on the job's pull request.
	Comment(ctx context.Context, name, markdown string) error
	// RequestApproval returns Markdown that says how to approve the plans with an ID.
	RequestApproval(ctx context.Context, plans string) (string, error)
	// Approval says who has approved the plans with an ID, and how. After any error they must not be applied.
	Approval(ctx context.Context, plans string) (string, error)
	// Branch returns the branch that the job deploys. It is empty for a tag, and if the service does not tell.
	Branch() string
	// Deadline returns when to interrupt an apply, because the service will end the job without warning. It is zero if there is no need.
	Deadline() time.Time
	// Readable returns a remote with the settings that Git needs to reach the service.
	Readable(record.Remote) record.Remote
	// Writable adds the job's credentials for pushing to a readable remote.
	Writable(record.Remote) record.Remote
}

// Options are the flags that concern the service.
type Options struct {
	Environment string // on GitHub, the one whose reviewers approve
	Approved    string // elsewhere than on GitHub and GitLab, the ID of the plans that a person has approved
}

// Detect returns the service that has started this process.
func Detect(env process.Env, o Options) Service {
	switch {
	case env.Get("GITHUB_ACTIONS") == "true":
		return newGitHub(env, o.Environment)
	case env.Get("GITLAB_CI") == "true":
		return newGitLab(env)
	}
	return other{approved: o.Approved}
}

// footer names the commit, since a comment stays as it is when a later job fails before planning.
func footer(commit, log string) string {
	return fmt.Sprintf("\nFor commit %s. [Log](%s)\n", commit, log)
}

// other is any other service. Its pipeline asks a person for the ID of the plans.
type other struct{ approved string }

func (other) Summarize(string) error { return nil }

func (other) Comment(context.Context, string, string) error { return nil }

func (other) Branch() string { return "" }

func (other) Deadline() time.Time { return time.Time{} }

func (other) Readable(r record.Remote) record.Remote { return r }

func (other) Writable(r record.Remote) record.Remote { return r }

func (other) RequestApproval(_ context.Context, plans string) (string, error) {
	return fmt.Sprintf("To approve these plans, run the step `apply --approve=%s`.", plans), nil
}

func (o other) Approval(_ context.Context, plans string) (string, error) {
	if o.approved != plans {
		return "", fmt.Errorf("%w. Review them, and pass --approve=ID with the ID that the step plan has printed", ErrNotApproved)
	}
	return "--approve=" + plans, nil
}
