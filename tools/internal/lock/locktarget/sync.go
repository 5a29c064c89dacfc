package locktarget

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/lock/buildfiles"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/lock/tgunits"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/verifier"
)

// SyncOptions say what sync does.
type SyncOptions struct {
	Options
	Modules fact.Facts // facts about remote modules, for a Bazel that stores none in MODULE.bazel.lock
	Check   bool
}

// Sync chooses and verifies versions, and writes the optional targets' BUILD files and the files that record the versions. With o.Check, it
// only reports which files would change.
func Sync(ctx context.Context, optional buildfiles.Targets, o SyncOptions) (*Report, error) {
	o.optional = optional
	defer debug.SetGCPercent(debug.SetGCPercent(300)) // parsing HCL produces much garbage and little live data
	mirrorJSON := o.Verify.Request.MirrorJSON
	if mirrorJSON != "" {
		mirrorJSON = filepath.Join(filepath.Dir(o.Verify.Lockfile), mirrorJSON)
	}
	release, err := o.reserve(ctx, mirrorJSON, !o.Check)
	if err != nil {
		return nil, err
	}
	defer release()
	g, err := withLockFilesResolved(ctx, func() (gathered, error) { return gatherForSync(ctx, o, mirrorJSON) })
	if err != nil {
		return nil, err
	}
	report := &Report{Schema: fact.Schema, Changed: slices.Concat(g.rules.resolved, g.mergedLocks, g.locks.unmarked)}
	if g.input.HandWritten { // resolving them does not add them to MODULE.bazel
		report.addUnknown(g.input)
	}
	catalog := newCatalog(g)
	if !o.Check {
		catalog.Source = o.Verify.Source
	}
	c, err := choose(ctx, &g, catalog, syncCommand)
	if err != nil {
		return nil, err
	}
	report.Warnings = slices.Concat(g.warnings, report.Warnings)
	if err := c.plan.Checks.CheckExcluded(); err != nil && !o.Check { // a check has not looked for replacements
		return nil, err
	}
	report.addUnknown(c.plan.Input)
	var v verifier.Verifier
	defer v.Close()
	asked, verified := c, &verifier.Report{Rows: withFailedQueries(nil, catalog, c.plan)}
	if o.Check {
		report.Changed = append(report.Changed, staleFiles(g.checkout, c)...)
	} else if needsLocking(g, catalog, c) || g.Verify.Request.HasFacts && lockfile.HasTheirSide(ctx, o.Verify.Lockfile) {
		if verified, c, err = settle(ctx, &g, &v, catalog, c); err != nil {
			return nil, err
		}
	}
	if err := checkWritable(ctx, g, catalog, c); err != nil {
		return nil, err
	}
	report.Exclusions = exclusions(g, notLockedInHead(ctx, g, brokenConsumers(g, catalog, asked, c, verified.Rows)), buildtree.Fixture)
	stillLocked, unused := reviewExcluded(ctx, g, c, catalog)
	facts := factsAfter(g, c, verified.Facts)
	report.Errors = slices.Concat(report.Errors, stillLocked, replacedOwnBuilds(g, c.plan, facts), topVersionFileStops(g, c.plan, facts))
	verified.Rows = append(verified.Rows, unavailableRows(g)...)
	report.addLocked(g.checkout, verified)
	report.Diff = pendingChanges(ctx, g, c, nil, verified.Facts)
	report.Warnings = slices.Concat(report.Warnings, unused, onlyH1Warnings(g.checkout, c.plan, verified.OnlyH1, report.Diff),
		lostPlatformWarnings(g, report.Diff, verified.Facts), oldTerraformWarnings(g, c.plan, verified.Facts), unmatchedSigners(g, asked),
		overruledWarnings(ctx, g, c, verified.Facts), lostUpgradeWarnings(g, c))
	if !o.Check {
		report.Warnings = slices.Concat(report.Warnings, deletionWarnings(ctx, g, deletedFiles(ctx, g, c)), c.plan.NotRecalled(),
			templateNotes(g, verified.Facts))
	}
	report.IsFirst = isFirstGenerated(g)
	report.Changes = pin.VersionChanges(report.Diff)
	if changes := generate(g, c, verified.Facts, report); !o.Check {
		warnings, err := write(ctx, g, c, verified, changes)
		if err != nil {
			return nil, err
		}
		report.Warnings = append(report.Warnings, warnings...)
	}
	report.FirstPins = c.plan.Report.FirstPins(sync.OnceValue(func() *pin.State { return lockInHead(ctx, g) }))
	report.complete(c.plan, g.rules.workspace.Workspace, g.rules.workspace.Summarize(ctx))
	if report.HasProblems && len(report.Exclusions) == 0 && lockInHead(ctx, g) == nil { // as for test data with an invalid BUILD file
		report.Exclusions = []string{"# " + buildtree.Spell(buildtree.Fixture) + " DIRECTORY"}
	}
	return report, nil
}

// gatherForSync reads the workspace's BUILD files, directories and units, and the files that record their versions. It takes the lock
// target's requirements from the BUILD file. mirrorJSON is the path of that file, or empty for hand-written requirements.
func gatherForSync(ctx context.Context, o SyncOptions, mirrorJSON string) (gathered, error) {
	co, err := open(ctx, o.Options, mirrorJSON, !o.Check)
	if err != nil {
		return gathered{}, err
	}
	maps.Copy(co.facts, o.Modules)
	o.Verify.Step("reading the workspace")
	r, err := loadRules(ctx, co, buildfiles.Options{IsCheck: o.Check, Prune: o.Prune, Moves: o.Moves})
	if err != nil {
		return gathered{}, err
	}
	co.versions.loadTree(r.tree)
	hasInvalidRules := len(r.workspace.Problems) > 0
	if err := r.workspace.Read(ctx, co.remote()); err != nil {
		return gathered{}, err
	}
	paths, writesLockFiles := r.workspace.Requirements()
	var lockFiles []string
	if writesLockFiles {
		lockFiles = lockFilesOf(paths)
	}
	required := parseRequirements(co, paths, lockFiles)
	r = r.forLocking(required.inWorkspace(co))
	co.versions.load(required.directories(co)...)
	co.versions.loadTree(r.tree)
	problems := len(r.workspace.Problems)
	if r.units, err = readUnits(ctx, co, r.tree, required, &r.workspace.Findings); err != nil {
		return gathered{}, err
	}
	r.hasUnread = hasInvalidRules || r.units.HasUnreadLocks || len(r.workspace.Problems) > problems
	s, err := findScope(ctx, co, r, syncCommand, required)
	if err != nil {
		return gathered{}, err
	}
	g, err := gather(ctx, co, r, s, pin.Upgrade{})
	g.again = func() (gathered, error) {
		o.templates, o.texts = r.units.Templates, co.texts
		return gatherForSync(ctx, o, mirrorJSON)
	}
	return g, err
}

// lockFilesOf returns the path of the .terraform.lock.hcl in each of paths, or beside it if the path is a file. The result is sorted.
func lockFilesOf(paths []string) (files []string) {
	for _, name := range paths {
		if info, err := os.Stat(name); err == nil && !info.IsDir() {
			name = filepath.Dir(name)
		}
		files = append(files, filepath.Join(name, lockFile))
	}
	return distinct(files)
}

// generate returns the changes that sync makes to generated files, such as BUILD files, without writing them. It adds their names to the
// report, with those of an outdated mirror_json and locked.tfversions files, and in a check their diffs. It also sets Retained and Kept.
func generate(g gathered, c choice, verified fact.Facts, report *Report) []buildtree.Change {
	if c.diff != "" {
		report.Changed = append(report.Changed, g.mirror.name)
		report.Diffs = append(report.Diffs, c.diff)
	} else if record := recordAfter(g, c, verified); g.writes && !maps.Equal(g.record.file.Record, record) ||
		g.record.lacks(record) || len(g.record.stray) > 0 {
		report.Changed = append(report.Changed, g.record.name)
	}
	for _, d := range versionsDifferences(g, c) {
		name := g.relative(d.File)
		report.Changed = append(report.Changed, name)
		if !g.writes {
			report.Diffs = append(report.Diffs, fmt.Sprintf("--- %s\n+++ %[1]s\n%s\n", name, strings.Join(d.Lines, "\n")))
		}
	}
	w := g.rules.workspace
	report.Retained = withUnitEntries(w.Retained(), c.plan)
	report.Kept = c.prunable()
	changes := w.Generate()
	// A check does not ask that Bazel ignores Terragrunt's caches, because earlier revisions did not write that. No Bazel 7 has facts.
	if separating := tgunits.Separate(w.Tree, g.hasFacts, &w.Findings); g.writes {
		changes = append(changes, separating...)
	}
	for _, change := range changes {
		report.Changed = append(report.Changed, change.Path)
		if !g.writes {
			report.Diffs = append(report.Diffs, change.Diff())
		}
	}
	return changes
}
