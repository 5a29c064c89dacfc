// Package ci has the steps of a deployment pipeline. Preview shows the plans of a pull request. Plan plans what has changed since the
// last complete apply, and encrypts the plans. Apply applies them in another job, once a person has approved them.
package ci

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/targets/run/rollout"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/forge"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/record"
)

// KeyVariable has the passphrase for plans and unsaved states.
const KeyVariable = "PLAN_KEY"

// minKeyLength keeps a key from being guessed offline by someone who has downloaded the encrypted plans.
const minKeyLength = 32

// ErrNoKey says that a step needs the key.
var ErrNoKey = fmt.Errorf("%s is empty or not set. It encrypts plans and unsaved states; see docs/targets/deploying.md", KeyVariable)

// Request is a run of //tf:roots.
type Request struct {
	Verb      string // plan, or apply without a prompt
	Patterns  []string
	Changed   string
	Out, From string
	Recorded  *rollout.Recorded
	OnUnsaved func(rollout.Unsaved)
	Lease     string
}

// Job is what all steps need.
type Job struct {
	Workspace   string // absolute
	Artifacts   string // the directory of the encrypted files, which the pipeline uploads and downloads
	Name        string // of the record and the comment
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
