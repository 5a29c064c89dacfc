package locktarget

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"sync"

	"rules_tf_mirror/tools/internal/lock/buildfiles"
	"rules_tf_mirror/tools/internal/lock/pinedit"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/verifier"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/once"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// --edit precedes an ordinary run. Package pinedit finds the refs and constraints to edit, and has them tried in memory. The run then reads
// the edited texts as if they were the user's own, and writes them just before the lock. The trials and the run share their downloads.

// addTagUpgrade handles --upgrade=NAME[:TAG] if NAME is a Git repository that is called at a tag or a commit, by storing the tag in
// o.editNames. isTag is false for any other text. The source must stay out of pin.Upgrade, where it would accept a tag that has moved.
func (o *LockOptions) addTagUpgrade(text string) (isTag bool, err error) {
	if name, tag, _ := strings.CutLast(text, ":"); !strings.Contains(tag, "?") {
		if _, isVersion := module.ParseTag(tag); isVersion {
			if isTag, err := o.addRepository(name, tag); isTag {
				return true, err
			}
		}
	}
	return o.addRepository(text, "")
}

// addRepository is addTagUpgrade for a name and a tag, which may be empty.
func (o *LockOptions) addRepository(name, tag string) (isTag bool, err error) {
	request, suffix := o.Verify.Request, strings.TrimSuffix(":"+tag, ":")
	typed, _ := module.ParseSource(name, request.Tool) // zero for a short name
	if short, subdir, hasSubdir := strings.Cut(name, "//"); hasSubdir && typed.Package == "" {
		name, typed.Subdir = short, path.Clean(subdir)
	}
	var meant, flags []string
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
		if s.LooksLikeBranch() && module.IsCommit(tag) { // a commit of digits alone
			return false, nil
		}
		if _, isVersion := module.ParseTag(s.Ref()); isVersion || module.IsCommit(s.Ref()) {
			isTag, flags = true, append(flags, shell.Word("--upgrade="+module.Shown(s.Repository())+suffix))
		} else if !s.IsGit() || s.MayBeBranch() {
			flags = append(flags, shell.Word("--upgrade="+pin.Short(s.Package, request.Tool)+suffix))
		}
	}
	switch {
	case !isTag:
		return false, nil
	case len(meant) > 1:
		return true, errors.New("several modules have that name. Pass one or more of these:\n    " + strings.Join(distinct(flags), "\n    "))
	}
	return true, o.addEditName(pinedit.Name{Source: meant[0], Subdir: typed.Subdir}, tag)
}

// addEditName notes the version or tag that --upgrade gives for a name. It may be empty.
func (o *LockOptions) addEditName(name pinedit.Name, version string) error {
	if other, isNamed := o.editNames[name]; isNamed && other != version {
		return errNamedTwice
	}
	if o.editNames == nil {
		o.editNames = map[pinedit.Name]string{}
	}
	o.editNames[name] = version
	return nil
}

var errNamedTwice = errors.New("another --upgrade names the same source")

// withEachOnce returns a function that passes each text on to notice only once, since --edit reads the checkout several times.
func withEachOnce(notice func(string)) func(string) {
	pass := once.Memoize(func(text string) func() { return sync.OnceFunc(func() { notice(text) }) })
	return func(text string) { pass(text)() }
}

// with returns the options for a run that locks a proposal.
func (o LockOptions) with(p pinedit.Proposal) LockOptions {
	o.staged, o.Upgrade.Sources = p.Staged, p.Sources
	return o
}

// editRequest returns the upgrade as a request for edits, without a way to try them. Its plan has the checkout's locked versions.
func (o LockOptions) editRequest(ctx context.Context, g gathered) (pinedit.Request, error) {
	g.input.Upgrade.All, g.input.Upgrade.Sources = false, nil
	plan, err := settlePlan(ctx, &g, newCatalog(g), keepTemplates)
	o.Verify.Step("finding edits")
	return pinedit.Request{
		Plan: plan, Units: g.rules.units.Evaluator, Source: o.Verify.Source, Deployed: g.rules.units.Deployed,
		All: o.Upgrade.All, Sources: o.Upgrade.Sources, Named: o.editNames,
	}, err
}

// lockWithEdits runs the lock target for --edit: it decides the edits, and then locks the edited configuration.
func (o LockOptions) lockWithEdits(ctx context.Context, v *verifier.Verifier) (*LockReport, error) {
	if o.isHandWritten() {
		return nil, errors.New("--edit requires mirror_json in tf.download, because it does not edit the requirements in MODULE.bazel")
	}
	scratch, err := fsutil.ScratchDir("tfmirror-edit-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(scratch)
	o.texts, o.downloads = &module.Texts{}, &module.Downloads{Dir: scratch, RetriesFailures: true}
	o.Verify.Notice = withEachOnce(o.Verify.Notice)
	g, err := gatherForLock(ctx, o, true) // which resolves merge conflicts, as in any run, so that the trials find none
	if err != nil {
		return nil, err
	}
	o.resolved = g.rules.resolved
	request, err := o.editRequest(ctx, g)
	if err != nil {
		return nil, err
	}
	request.Try = func(p pinedit.Proposal) pinedit.Trial { return o.with(p).trial(ctx, v) }
	if o.edits, err = pinedit.Decide(ctx, request); err != nil {
		return nil, err
	}
	report, err := o.with(o.edits.Proposal).lockReserved(ctx, v)
	if report == nil {
		return nil, withRefusals(err, o.edits.Refusals)
	}
	return report, err
}

// trial chooses and verifies versions. Unlike a real run, it does not write them, and does not stop for an invalid directory or an
// unfulfilled request.
func (o LockOptions) trial(ctx context.Context, v *verifier.Verifier) pinedit.Trial {
	defer v.Restart()
	g, err := gatherForLock(ctx, o, true)
	if err != nil {
		return pinedit.Trial{Err: err}
	}
	catalog := o.newCatalog(g)
	c, err := choose(ctx, &g, catalog, lockCommand)
	if err != nil {
		return pinedit.Trial{Err: err}
	}
	verified := &verifier.Report{}
	if g.locks.checkLinks(g.checkout, c.staleLocks) == nil { // otherwise settle would fail, and not tell for which directory
		if verified, c, err = settle(ctx, &g, v, catalog, c); err != nil {
			return pinedit.Trial{Err: err}
		}
	}
	return pinedit.Trial{
		Plan: c.plan, Failures: slices.Concat(slices.Collect(maps.Values(catalog.Failures))...),
		Objections: func(consumer *pin.Consumer) []pin.Objection {
			return catalog.Objections(c.plan, verified.Facts, consumer)
		},
	}
}

// writeEditsBefore writes the edits of --edit, if there are any, and then calls writeLock. An error lists the edits that are written.
func (o LockOptions) writeEditsBefore(writeLock func() error) error {
	if o.edits == nil {
		return writeLock()
	}
	written, err := o.edits.Write(o.AfterWrite)
	if err == nil {
		err = writeLock()
	}
	if err != nil && len(written) > 0 {
		return fmt.Errorf("%w\nThese edits are written. To finish locking them, run this command again:\n%s", err,
			strings.Join(diffOf(written), "\n"))
	}
	return err
}

func diffOf(files []pinedit.File) []string {
	return slices.Concat(xslices.Map(files, func(f pinedit.File) []string { return f.Diff })...)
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

// refusedEdits takes the holds that a promotion has left. It returns the refusals of --edit that still hold, and the holds that they do not
// explain better.
func (o LockOptions) refusedEdits(left []pin.Hold) (refusals []pinedit.Refusal, others []pin.Hold) {
	if o.edits == nil {
		return nil, left
	}
	isSame := func(r pinedit.Refusal, h pin.Hold) bool { return r.Source == h.Source && r.Dir == h.Dir }
	refusals = xslices.Filter(o.edits.Refusals, func(r pinedit.Refusal) bool {
		return !r.IsProvisional || slices.ContainsFunc(left, func(h pin.Hold) bool { return isSame(r, h) })
	})
	return refusals, xslices.Filter(left, func(h pin.Hold) bool {
		return !slices.ContainsFunc(refusals, func(r pinedit.Refusal) bool { return isSame(r, h) })
	})
}

// addEdits adds to the report the edits of --edit, their files, and the edits that were refused. A dry run also gets their diff.
func (r *LockReport) addEdits(o LockOptions, refusals []pinedit.Refusal) {
	if o.edits == nil {
		return
	}
	r.PinEdits = o.edits.Edits
	if o.DryRun {
		r.PinDiff = diffOf(o.edits.Files)
	}
	r.Written = slices.Concat(xslices.Map(o.edits.Files, func(f pinedit.File) string { return f.Path }), r.Written)
	r.Notes = slices.DeleteFunc(r.Notes, func(note string) bool { return note == idleUpgradeNote })
	for _, refusal := range refusals {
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
	o.Verify.Notice = func(string) {} // the run has printed them
	g, errReading := gatherForLock(ctx, o, false)
	if errReading != nil {
		return err
	}
	request, errReading := o.editRequest(ctx, g)
	if errReading != nil {
		return err
	}
	request.IsAdvice = true
	switch possible, errFinding := pinedit.Decide(ctx, request); {
	case errFinding != nil || len(possible.Edits) == 0:
	case report != nil:
		report.IsEditable = true
	case len(possible.Refusals) == 0:
		return &hub.Correction{Reason: err.Error() + "\n--edit can change those constraints", New: []string{"--edit"}}
	}
	return err
}
