package locktarget

import (
	"cmp"
	"context"
	"fmt"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/verifier"
	"rules_tf_mirror/tools/internal/support/debuglog"
)

// A choice can reveal something that changes the choice. For example, only the download of dev's new module shows which providers it needs,
// and only verifying shows that one of them is refused. So a run chooses again, in three nested loops. All share one pin.Catalog, which
// remembers the answers of registries. From the outside in:
//
//  1. settle repeats after verifying, if a version has failed, an upgrade is held back, or the recorded calls of a module were wrong. It
//     ends because each round must add a failure, a hold or a correction to the catalog, and a run meets only so many versions. A directory
//     that is held back returns to the version that it had, and tries no further release.
//  2. settlePlan repeats before verifying, for two reasons. A plan may meet an obstacle that needs no verification, which again adds to the
//     catalog. Or it may give a stack another commit of its templates, which can generate other units, so the checkout is read again.
//     That happens at most config.MaxRemoteLevels times.
//  3. pin.NewPlan repeats within one plan. settleModules downloads one more level of remote modules in each round, up to a fixed limit.
//     settleProviders then asks for the releases of providers, and ends when a round has no new question.
//
// The loops are separate because each is cheaper than the one around it. Loop 3 completes a plan without reading the checkout again, and
// loop 2 discards a plan before its packages are downloaded for verification. A view and `sync --check` never enter loop 1.

// settle verifies a choice. If a version fails or an upgrade must be held back, it chooses again without that version and repeats, because
// no consumer may get a version that is not locked. It returns the final choice, and a report that also has the failures of the earlier
// ones.
func settle(ctx context.Context, g *gathered, v *verifier.Verifier, catalog *pin.Catalog, c choice) (*verifier.Report, choice, error) {
	var rows []verifier.Row
	for round := 1; ; round++ {
		if err := g.locks.checkLinks(g.checkout, c.staleLocks); err != nil {
			return nil, c, err
		}
		if err := c.plan.LockFiles.CheckTemplateLocks(); err != nil {
			return nil, c, err
		}
		report, err := v.Verify(ctx, newJob(*g, catalog, c))
		if err != nil {
			return nil, c, err
		}
		excuseUnused(report, *g, c)
		// A release without any configured platform is a failure only if it is still needed once the upgrades to it are withdrawn.
		missing := missingPackages(report.Failures, c.manifest.Platforms)
		hasNewObstacle := catalog.GiveUpRecalled(c.plan, report.Failures) ||
			len(missing) > 0 && catalog.HoldBack(c.plan, missing, nil)
		if !hasNewObstacle {
			rows = withFailedQueries(mergeRows(rows, report.Rows), catalog, c.plan)
			hasNewObstacle = catalog.HoldBack(c.plan, report.Facts, report.Failures)
		}
		hasOtherCalls := g.Verify.Mode == verifier.Write && catalog.CorrectCalls(report.Facts) // a check judges the choice by the recorded ones
		debuglog.Print("verified the selected versions", "round", round, "failures", len(report.Failures),
			"selects_again_for_an_obstacle", hasNewObstacle, "selects_again_for_other_nested_calls", hasOtherCalls)
		if !hasNewObstacle && !hasOtherCalls {
			catalog.LogVersions(c.plan)
			report.Rows = rows
			excuseAdopted(report, c)
			return report, c, nil
		}
		g.input = c.plan.Input // has the configurations that the workspace has adopted
		if c, err = choose(ctx, g, catalog, c.command); err != nil {
			return nil, c, err
		}
	}
}

// templateMode says what settlePlan does if a plan gives a Terragrunt stack another remote template than the stack was read with.
type templateMode int

const (
	followTemplates templateMode = iota // the stack is read again
	keepTemplates                       // the stack keeps the units that were read
)

// settlePlan makes plans until one meets no new obstacle that is known without verification, and returns it. With followTemplates, it also
// reads the checkout again, and replaces *g, whenever a plan changes the remote templates of a stack.
func settlePlan(ctx context.Context, g *gathered, catalog *pin.Catalog, mode templateMode) (*pin.Plan, error) {
	// If --root names only a unit that the new commit lacks, its stack alternates between two commits until the loop ends. unmatched then
	// explains the failure.
	var unmatched error
	for readings := 0; readings < config.MaxRemoteLevels; {
		plan, err := pin.NewPlan(ctx, g.input, catalog)
		switch {
		case err != nil:
			return nil, err
		case avoidObstacles(*g, catalog, plan):
			continue
		case mode == keepTemplates, !g.rules.units.Templates.Adopt(plan.Consumers) && !hasFetchedUnavailable(*g):
			return plan, nil
		}
		again, err := g.again()
		if err != nil {
			return nil, err
		}
		again.rules.resolved, again.mergedLocks = g.rules.resolved, g.mergedLocks // the first gathering has written those files
		*g = again
		readings++
		catalog.ForgetRefusedCalls()
		unmatched = cmp.Or(unmatched, g.input.Upgrade.CheckPatterns(g.scope.consumers))
	}
	if unmatched != nil {
		return nil, fmt.Errorf("with the new commit of its stack, %w", unmatched)
	}
	return nil, fmt.Errorf("remote stacks exceed the limit of %d levels", config.MaxRemoteLevels)
}

// avoidObstacles tells the catalog what the next plan must avoid, and reports whether any of that is new. It gives up a recalled version
// that its registry denies, and holds back an upgrade that would rewrite a linked lock file or bring an excluded release. If a link or an
// excluded release remains even without upgrades, it stops the run later.
func avoidObstacles(g gathered, catalog *pin.Catalog, plan *pin.Plan) bool {
	if catalog.GiveUpRecalled(plan, nil) {
		return true
	}
	wouldStop := g.locks.checkLinks(g.checkout, plan.LockFiles.StaleLocks()) != nil || plan.Checks.CheckExcluded() != nil
	return wouldStop && catalog.HoldBack(plan, nil, nil)
}
