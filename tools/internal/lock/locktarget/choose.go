package locktarget

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/diff"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// command says whether a choice is made for the lock target or for sync.
type command int

const (
	lockCommand command = iota // edits only the lists that have versions already
	syncCommand                // generates the rules
)

// choice is the versions of all consumers, and the mirror that holds them.
type choice struct {
	command command
	plan    *pin.Plan
	pin.Mirror
	file     mirrorjson.File // the new content of mirror_json
	manifest *fact.Request   // the manifest, with the entries of file
	diff     string          // of mirror_json; empty if that file is up to date
	placement
	edits       []versionsEdit      // of the locked.tfversions files
	outdated    []string            // the directories whose records fail a check
	staleLocks  []*pin.Consumer     // the consumers whose .terraform.lock.hcl must be rewritten
	kept        []pin.StateProvider // the providers that stay locked because a state may need them
	adopted     []pin.StateProvider // those newly kept from a .terraform.lock.hcl, even if they fail verification
	unrequired  []pin.StateProvider // all entries of .terraform.lock.hcl files that only a state may need
	pruned      map[string]bool     // the directories that --prune applies to
	prunes      bool                // --prune is given, and all directories could be read
	isPartial   bool                // something that may need an entry or a fact could not be read
	writesLists bool                // the run writes the lists of versions in BUILD files
}

// choose selects the versions of all consumers, without verifying them, and adds its warnings to g. If the selection gives a Terragrunt
// stack other remote templates, it reads the checkout again and replaces *g.
func choose(ctx context.Context, g *gathered, catalog *pin.Catalog, cmd command) (choice, error) {
	plan, err := settlePlan(ctx, g, catalog, followTemplates)
	if err != nil {
		return choice{}, err
	}
	c := newChoice(ctx, *g, plan, cmd)
	warnings, err := catalog.CheckStacks(plan)
	if g.writes { // a check of the merge commit would repeat it, even if the newer content was kept
		warnings = append(warnings, plan.DivergedSources()...)
	}
	g.warnings = append(g.warnings, slices.DeleteFunc(warnings, func(w string) bool { return slices.Contains(g.warnings, w) })...)
	return c, err
}

// predict returns what the lock target would choose from the stored files alone. It sends no request, and reads nothing again.
func predict(ctx context.Context, g gathered) (choice, error) {
	plan, err := settlePlan(ctx, &g, newCatalog(g), keepTemplates)
	if err != nil {
		return choice{}, err
	}
	return newChoice(ctx, g, plan, lockCommand), nil
}

// newChoice derives from a plan what the run would store: mirror_json, the locked.tfversions files, the providers kept for states, and
// which .terraform.lock.hcl files are stale. It also passes the versions to the rules of the optional targets. It writes nothing.
func newChoice(ctx context.Context, g gathered, plan *pin.Plan, cmd command) choice {
	c := choice{command: cmd, plan: plan, manifest: plan.Manifest, staleLocks: plan.LockFiles.StaleLocks()}
	c.isPartial = g.rules.hasUnread || hasIncompleteConsumer(plan)
	if w := g.rules.workspace; w != nil {
		w.Adopt(plan)
		c.writesLists = cmd == syncCommand || changesLists(plan, g.rules)
	}
	var retained map[string][]string
	if c.writesLists {
		retained = g.rules.workspace.Retained()
	}
	if cmd == syncCommand {
		c.staleLocks = append(c.staleLocks, plan.LockFiles.SurplusLocks(retained)...)
		c.staleLocks = append(c.staleLocks, unconvertedLocks(g.checkout, plan)...)
	}
	if g.writes {
		c.staleLocks = append(c.staleLocks, plan.LockFiles.SwitchedLocks()...)
	}
	stateful := statefulDirectories(g)
	c.unrequired = plan.Retention.Unrequired(stateful)
	if c.prunes = g.Prune && !c.lacksDirectories(); c.prunes {
		c.pruned = plan.SelectedDirectories()
		c.staleLocks = append(c.staleLocks, plan.Retention.PrunedLocks(slices.DeleteFunc(slices.Clone(c.unrequired), c.spares))...)
	}
	if g.writes { // a check cannot tell a new directory from one that an earlier release has locked without naming it
		c.adopted = append(plan.Retention.Adopted(c.unrequired), plan.Retention.AdoptedByUnknown(g.rules.units.UnknownSources)...)
		c.adopted = slices.DeleteFunc(c.adopted, func(k pin.StateProvider) bool { return !c.spares(k) })
	}
	c.kept = slices.DeleteFunc(plan.Retention.StateProviders(stateful, c.adopted), func(k pin.StateProvider) bool {
		return !c.spares(k) && !c.mayRequire(k)
	})
	o := pin.MirrorOptions{Kept: c.kept, Retained: retained, Unlocked: g.rules.units.Unlocked, KeepListed: !c.writesLists, Pruned: c.pruned}
	switch {
	case !g.writes:
		o.Unused = pin.KeepAll
	case c.prunes && len(plan.Upgrade.Roots) == 0, g.mirror.isConflicted: // an unused line belongs to no directory that --root could select
		o.Unused = pin.DropAll
	}
	c.Mirror, c.file = plan.Mirror(o), g.mirror.file
	if !plan.HandWritten {
		c.addFiles(ctx, g)
	}
	return c
}

// addFiles fills in the new contents of mirror_json and the locked.tfversions files, their differences from the stored files, and the
// outdated directories. In a check, a mirror_json in the former format that still serves every directory is left as it is.
func (c *choice) addFiles(ctx context.Context, g gathered) {
	if !g.writes && g.mirror.file.IsFormer() && !g.mirror.isConflicted && len(g.records.files) == 0 && c.plan.FitsFormerLock() {
		c.Selections, c.Commits, c.Packages = c.plan.HandWrittenSelections(), nil, nil
		return
	}
	c.file.Packages, c.file.Items = c.Packages, nil
	c.manifest = withGathered(c.plan.Manifest, c.file, c.WantedBy)
	c.diff = mirrorDiff(g.mirror, c.file)
	c.placement = place(ctx, g, c.plan, c.Book)
	c.edits = c.placement.edits(g)
	converted := slices.Collect(maps.Keys(g.input.Now.Converted))
	c.outdated = distinct(c.plan.OutdatedRecords(c.Book), c.duplicates, converted, goneWithSubmodules(g))
}

// mirrorDiff shows how the generated lines differ from the stored ones, whatever their layout. It is empty if they are the same.
func mirrorDiff(stored mirrorFile, next mirrorjson.File) string {
	old := stored.file.Format()
	if stored.isConflicted {
		old = stored.text
	}
	_, lines, _ := strings.Cut(string(diff.Diff(stored.name, old, "required by the configuration", next.Format())), "\n") // without "diff …"
	return lines
}

// lacksDirectories reports whether any directory could not be read, or is not checked out.
func (c choice) lacksDirectories() bool { return c.isPartial || len(c.plan.Absent) > 0 }

// changesLists reports whether the lock target must write the lists of versions in BUILD files: for an upgrade, after it has resolved a
// conflict in them, or if a list has another version than its consumer uses.
func changesLists(plan *pin.Plan, r rules) bool {
	return plan.Upgrade.IsRequested() || len(r.resolved) > 0 || plan.Report.HasStaleLists()
}

// hasIncompleteConsumer reports whether any consumer that depends on the generated mirror may need more than the plan has chosen, because
// its configuration could not be read or locked in full.
func hasIncompleteConsumer(plan *pin.Plan) bool {
	return !plan.HandWritten && slices.ContainsFunc(plan.Consumers, func(c *pin.Consumer) bool {
		if needsMirror := c.Gathered || plan.Now.Lists[c.Label].HasVersions(); !needsMirror || c.Config == nil {
			return false
		}
		return plan.Versions.IsIncomplete(c)
	})
}

// writesLock reports whether the run must update a consumer's .terraform.lock.hcl, because lock_files asks for it or the file is stale.
func (c choice) writesLock(consumer *pin.Consumer) bool {
	return consumer.DependencyLock.IsWritten || slices.Contains(c.staleLocks, consumer)
}
