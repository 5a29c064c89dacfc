package locktarget

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/lock/buildfiles"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolution"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// ErrOutOfDate says that a view would not show what the configuration requires.
var ErrOutOfDate = errors.New("the locked versions are out of date")

// View is what is locked, and which directories use it.
type View struct {
	Trees    []resolution.Tree
	Facts    fact.Facts // nil with a Bazel that records none
	Warnings []string

	Columns     []resolution.Column // the roots of the Trees that each pattern of --root selects
	DefaultTool string              // the version of Terraform or OpenTofu for a tree that names none; empty for tf.local

	IsIncomplete bool  // as in a sparse checkout
	Omitted      error // says which selected directories are broken or not locked; nil if there is none
	Unavailable  error // says why a remote template of a selected stack could not be read; nil if all could

	releases resolution.Resolution // the Terraform release of each directory; only with listsReleases
}

// ReadView returns the locked versions of the selected directories, for --tree, --why and --sbom. It leaves out the directories that are
// broken or not locked, and says so in Omitted. It writes nothing, and downloads only the remote templates that no cache has.
func ReadView(ctx context.Context, optional buildfiles.Targets, o LockOptions) (*View, error) {
	o.optional = optional
	o.isView = true
	g, err := gatherForLock(ctx, o, false)
	if err != nil {
		return nil, err
	}
	catalog := newCatalog(g)
	c, err := choose(ctx, &g, catalog, lockCommand)
	if err != nil {
		return nil, err
	}
	warnings, err := c.review(catalog)
	if err != nil {
		return nil, err
	}
	faults, outdated := findFaults(g, c)
	if outdated != nil && c.plan.HandWritten { // nothing tells which directories that concerns
		return nil, outdated
	}
	faults = slices.DeleteFunc(faults, func(f fault) bool { return !c.plan.Upgrade.Selects(f.consumer) })
	unread := unreadFileWarnings(g, toolNeeds(g, c.plan), selectableVersions(g, nil))
	view := &View{Warnings: distinct(g.warnings, warnings, unread, omittedUnits(g, c.plan)), IsIncomplete: c.lacksDirectories()}
	if o.listsReleases {
		view.releases = selectedReleases(ctx, g, c.plan)
	}
	view.Unavailable = unavailableTemplate(g, c.plan)
	view.Omitted = cmp.Or(view.Unavailable, describeFaults(faults), outdated)
	view.Trees = slices.DeleteFunc(c.plan.Report.Trees(c.Mirror), func(tree resolution.Tree) bool {
		return slices.ContainsFunc(faults, func(f fault) bool { return pin.LockDirOf(f.consumer.Name()) == tree.Root })
	})
	view.Columns, view.DefaultTool = c.plan.Report.Columns(view.Trees), c.plan.Tools.DefaultVersion()
	if view.IsIncomplete || len(faults) > 0 {
		view.Warnings = append(view.Warnings, "this view omits the directories that are absent, unreadable or not locked")
	}
	if g.hasFacts {
		view.Facts = g.facts
	}
	return view, nil
}

// fault is the reason why a view omits a consumer.
type fault struct {
	consumer *pin.Consumer
	errors   []string // errors that running the lock target would not repair
	unlocked string   // if there are no errors: what the consumer requires and has not locked
}

// findFaults returns the consumers that a view must omit, because they are broken or not locked. The others can still be shown: while one
// team's module cannot be fetched, all other directories have their versions. outdated is an ErrOutOfDate if the locked versions are out of
// date and no consumer explains that, unless --root leaves the edited directories out.
func findFaults(g gathered, c choice) (faults []fault, outdated error) {
	causes := unlocked(g, c)
	isLocked := lockedPackages(g.facts)
	isUnlocked := func(use pin.Use) bool {
		lacksPackage := g.hasFacts && !isLocked[[2]string{use.Source, use.Version}]
		return use.Version == "" || use.Version != use.Old || lacksPackage
	}
	for _, consumer := range c.plan.Consumers {
		if !consumer.Directory().Gathered || c.plan.HandWritten {
			continue
		}
		switch i := slices.IndexFunc(c.plan.Versions[consumer], isUnlocked); {
		case !consumer.IsValid():
			faults = append(faults, fault{consumer: consumer, errors: consumer.Config.Errors})
		case len(causes) == 0:
		case consumer.Config.HasUnresolved() && !g.hasFacts:
			faults = append(faults, fault{
				consumer: consumer, errors: []string{"showing remote modules needs Bazel 8.6 or later, which records them"},
			})
		case consumer.Config.HasUnresolved():
			faults = append(faults, fault{consumer: consumer, unlocked: "a module"})
		case i >= 0:
			source := pin.Short(c.plan.Versions[consumer][i].Source, c.plan.Now.Tool)
			faults = append(faults, fault{consumer: consumer, unlocked: "a version of " + source})
		}
	}
	if len(causes) > 0 && len(faults) == 0 && !isEditedElsewhere(c) {
		outdated = fmt.Errorf("%w: %s", ErrOutOfDate, abridged(causes))
	}
	for _, consumer := range g.rules.units.Broken {
		faults = append(faults, fault{consumer: consumer, errors: consumer.Config.Errors})
	}
	asked := map[*pin.Consumer]bool{}
	for consumer, err := range c.plan.Checks.UnclearMoves {
		if !asked[consumer] {
			faults = append(faults, fault{consumer: consumer, errors: []string{err.Error()}})
		}
		asked[consumer] = true
	}
	return faults, outdated
}

// isEditedElsewhere reports whether --root selects some directories, and only the records of others are out of date.
func isEditedElsewhere(c choice) bool {
	isSelected := func(dir string) bool { return c.plan.Upgrade.Selects(&pin.Consumer{Dir: dir}) }
	return len(c.plan.Upgrade.Roots) > 0 && !c.plan.HandWritten && !slices.ContainsFunc(c.outdated, isSelected)
}

// describeFaults returns one error for all faults, or nil if there are none. If any configuration is invalid, it has only those errors,
// which locking cannot repair. Otherwise it is an ErrOutOfDate that names the directories.
func describeFaults(faults []fault) error {
	var invalid, causes []string
	for _, f := range faults {
		invalid = xslices.AppendNew(invalid, f.errors...) // advice stays after its error
		causes = append(causes, fmt.Sprintf("%s requires %s that is not locked for it", f.consumer.LockDir(), f.unlocked))
	}
	switch {
	case len(invalid) > 0:
		return errors.New(strings.Join(invalid, "\n"))
	case len(causes) > 0:
		return fmt.Errorf("%w: %s", ErrOutOfDate, abridged(distinct(causes)))
	}
	return nil
}

// unlocked returns the reasons why the locked versions are out of date, or nil if they are current. It names the requirements that are not
// locked if it can, and otherwise the files that the lock target would change.
func unlocked(g gathered, c choice) (causes []string) {
	for _, consumer := range c.plan.Consumers {
		switch {
		case !consumer.Gathered, c.plan.HandWritten:
		case consumer.Config.HasUnresolved():
			causes = append(causes, consumer.LockDir()+" calls a module that is not locked")
		case slices.ContainsFunc(c.plan.Versions[consumer], func(use pin.Use) bool { return use.Version == "" }):
			causes = append(causes, consumer.LockDir()+" requires a version that is not locked")
		}
	}
	if causes = append(causes, c.plan.Report.EditedRequirements(c.outdated)...); len(causes) > 0 {
		return causes
	}
	causes = staleFiles(g.checkout, c)
	for _, dir := range c.outdated {
		causes = append(causes, "the requirements of "+dir+" have changed")
	}
	if c.diff != "" {
		causes = append(causes, g.mirror.name)
	}
	if c.writesLists {
		causes = append(causes, "the versions in BUILD files")
	}
	if g.hasFacts && lacksFacts(c.manifest, g.facts) {
		causes = append(causes, filepath.Base(g.Verify.Lockfile))
	}
	return causes
}

// lockedPackages returns the pairs of a source and a version that have a recorded package.
func lockedPackages(facts fact.Facts) map[[2]string]bool {
	isLocked := map[[2]string]bool{}
	for key := range facts {
		if about := fact.ParseKey(key); about.Topic == fact.PackageTopic {
			isLocked[[2]string{about.Source, about.Version}] = true
		}
	}
	return isLocked
}

// lacksFacts reports whether a provider, a tool or a module of a manifest has no recorded package.
func lacksFacts(manifest *fact.Request, facts fact.Facts) bool {
	isLocked := lockedPackages(facts)
	lacksPackage := func(e pin.Entry) bool { return !isLocked[[2]string{e.Source, e.Version}] }
	lacksCall := func(m fact.Module) bool { return len(module.RecordedKeys(facts, manifest.Tool, m)) == 0 }
	return slices.ContainsFunc(pin.EntriesOf(manifest, facts), lacksPackage) || slices.ContainsFunc(manifest.Modules, lacksCall)
}
