package locktarget

import (
	"context"
	"io"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/lock/pinedit"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolution"
	"rules_tf_mirror/tools/internal/mirror/source"
	"rules_tf_mirror/tools/internal/mirror/verifier"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// LockReport is the result of the lock target.
type LockReport struct {
	verifier.Report
	Pending  []resolution.Change   // what the run changes; in a check, what a writing run would change
	Diff     []resolution.Change   // since the base revision, since HEAD if files are Deleted, or else the same as Pending
	Kept     []pin.StateProvider   // the providers that are kept only for the states of directories and units
	Waiting  []source.Wait         // the releases that minimum_release_age has held back
	HeldBack []HeldBack            // what an upgrade has not applied for another reason
	Sides    []resolution.Disputed // what the sides of a merge in progress have locked differently; nil in a check
	Written  []string              // the paths of the files that the run changes, or would change without DryRun
	Removed  []string              // those of Written that it deletes

	PinEdits   []pinedit.Edit // of --edit
	PinDiff    []string       // their lines, in a dry run
	IsEditable bool           // --edit would apply some of HeldBack

	IsFirst     bool     // nothing was locked before
	Deleted     []string // MODULE.bazel.lock or mirror_json, if the user has deleted it since HEAD
	IsForgotten bool     // a check has found that the configuration has changed since the last lock
	Edited      []string // the requirements that a check has found to be new
	Uncommitted []string // the entries that HEAD declares without locking them; in a check, they are the only Differences

	DiffersFromHead bool // a hand-written list has other facts than in the last commit, even if no version changes
	IsMerging       bool // a merge, rebase, cherry-pick or revert is in progress; false in a check
	HasTargets      bool // BUILD files list versions, so sync may have to follow a lock
	LacksReleases   bool // directories may have changed their Terraform since the base, and Diff does not say which
	HasBrokenDir    bool // a directory cannot be locked, so the run would also fail with --base or --root

	EditedDefault *resolution.Change // of version in tf.download, for the text; nil if it is unchanged or unknown

	Counterparts []pin.Pairing
	Alternatives []Alternative
	Notes        []string // for people, after the result
	Cures        []string // for people, after the problems
	Exclusions   []string // the directives that leave out the new directories which cannot be locked

	base   pin.Files       // zero without a base revision
	shared map[string]bool // see pin.Plan.SharedModules

	isUnused func(verifier.Row) bool // the row's package stays only for a rollback or an open pull request
}

// IsOfSharedModule reports whether a change is in a shared module's own directory. It then says nothing about the module's callers.
func (r *LockReport) IsOfSharedModule(c resolution.Change) bool {
	return r.shared[pin.LockDirOf(c.Root)]
}

// compareForLock builds the lock target's report: it compares the result with the stored files, and adds the problems, warnings and advice.
func (o LockOptions) compareForLock(ctx context.Context, g gathered, catalog *pin.Catalog, result lockResult) (*LockReport, error) {
	c := result.final
	r, err := o.newLockReport(ctx, g, c, result.verified, result.lists)
	if err != nil {
		return nil, err
	}
	r.classifyDowngrades(ctx, o, catalog, c.plan)

	invalid := distinct(matchedErrors(c.plan), c.plan.Checks.Contradictions())
	stillLocked, unused := reviewExcluded(ctx, g, c, catalog)
	r.Problems = slices.Concat(r.Problems, o.unknownModules(r.Rows), invalid, stillLocked)
	r.Cures = cappingAdvice(c.plan)
	refusals, left := o.refusedEdits(result.left)
	r.addHeldBack(c.plan, append(catalog.Holds(c.plan), left...))
	if broken := brokenConsumers(g, catalog, result.asked, c, r.Rows); len(broken) > 0 {
		r.HasBrokenDir = true
		r.Exclusions = exclusions(g, notLockedInHead(ctx, g, broken), buildtree.Exclude)
	}

	r.Warnings = slices.Concat(g.warnings, result.warnings, unused, r.Warnings, o.Verify.Source.Warnings(),
		lostPlatformWarnings(g, r.Diff, r.Facts), oldTerraformWarnings(g, c.plan, r.Facts), unmatchedSigners(g, result.asked))
	overruled, _ := c.plan.OverruledBlocks() // checkWritable has stopped a run that writes
	r.Notes = slices.Concat(r.Notes, overruled, notes(ctx, g, c, r), leftBranchNotes(catalog.LeftBranches(ctx, c.plan)))
	r.addEdits(o, refusals)
	return r, nil
}

// classifyDowngrades asks servers what the stored files do not say about the changes in r.Diff, and marks them. With a base, it asks
// whether a branch's new commit precedes its old one. With --forbid-downgrade, it asks whether a withdrawn release has forced a downgrade.
func (r *LockReport) classifyDowngrades(ctx context.Context, o LockOptions, catalog *pin.Catalog, plan *pin.Plan) {
	if o.Verify.Base != "" && len(r.Failures) == 0 {
		if branch, err := catalog.MarkRewound(ctx, plan, r.Diff); err != nil && o.ForbidDowngrade {
			r.Rows = append(r.Rows, verifier.FailedRow(module.Shown(branch), err))
		}
	}
	if o.ForbidDowngrade {
		catalog.ExplainDowngrades(ctx, r.Diff)
	}
}

// newLockReport returns a report with the verifier's results, the changes of versions, and the warnings about the final choice. It lists
// the files to write in a writing run, and the differences from the stored files in a check. compareForLock completes it.
func (o LockOptions) newLockReport(
	ctx context.Context, g gathered, c choice, verified *verifier.Report, lists []buildtree.Change,
) (r *LockReport, err error) {
	r = &LockReport{Report: *verified, Kept: c.prunable(), Waiting: g.Verify.Source.Waiting(), HasTargets: g.rules.workspace != nil}
	r.shared = c.plan.SharedModules()
	r.isUnused = func(row verifier.Row) bool {
		return row.Error == nil && c.plan.IsUnused(c.Mirror, row.Source, row.Version)
	}
	r.Deleted = deletedFiles(ctx, g, c)
	if err := r.addChanges(ctx, o, g, c); err != nil {
		return nil, err
	}
	r.EditedDefault = editedDefault(ctx, g, r)
	outdated := outdatedFiles(g, c, lists)
	if g.writes {
		for _, edit := range r.Edits {
			r.Written = append(r.Written, edit.Path)
		}
		if c.diff == "" && !maps.Equal(g.record.file.Record, recordAfter(g, c, r.Facts)) {
			r.Written = append(r.Written, g.record.path)
		}
		for _, d := range outdated {
			r.Written = append(r.Written, d.File)
		}
		for _, edit := range c.edits {
			if edit.new == nil {
				r.Removed = append(r.Removed, g.abs(edit.name))
			}
		}
		hasChanged := len(r.Written) > 0 || g.Verify.IsJustRecorded
		r.IsFirst = hasChanged && len(r.Deleted) == 0 && isFirstLock(g)
		r.Counterparts = c.plan.Counterparts()
		if len(r.Deleted) == 0 { // otherwise every directory and entry may look new
			r.Alternatives = alternatives(g, c.plan, r.Pending)
			r.Uncommitted = unlockedInCommit(ctx, g, r.Facts)
		}
	} else {
		r.Differences = slices.Concat(outdated, recordDifferences(g, c, r.Facts), r.Differences)
		if len(r.Differences) == 0 {
			r.Uncommitted = unlockedInCommit(ctx, g, r.Facts)
		}
		for _, entry := range r.Uncommitted {
			r.Differences = append(r.Differences, verifier.Difference{File: g.Verify.Lockfile, Name: entry, Lines: []string{"is not committed"}})
		}
		r.Edited = c.plan.Report.EditedRequirements(c.outdated)
		hasRoot := func(change resolution.Change) bool { return change.Root != "" }
		r.IsForgotten = len(outdated) > 0 || len(r.Uncommitted) > 0 || slices.ContainsFunc(r.Pending, hasRoot)
	}
	stops, ofToolChoices := checkToolChoices(g, c.plan, r.Facts)
	r.Problems = slices.Concat(r.Problems, stops, replacedOwnBuilds(g, c.plan, r.Facts))
	r.Warnings = slices.Concat(checkRequiredVersions(g, c.plan, r.Facts), unreachedUnits(ctx, g), ofToolChoices,
		ignoredLocks(ctx, g), movedLocks(g, c.plan, r.Written), overruledLocks(c.plan), c.plan.StillWithdrawn(), c.plan.NotRecalled(),
		unwrittenMirror(ctx, g), onlyH1Warnings(g.checkout, c.plan, r.OnlyH1, r.Pending), r.Warnings,
		deletionWarnings(ctx, g, r.Deleted), overruledWarnings(ctx, g, c, r.Facts), lostUpgradeWarnings(g, c), conflictWarnings(g, c),
		c.plan.Report.ResetLists())
	return r, nil
}

// isFirstGenerated reports whether no directory was locked before this run: mirror_json has no generated lines, and there is no record.
func isFirstGenerated(g gathered) bool {
	return !g.mirror.file.IsGenerated() && len(g.input.Now.Book) == 0
}

// isFirstLock reports whether nothing was locked before this run: no directory or, without mirror_json, no provider. If the extension has
// just recorded the hand-written requirements, it looks at the last commit instead of the working tree.
func isFirstLock(g gathered) bool {
	if !g.isHandWritten() {
		return isFirstGenerated(g)
	}
	before := g.facts
	if g.Verify.IsJustRecorded {
		before, _ = g.headFacts() // there may be no commit
	}
	isVerified := func(key string) bool { return fact.ParseKey(key).Topic == fact.VerifiedTopic }
	return g.hasFacts && !xslices.Any(maps.Keys(before), isVerified)
}

// LockJSON is the output of `lock --json`.
type LockJSON struct {
	Schema      int                   `json:"schema"`
	Providers   []verifier.Row        `json:"providers"`
	Differences []verifier.Difference `json:"differences"`
	Changes     []pin.Change          `json:"changes,omitempty"`
	Diff        []resolution.Change   `json:"diff"`
	Kept        []pin.StateProvider   `json:"kept,omitempty"`
	Waiting     []source.Wait         `json:"waiting,omitempty"`
	HeldBack    []HeldBack            `json:"held_back,omitempty"`
	Edits       []pinedit.Edit        `json:"edits,omitempty"`
	Warnings    []string              `json:"warnings"`

	Counterparts []pin.Pairing     `json:"counterparts,omitempty"`
	Alternatives []alternativeJSON `json:"alternatives,omitempty"`
	Notes        []string          `json:"notes,omitempty"`

	Merge []resolution.Disputed `json:"merge,omitempty"`
}

// WriteJSON writes the report as one JSON object.
func (r *LockReport) WriteJSON(w io.Writer) error {
	out := LockJSON{
		Schema: fact.Schema, Providers: slices.DeleteFunc(append([]verifier.Row{}, r.Rows...), r.isUnused), Differences: []verifier.Difference{},
		Changes: pin.VersionChanges(r.Diff), Diff: append([]resolution.Change{}, r.Diff...), Kept: r.Kept, Waiting: r.Waiting,
		HeldBack: r.HeldBack, Edits: r.PinEdits, Warnings: fact.Warnings(slices.Concat(r.Warnings, r.Problems)),
		Counterparts: r.Counterparts, Alternatives: alternativesJSON(r.Alternatives), Notes: r.Notes, Merge: r.Sides,
	}
	for _, d := range r.Differences {
		shown := verifier.Difference{File: printable.Line(d.File), Name: printable.Line(d.Name)}
		shown.Lines = xslices.Map(d.Lines, printable.Line)
		out.Differences = append(out.Differences, shown)
	}
	return fact.Write(w, out)
}
