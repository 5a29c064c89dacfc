// Package ci has the steps of a deployment pipeline. Preview shows the plans of a pull request. Plan plans what has changed since the
// last apply and what that has left pending, and encrypts the plans. Apply applies them in another job, once a person has approved them.
// The roots are root targets or plain directories, which only Job.Roots and Job.Kind tell apart.
package ci

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/shortcommand"
	"rules_tf_mirror/tools/internal/targets/run/rollout"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/forge"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/record"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

// KeyVariable has the passphrase for plans and unsaved states.
const KeyVariable = "PLAN_KEY"

// minKeyLength keeps a key from being guessed offline by someone who has downloaded the encrypted plans.
const minKeyLength = 32

// ErrNoKey says that a step needs the key.
var ErrNoKey = fmt.Errorf("%s is empty or not set. It encrypts plans and unsaved states; see docs/integrations/deploying.md", KeyVariable)

// Kind says what a pipeline deploys.
type Kind int

// The kinds.
const (
	Targets     Kind = iota // tf_root_module, by label
	Directories             // root modules and Terragrunt units, by their path
)

// command returns what a user types for a step.
func (k Kind) command(step string) string {
	if k == Directories {
		return shortcommand.Deploy + " " + step
	}
	return "bazel run @rules_tf_mirror//tf:roots -- ci " + step
}

// kindOf returns the kind of pipeline that has a root of this name.
func kindOf(label string) Kind {
	if strings.HasPrefix(label, "//") {
		return Targets
	}
	return Directories
}

// Request is a run over the roots.
type Request struct {
	Verb      string // plan, or apply without a prompt
	Patterns  []string
	Ignore    []string // as in Selection
	Changed   string   // a revision. Without Recorded, its merge base with HEAD is meant
	Out, From string
	Recorded  *rollout.Recorded            // only for Plan
	Located   map[string]stateaddr.Address // as in Recorded, and also for Apply
	OnUnsaved func(rollout.Unsaved)
	OnApplied func(summary.Remainder)
	Lease     string
}

// Job is what all steps need.
type Job struct {
	Workspace   string // absolute
	Artifacts   string // the directory of the encrypted files, which the pipeline uploads and downloads
	Name        string // of the record and the comment
	Kind        Kind
	Environment string // whose reviewers approve
	Key         string
	Service     forge.Service
	Roots       func(context.Context, Request) error
	Stdout      io.Writer
	Say         func(format string, args ...any)

	backoff time.Duration // see record.Remote
}

var validName = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9_-]*$`)

// CheckName rejects a name that cannot be part of a ref.
func CheckName(name string) error {
	if !validName.MatchString(name) {
		return fmt.Errorf("invalid --name %q. Use letters, digits, hyphens and underscores", name)
	}
	return nil
}

func (j Job) git() git.Runner { return git.Runner{Dir: j.Workspace} }

func (j Job) origin() record.Remote {
	return j.Service.Readable(record.Remote{Git: j.git(), Name: "origin", Backoff: j.backoff})
}

func (j Job) head(ctx context.Context) (string, error) {
	return j.git().Line(ctx, "rev-parse", "--verify", "HEAD")
}

func (j Job) artifact(name string) string { return filepath.Join(j.Artifacts, name) }

// summarize adds to the job's page. The log has the same text, so a failure is no reason to stop.
func (j Job) summarize(markdown string) {
	if err := j.Service.Summarize(markdown); err != nil {
		j.Say("warning: %v", err)
	}
}

// announce shows one of our own texts in the log and on the job's page.
func (j Job) announce(markdown string) {
	fmt.Fprintf(j.Stdout, "\n%s\n", markdown)
	j.summarize(markdown)
}

// show puts an error on the job's page, where it is seen without opening the log, and returns it.
func (j Job) show(err error) error {
	if err != nil {
		j.summarize("**Error:**\n\n    " + strings.ReplaceAll(printable.Lines(err.Error()), "\n", "\n    "))
	}
	return err
}
