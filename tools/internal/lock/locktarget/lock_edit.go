package locktarget

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/lock/buildfiles"
	"rules_tf_mirror/tools/internal/lock/pinedit"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/verifier"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// --edit wraps an ordinary run. It finds the refs and constraints to edit, verifies the packages that they would select, and writes the
// edits. The run then treats them like the user's own edits, but locks nothing until the editor has reviewed the result. If the review
// rejects some edits, they are undone, and the run starts again.

// addTagUpgrade handles --upgrade=NAME[:TAG] if NAME is a Git repository that is called at a release tag, by storing the tag in o.tags.
// isTag is false for any other text. The source must stay out of pin.Upgrade, where it would accept a tag that has moved.
func (o *LockOptions) addTagUpgrade(text string) (isTag bool, err error) {
	name, tag := text, ""
	if i := strings.LastIndex(text, ":"); i >= 0 {
		if _, version := module.TagVersion(text[i+1:]); version != "" && !strings.Contains(text[i:], "?") {
			name, tag = text[:i], text[i+1:]
		}
	}
	request := o.Verify.Request
	typed, _ := module.ParseSource(name, request.Tool) // zero for a short name
	var meant, flags []string
	hasTag := false
	for _, m := range request.Modules {
		s, err := module.ParseSource(module.WithoutCommit(m.Source), request.Tool)
		switch {
		case err != nil:
			continue
		case s.HasName(name) && !isToolOrProvider(name, request), typed.Package == s.Repository():
			meant = xslices.AppendNew(meant, s.Repository())
		case typed.Package == s.Package:
			meant = xslices.AppendNew(meant, s.Package)
		default:
			continue
		}
		if s.IsReleaseTag() {
			hasTag, flags = true, append(flags, shell.Word("--upgrade="+module.Shown(s.Repository())+text[len(name):]))
		} else if !s.IsGit() || s.MayBeBranch() {
			flags = append(flags, shell.Word("--upgrade="+pin.Short(s.Package, request.Tool)+text[len(name):]))
		}
	}
	if !hasTag {
		return false, nil
	}
	if len(meant) > 1 {
		return true, errors.New("several modules have that name. Pass one or more of these:\n    " + strings.Join(distinct(flags), "\n    "))
	}
	if other, isNamed := o.tags[meant[0]]; isNamed && other != tag {
		return true, errNamedTwice
	}
	if o.tags == nil {
		o.tags = map[string]string{}
	}
	o.tags[meant[0]] = tag
	return true, nil
}

var errNamedTwice = errors.New("another --upgrade names the same source")

// quietly returns the options with notices turned off, so that reading the checkout again does not repeat them.
func (o LockOptions) quietly() LockOptions {
	o.Verify.Notice = func(string) {}
	return o
}

// findEdits reads the checkout with its locked versions, and returns an editor with the edits of refs and constraints that the requested
// upgrade needs. It writes nothing.
func (o LockOptions) findEdits(ctx context.Context) (*pinedit.Editor, gathered, error) {
	g, err := gatherForLock(ctx, o.quietly(), false)
	if err != nil {
		return nil, g, err
	}
	g.input.Upgrade.All, g.input.Upgrade.Sources = false, nil
	plan, err := settlePlan(ctx, &g, newCatalog(g), keepTemplates)
	if err != nil {
		return nil, g, err
	}
	o.Verify.Step("finding edits")
	return pinedit.Find(ctx, pinedit.Request{
		Plan: plan, Units: g.rules.units.Evaluator, Source: o.Verify.Source, All: o.Upgrade.All, Sources: o.Upgrade.Sources, Tags: o.tags,
		Deployed: g.rules.units.Deployed, IsAdvice: !o.Edit,
	}), g, context.Cause(ctx)
}

// verifyWanted verifies the packages that the editor's edits would select, and has the editor refuse each edit whose package fails, before
// any file is changed.
func verifyWanted(ctx context.Context, g gathered, editor *pinedit.Editor) error {
	request := *g.Verify.Request
	request.Tools = nil
	if request.Providers, request.Modules = editor.Wanted(); len(request.Providers)+len(request.Modules) == 0 {
		return nil
	}
	job := verifier.Job{Options: g.Verify, Record: g.record.inUse, IsPartial: true, Texts: g.texts}
	job.Request, job.DependencyLocks = &request, nil
	var v verifier.Verifier
	defer v.Close()
	report, err := v.Verify(ctx, job)
	if err == nil {
		editor.RefuseFailed(report.Failures)
	}
	return err
}

// lockWithEdits runs the lock target for --edit: it rewrites the refs and constraints that prevent the upgrade, locks, and adds the edits
// to the report. If nothing could be locked, it undoes the edits. A dry run only reports them.
func (o LockOptions) lockWithEdits(ctx context.Context) (*LockReport, error) {
	if o.isHandWritten() {
		return nil, errors.New("--edit requires mirror_json in tf.download, because it does not edit the requirements in MODULE.bazel")
	}
	editor, g, err := o.findEdits(ctx)
	if err != nil {
		return nil, err
	}
	branches, err := editor.Branches()
	if err != nil {
		return nil, err
	}
	o.Upgrade.Sources = maps.Clone(o.Upgrade.Sources)
	for _, branch := range branches {
		o.Upgrade.Sources[branch] = cmp.Or(o.Upgrade.Sources[branch], "")
	}
	if err := verifyWanted(ctx, g, editor); err != nil {
		return nil, err
	}
	o.review = func(catalog *pin.Catalog, result *lockResult) error {
		if !o.DryRun && editor.Review(trialOf(catalog, result.final, result.verified)) {
			return errEditsChanged
		}
		editor.ForgetReplaced(result.left)
		refusals := editor.Refusals()
		result.left = slices.DeleteFunc(result.left, func(h pin.Hold) bool { // the editor reports these itself
			isSame := func(r pinedit.Refusal) bool { return r.Source == h.Source && r.Dir == h.Dir }
			return o.DryRun && editor.Cures(h.Source, h.Dir) || slices.ContainsFunc(refusals, isSame)
		})
		return nil
	}
	var report *LockReport
	if o.DryRun {
		report, err = o.forEdits(editor).lockReserved(ctx)
	} else if report, err = o.tryEdits(ctx, editor); report == nil { // nothing is locked
		err = withRefusals(err, editor.Refusals())
		return nil, errors.Join(err, editor.Undo())
	}
	if report == nil {
		return nil, withRefusals(err, editor.Refusals())
	}
	report.addEdits(g, editor)
	if err != nil && !o.DryRun && len(report.PinEdits) > 0 { // a part of the lock may be written, so the edits stay
		err = fmt.Errorf("%w\nThese edits are written. To finish locking them, run this command again:\n%s", err,
			strings.Join(editor.Diff(), "\n"))
	}
	return report, err
}

// forEdits returns the options for the run that follows the edits. It drops --upgrade=SOURCE:VERSION if a constraint still excludes that
// version, because the run would refuse the flag. That happens if the version has failed, which the report says, or if a dry run has not
// written the edit.
func (o LockOptions) forEdits(editor *pinedit.Editor) LockOptions {
	o.Upgrade.Sources = maps.Clone(o.Upgrade.Sources)
	maps.DeleteFunc(o.Upgrade.Sources, func(source, version string) bool {
		refusals := xslices.Filter(editor.Refusals(), func(r pinedit.Refusal) bool { return r.Source == source })
		hasFailed := slices.ContainsFunc(refusals, func(r pinedit.Refusal) bool { return r.Err != nil })
		isEdited := slices.ContainsFunc(editor.Edits(), func(edit pinedit.Edit) bool { return edit.Source == source })
		return version != "" && (hasFailed || o.DryRun && isEdited && len(refusals) == 0)
	})
	return o
}

var errEditsChanged = errors.New("the review has changed the edits")

// tryEdits writes the editor's edits and locks, and repeats that for as long as the review changes the set of edits. The report is nil if
// nothing is locked.
func (o LockOptions) tryEdits(ctx context.Context, editor *pinedit.Editor) (*LockReport, error) {
	for ; ctx.Err() == nil; o = o.quietly() {
		if err := editor.Write(o.AfterWrite); err != nil {
			return nil, err
		}
		if !editor.IsSettled() {
			editor.Review(o.trial(ctx))
			continue
		}
		report, err := o.forEdits(editor).lockReserved(ctx)
		switch {
		case errors.Is(err, errEditsChanged):
		case report != nil, len(editor.Edits()) == 0:
			return report, err
		case !editor.Review(o.trial(ctx)): // the run has failed before its review, and no edit is to blame
			return nil, err
		}
	}
	return nil, context.Cause(ctx)
}

// trial chooses and verifies versions for the edited files, and returns the outcome for the editor to review. Unlike a real run, it does
// not write them, and does not stop for an invalid directory or an unfulfilled request.
func (o LockOptions) trial(ctx context.Context) pinedit.Trial {
	g, err := gatherForLock(ctx, o.quietly(), true)
	if err != nil {
		return pinedit.Trial{Err: err}
	}
	catalog := o.newCatalog(g)
	c, err := choose(ctx, &g, catalog, lockCommand)
	if err != nil {
		return pinedit.Trial{Err: err}
	}
	if g.locks.checkLinks(g.checkout, c.staleLocks) != nil { // settle would fail, and not tell for which directory
		return trialOf(catalog, c, &verifier.Report{})
	}
	var v verifier.Verifier
	defer v.Close()
	verified, final, err := settle(ctx, &g, &v, catalog, c)
	if err != nil {
		return pinedit.Trial{Err: err}
	}
	return trialOf(catalog, final, verified)
}

// trialOf returns a verified choice as a pinedit.Trial: its plan, and a function that lists the objections to each consumer's new versions.
func trialOf(catalog *pin.Catalog, final choice, verified *verifier.Report) pinedit.Trial {
	objections := func(c *pin.Consumer) []pin.Objection { return catalog.Objections(final.plan, verified.Facts, c) }
	return pinedit.Trial{Plan: final.plan, Objections: objections}
}

// withRefusals returns err with a line for each place that --edit has refused to edit, and why. It omits the refusals that come from a
// failure, and releases that an upgrade leaves out on purpose.
func withRefusals(err error, refusals []pinedit.Refusal) error {
	var lines []string
	for _, r := range refusals {
		if r.Err == nil && !r.IsBeyond {
			lines = append(lines, r.Place+" is not edited: "+firstLine(r.Reason))
		}
	}
	if len(lines) == 0 {
		return err
	}
	lines = printable.Abridge(distinct(lines), func(line string) (kind, _ string) { return "", line })
	return fmt.Errorf("%w\n%s", err, strings.Join(lines, "\n"))
}

// addEdits adds to the report the edits of --edit, their files, and the edits that were refused. A dry run also gets their diff.
func (r *LockReport) addEdits(g gathered, editor *pinedit.Editor) {
	r.PinEdits = editor.Edits()
	if g.DryRun {
		r.PinDiff = editor.Diff()
	}
	r.Written = slices.Concat(distinct(xslices.Map(r.PinEdits, func(edit pinedit.Edit) string { return g.abs(edit.File) })), r.Written)
	r.Notes = slices.DeleteFunc(r.Notes, func(note string) bool { return note == idleUpgradeNote })
	for _, refusal := range editor.Refusals() {
		r.addRefusal(refusal)
	}
}

// addRefusal lists a refused edit in HeldBack. It also adds a failed row if the edit has failed, a problem if --upgrade names what is
// refused, or else a warning, unless the release is left out on purpose.
func (r *LockReport) addRefusal(refusal pinedit.Refusal) {
	held := HeldBack{
		Source: module.Shown(refusal.Source), Version: refusal.Version, Dirs: []string{refusal.Dir}, Places: []string{refusal.Place},
		Reason: "not edited: " + refusal.Reason,
	}
	if refusal.Err != nil {
		row := verifier.FailedRow(held.Source, refusal.Err)
		row.Version, held.Failure, held.Reason = held.Version, row.Error, firstLine(row.Error.Message)
		if !slices.ContainsFunc(r.Rows, func(other verifier.Row) bool { return other.Error != nil && other.Error.Message == row.Error.Message }) {
			r.Rows = append(r.Rows, row)
		}
	} else if refusal.IsProblem {
		r.Problems = xslices.AppendNew(r.Problems, refusal.Place+" is not edited: "+refusal.Reason)
	} else if !refusal.IsBeyond {
		r.Warnings = xslices.AppendNew(r.Warnings, "some refs or constraints are not edited; the report says where and why")
	}
	r.hold(held)
}

// AdviseEdit checks whether --edit would have helped a run of Lock that has returned report and err. If the flag would cure err, it returns
// a hub.Correction that proposes it; otherwise it returns err. It sets report.IsEditable if the flag could apply an upgrade that was held
// back.
func AdviseEdit(ctx context.Context, optional buildfiles.Targets, o LockOptions, report *LockReport, err error) error {
	o.optional = optional
	hasPlaces := report != nil && slices.ContainsFunc(report.HeldBack, func(h HeldBack) bool { return len(h.Places) > 0 })
	if !hasPlaces && !errors.Is(err, pin.ErrImpossibleUpgrade) || o.isHandWritten() || o.Edit {
		return err
	}
	editor, _, errFinding := o.findEdits(ctx)
	switch {
	case errFinding != nil || len(editor.Edits()) == 0:
	case report != nil:
		report.IsEditable = true
	case len(editor.Refusals()) == 0:
		return &hub.Correction{Reason: err.Error() + "\n--edit can replace those exact versions", New: []string{"--edit"}}
	}
	return err
}
