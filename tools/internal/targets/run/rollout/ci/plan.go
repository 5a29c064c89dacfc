package ci

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"rules_tf_mirror/tools/internal/format/survey"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/run/rollout"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/record"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

// Selection says which roots a pipeline deploys, and where their plans go.
type Selection struct {
	Patterns, Tags []string
	Ignore         []string // patterns of files, as for tflock --ignore
	Settings       []string // what else of the job decides which states it deploys, and with which values
	Out            string
	All            bool // also those that no commit has affected
}

func (s Selection) scope() string {
	words := slices.Concat(s.Settings, s.Patterns)
	if len(s.Tags) > 0 {
		words = append(words, "--tags="+strings.Join(s.Tags, ","))
	}
	return strings.Join(words, " ")
}

// markdown returns the summary of a run, also of a failed one.
func (s Selection) markdown() string {
	if text := fsutil.Load(filepath.Join(s.Out, "summary.md")); text != "" {
		return text
	}
	return "## Planning failed\n\nThe log has the cause.\n"
}

// Preview plans the roots that have changed since a revision, and shows the summary on the job's page and on the pull request.
func (j Job) Preview(ctx context.Context, s Selection, base string) error {
	err := j.Roots(ctx, Request{Verb: "plan", Patterns: s.Patterns, Ignore: s.Ignore, Changed: base, Out: s.Out})
	j.summarize(s.markdown())
	if err := j.Service.Comment(ctx, j.Name, s.markdown()); err != nil { // the token of a fork's pull request cannot write
		j.Say("warning: the comment on the pull request is not updated: %v", err)
	}
	return err
}

// Plan plans what may differ from the record, encrypts the plans for Apply, and says how to approve them. It also does so if some plans
// fail, and then returns their error.
func (j Job) Plan(ctx context.Context, s Selection) error { return j.show(j.plan(ctx, s)) }

func (j Job) plan(ctx context.Context, s Selection) error {
	if err := os.Remove(j.artifact(plansFile)); err != nil && !errors.Is(err, fs.ErrNotExist) { // it must not pass for this run's
		return err
	}
	if j.Key == "" {
		return ErrNoKey
	}
	if utf8.RuneCountInString(j.Key) < minKeyLength {
		j.Say("warning: %s has fewer than %d characters, so anyone who can download %s may guess it and read the secrets in the plans. "+
			"Replace it with the output of `openssl rand -base64 32`", KeyVariable, minKeyLength, plansFile)
	}
	store := record.Store{Remote: j.origin(), Name: j.Name}
	last, version, err := store.Read(ctx)
	if err != nil {
		return err
	}
	if err := j.checkKind(last); err != nil {
		return err
	}
	if err := j.checkSaved(ctx, j.origin()); err != nil {
		return err
	}
	if err := checkFinished(ctx, store); err != nil {
		return err
	}
	planning, errPlans := j.planSince(ctx, last, s)
	if _, areSaved := errors.AsType[rollout.FailedError](errPlans); errPlans != nil && !areSaved {
		return errPlans
	}
	t := ticket{
		Name: j.Name, Environment: j.Environment, Patterns: s.Patterns, Ignore: s.Ignore,
		Version: version, Started: last.Started(planning), Completed: last.Completed(planning),
	}
	if last.IsBase() {
		t.Base = last.Commit
	}
	results := planning.Summary.Roots
	hasWork := slices.ContainsFunc(results, needsApply)
	lacksRecord := j.reasonToPlanAll(ctx, last, s) != "" // so the next run would plan every root again, and offer to undo any drift
	if (hasWork || lacksRecord) && xslices.Count(results, isBeyondApproval) < len(results) {
		t.Roots = len(results)
	}
	id, err := j.seal(s.Out, t)
	switch {
	case err != nil:
		return errors.Join(errPlans, err)
	case len(results) == 0:
		j.announce("No root is affected, so there is nothing to approve. For a change that no commit shows, such as a secret, pass `--all`.")
		return nil
	case t.Roots == 0 && errPlans != nil: // a job that waits for a reviewer would hold up the run with the fix
		j.announce("All plans have failed, so there is nothing to approve.")
		return errPlans
	case t.Roots == 0:
		j.announce("No plan has changes, so there is nothing to approve.")
		return nil
	case !hasWork:
		j.announce("No plan has changes. Approve them all the same, which records this commit, so that later runs plan only what changes.")
	case errPlans != nil:
		j.announce("**Some plans have failed.** You can approve the others. The failed roots and their dependents then stay pending. " +
			"The approved job also initializes their backends, which a new state on gcs or azurerm needs before it can be planned.")
	}
	instructions, err := j.Service.RequestApproval(ctx, id)
	if err == nil {
		j.announce(instructions)
	}
	return errors.Join(errPlans, err)
}

// needsApply reports whether the apply job has anything to do for a root.
func needsApply(r summary.Result) bool {
	return r.Encrypts || r.Status != summary.Unchanged && r.Status != summary.Excluded
}

// isBeyondApproval reports whether a plan has failed in a way that the apply job cannot help. That job can override a check, and its
// credentials can initialize a new state.
func isBeyondApproval(r summary.Result) bool {
	backend := tfcli.Backend{Type: cmp.Or(r.State.Backend, r.Backend, survey.UnknownBackend)}
	mayNeedInit := backend.WritesAtInit() || backend.Type == survey.UnknownBackend
	return r.Status == summary.Failed && !r.Checks.Block() && !mayNeedInit
}

// ErrOtherKind says that a record is that of root targets and the pipeline deploys directories, or the reverse.
var ErrOtherKind = errors.New("the record belongs to another kind of pipeline")

// checkKind keeps two pipelines with one name from taking each other's roots for deleted.
func (j Job) checkKind(last record.LastApply) error {
	for _, label := range slices.Sorted(maps.Keys(last.Roots)) {
		if kind := kindOf(label); kind != j.Kind {
			return fmt.Errorf("%w: --name=%s lists %s, which `%s` deploys. Give this pipeline another --name",
				ErrOtherKind, j.Name, label, kind.command("apply"))
		}
	}
	return nil
}

// planSince also returns the results if its error is a rollout.FailedError.
func (j Job) planSince(ctx context.Context, last record.LastApply, s Selection) (p record.Planning, err error) {
	p.Scope = s.scope()
	if p.Commit, err = j.head(ctx); err != nil {
		return p, err
	}
	request := Request{Verb: "plan", Patterns: s.Patterns, Ignore: s.Ignore, Out: s.Out, Located: last.Located(), Recorded: &rollout.Recorded{
		Roots: last.Snapshot(), Located: last.Located(), Commit: last.Commit, Pending: last.Pending, Outside: last.Outside,
		ObserveUncommitted: func(labels []string) { p.Uncommitted = labels },
		Hotfixes:           last.Hotfixes(), ObserveOutside: func(versions map[string]string) { p.Outside = versions },
		Observe: func(before, now deployment.Snapshot) { p.Before, p.Now = before, now },
	}}
	reason := j.reasonToPlanAll(ctx, last, s)
	if s.All {
		reason = cmp.Or(reason, "this run has --all")
	}
	if reason == "" {
		request.Changed = last.Commit
		if request.Recorded.Reverted, err = j.revertedCommits(ctx, last.Commit); err != nil {
			return p, err
		}
	} else {
		j.announce("Every root is planned, because " + reason + ".")
	}
	err = j.Roots(ctx, request)
	j.summarize(s.markdown())
	if _, areSaved := errors.AsType[rollout.FailedError](err); err != nil && !areSaved {
		return p, err
	}
	return p, cmp.Or(fsutil.ReadJSON(filepath.Join(s.Out, summary.JSONFile), &p.Summary), err)
}

// reasonToPlanAll is empty if the roots that are not pending, and have not changed since the recorded commit, are known to be applied.
func (j Job) reasonToPlanAll(ctx context.Context, last record.LastApply, s Selection) string {
	switch {
	case last.Commit == "" && len(last.Roots) == 0:
		return "no apply is recorded"
	case last.Commit == "":
		return "the tag `applied` records an incomplete apply. It has no state addresses, so check each root that starts from an empty state"
	}
	if _, err := j.git().Run(ctx, "merge-base", "--is-ancestor", last.Commit, "HEAD"); err != nil {
		return fmt.Sprintf("this checkout's history lacks the commit of the last apply, %s. **These plans may undo later changes**", last.Commit)
	}
	switch {
	case !last.IsBase(): // a comparison would miss a change that was applied and then reverted
		return "the last apply is not known to be complete"
	case last.Scope != s.scope():
		return "the last apply had other patterns, tags or settings"
	}
	return ""
}
