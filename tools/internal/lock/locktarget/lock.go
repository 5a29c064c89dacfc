package locktarget

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/lock/buildfiles"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/lock/pinedit"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/outdated"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/verifier"
)

// LockOptions say what the lock target does.
type LockOptions struct {
	Options
	MirrorJSON      string   // path of the file to gather into; empty if the entries are hand-written
	Requirements    []string // paths of the root modules to gather, or patterns
	Typed           []string // the user's flags, each as one word
	Upgrade         pin.Upgrade
	ForbidDowngrade bool // the check then also asks whether a withdrawn release has forced a downgrade
	Edit            bool // rewrite the refs and constraints that prevent the Upgrade; see lock_edit.go

	editNames map[pinedit.Name]string // the version or tag that --upgrade gives for each name; see pinedit.Request
	edits     *pinedit.Result         // that the run locks, and writes; nil without Edit
	downloads *module.Downloads       // shared by the trials of those edits and the run; nil without Edit
	resolved  []string                // the BUILD files whose merge conflicts were resolved before those trials

	named  []pin.Requirement // the providers and modules that --upgrade names for the whole workspace
	dir    string            // the working directory, relative to the workspace
	isView bool              // set by ReadView

	listsReleases bool // a view also lists each directory's Terraform release, for which it reads every version file
}

// isHandWritten is checkout.isHandWritten before the checkout is read.
func (o LockOptions) isHandWritten() bool { return o.MirrorJSON == "" }

// Lock runs the lock target. It chooses and verifies the versions of all directories, writes the files that record them, and returns a
// report. A check or a dry run only compares those files. In BUILD files, it edits only the lists that have versions already.
func Lock(ctx context.Context, optional buildfiles.Targets, o LockOptions) (*LockReport, error) {
	o.optional = optional
	release, err := o.reserve(ctx, o.MirrorJSON, o.Verify.Mode == verifier.Write)
	if err != nil {
		return nil, err
	}
	defer release()
	var v verifier.Verifier
	defer v.Close()
	if o.Edit {
		return o.lockWithEdits(ctx, &v)
	}
	return o.lockReserved(ctx, &v)
}

// lockReserved performs one run of the lock target: it gathers, chooses, verifies, compares and, except in a check or a dry run, writes.
// The caller must have called reserve.
func (o LockOptions) lockReserved(ctx context.Context, v *verifier.Verifier) (*LockReport, error) {
	writes := o.Verify.Mode == verifier.Write
	g, err := gatherForLock(ctx, o, writes)
	if err != nil {
		return nil, err
	}
	if err := checkReadsSomething(ctx, g); err != nil {
		return nil, err
	}
	catalog := o.newCatalog(g)

	// 1. Choose.
	asked, err := o.chooseAsAsked(ctx, &g, catalog)
	if err != nil {
		return nil, err
	}

	// 2. Verify, and choose again without what has failed.
	result, err := verifyForLock(ctx, &g, v, catalog, asked)
	if err != nil {
		return nil, err
	}

	if err := checkWritable(ctx, g, catalog, result.final); err != nil {
		return nil, err
	}

	// 3. Compare. A check and a dry run end here.
	report, err := o.compareForLock(ctx, g, catalog, result)
	if err != nil {
		return nil, err
	}
	if !writes || o.DryRun {
		if err := report.compareWithBase(ctx, o, g, result.final); err != nil {
			report.Notes = append(report.Notes, report.describeSkipped(err))
		}
		report.Warnings = append(report.Warnings, droppedProviderWarnings(g, result.final, report.base.Book)...)
		return report, context.Cause(ctx)
	}

	// 4. Write.
	return report, o.writeEditsBefore(func() error {
		warnings, err := write(ctx, g, result.final, result.verified, result.lists)
		report.Warnings = append(report.Warnings, warnings...)
		return err
	})
}

// newCatalog returns the catalog through which the lock target asks registries and Git servers.
func (o LockOptions) newCatalog(g gathered) *pin.Catalog {
	catalog := newCatalog(g)
	catalog.OnlyDeclared = g.input.HandWritten
	catalog.Source, catalog.Downloads = o.Verify.Source, o.downloads
	return catalog
}

// proposal is a choice that has yet to be verified.
type proposal struct {
	choice
	warnings []string
}

// chooseAsAsked makes the first choice of a run, with all requested upgrades and before any verification. It fails if --upgrade, --prune or
// exclude_versions cannot be obeyed.
func (o LockOptions) chooseAsAsked(ctx context.Context, g *gathered, catalog *pin.Catalog) (proposal, error) {
	c, warnings, err := chooseForLock(ctx, g, catalog)
	if err != nil {
		return proposal{}, err
	}
	if o.Prune {
		if err := c.plan.CheckPrune(); err != nil {
			return proposal{}, err
		}
	}
	return proposal{c, warnings}, cmp.Or(o.checkNamedProviders(c), c.plan.Checks.CheckExcluded())
}

// lockResult is the outcome of choosing and verifying. The later steps change no version.
type lockResult struct {
	asked    choice // the first choice, with all requested upgrades
	final    choice // asked, without the upgrades that are held back
	verified *verifier.Report
	warnings []string           // about the final choice
	left     []pin.Hold         // where directories still differ from their counterparts after --like
	lists    []buildtree.Change // the edits of the versions in BUILD files
}

// verifyForLock verifies a proposal, and holds back the upgrades that fail. It returns the final choice, with its warnings and the edits of
// BUILD files. It fails if that choice leaves a listed directory invalid, or gives a directory an untested version under --like.
func verifyForLock(ctx context.Context, g *gathered, v *verifier.Verifier, catalog *pin.Catalog, asked proposal) (lockResult, error) {
	verified, final, err := settle(ctx, g, v, catalog, asked.choice)
	if err != nil {
		return lockResult{}, err
	}
	verified.Rows = append(verified.Rows, unavailableRows(*g)...)
	if err := checkListed(final.plan, false); err != nil {
		return lockResult{}, err
	}
	left, err := final.plan.CheckPromotion()
	if err != nil {
		return lockResult{}, err
	}
	result := lockResult{asked: asked.choice, final: final, verified: verified, warnings: asked.warnings, left: left}
	if final.plan != asked.plan { // an upgrade was held back, and the warnings must describe what is written
		if warnings, err := final.review(catalog); err == nil { // otherwise the report says why the request is not fulfilled
			result.warnings = warnings
		}
	}
	if final.writesLists {
		result.lists = g.rules.workspace.Repin()
	}
	return result, nil
}

// matchedErrors returns the configuration errors of the directories under a pattern. They do not stop the other directories from being
// locked.
func matchedErrors(plan *pin.Plan) (messages []string) {
	for _, c := range plan.Consumers {
		if c.Directory().IsMatched {
			messages = append(messages, c.Config.Errors...)
		}
	}
	return distinct(messages)
}

// Outdated compares the locked versions with the published ones. It writes nothing.
func Outdated(ctx context.Context, optional buildfiles.Targets, o LockOptions) (*outdated.Report, error) {
	o.optional = optional
	g, err := gatherForLock(ctx, o, false)
	if err != nil {
		return nil, err
	}
	c, warnings, err := chooseForLock(ctx, &g, newCatalog(g))
	if err != nil {
		return nil, err
	}
	o.Verify.Step("listing versions")
	report, err := outdated.Run(ctx, c.plan, o.Verify.Source, g.dir, o.Verify.Request.MirrorJSON)
	if err != nil {
		return nil, err
	}
	report.Warnings = distinct(g.warnings, warnings, matchedErrors(c.plan), omittedUnits(g, c.plan), report.Warnings,
		o.Verify.Source.Warnings())
	return report, context.Cause(ctx)
}

// chooseForLock chooses versions for the lock target, and returns the warnings about them. It fails if a directory that the target lists by
// path is invalid, if a directory may have moved and would change its version, or if an upgrade cannot be done as asked.
func chooseForLock(ctx context.Context, g *gathered, catalog *pin.Catalog) (c choice, warnings []string, err error) {
	if c, err = choose(ctx, g, catalog, lockCommand); err != nil {
		return c, nil, err
	}
	if err := checkListed(c.plan, c.plan.Upgrade.All); err != nil {
		return c, nil, err
	}
	if err := c.plan.Checks.CheckMoves(); err != nil {
		return c, nil, err
	}
	warnings, err = c.review(catalog)
	if errors.Is(err, pin.ErrProviderConflict) {
		err = errors.New(strings.Join(append([]string{err.Error()}, cappingAdvice(c.plan)...), "\n"))
	}
	return c, warnings, err
}

// review returns the warnings about a choice. It fails if an upgrade cannot be done as asked.
func (c choice) review(catalog *pin.Catalog) (warnings []string, err error) {
	for _, consumer := range c.plan.Consumers {
		if !consumer.Directory().Gathered || c.plan.HandWritten {
			continue
		}
		warnings = append(warnings, consumer.Config.Warnings...)
		// The module's error already names the call, and the offered directive names the directory.
		if consumer.Directory().IsMatched && catalog.FailedModule(c.plan, consumer) != nil {
			continue
		}
		for _, call := range unknownModules(consumer.Config) {
			warnings = append(warnings,
				fmt.Sprintf("%s:%d: %s is unresolved. Its providers may be missing from the mirror", call.File, call.Line, call.Address))
		}
	}
	behind, err := c.plan.Checks.CheckUpgrade()
	return slices.Concat(warnings, unknownVersions(c.plan), behind, c.plan.Checks.UnselectedCallers(), overrulingSourceLocks(c.plan)), err
}

// checkListed fails if a directory that the lock target lists by path, not by pattern, has configuration errors. With mayHoldBack, it
// ignores a directory that only the newly chosen modules have made invalid, since their upgrade can still be held back.
func checkListed(plan *pin.Plan, mayHoldBack bool) error {
	var problems []string
	for _, c := range plan.Consumers {
		isListed := c.Directory().Gathered && !c.Directory().IsMatched && !plan.HandWritten
		if isListed && (!mayHoldBack || !c.IsContradicted()) {
			problems = append(problems, c.Config.Errors...)
		}
	}
	if len(problems) > 0 {
		return errors.New(strings.Join(append(distinct(problems), cappingAdvice(plan)...), "\n"))
	}
	return nil
}
