package syncer

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/wantedby"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/workspace/buildtree"
	"rules_tf_mirror/tools/internal/workspace/tgunits"
)

// readUnits reads the Terragrunt units under the directive or the patterns.
func readUnits(ctx context.Context, co checkout, t *buildtree.Tree, required requirements, f *buildtree.Findings) (tgunits.Units, error) {
	o := tgunits.Options{Recorded: map[string]bool{}, Remote: pin.Recorded(co.files(), co.dir)}
	o.Version = recordedVersions(co, t, o.Recorded)
	o.SkipsTests = mayIgnoreTests(co.Lock.Request)
	o.Templates, o.ReadTemplate = co.templates, co.templateReader(ctx)
	o.IsNew, o.AtLastLock = sinceLastLock(ctx, co)
	o.Earlier = sync.OnceValue(func() []func() tgunits.Commit { return earlierCommits(ctx, co) })
	o.PredatesDefaults = len(co.mirror.file.Record) == 0 && co.hasFacts && co.mirror.name == co.Lock.Request.MirrorJSON
	o.CallsTemplate, o.HasOwnEntries = map[string]bool{}, map[string]bool{}
	o.Generated = map[string][]pin.Requirement{}
	if co.mirror.path != "" {
		o.Patterns = required.patterns
	}
	for _, item := range co.mirror.file.Items {
		for _, reason := range item.WantedBy {
			switch file := path.Join(path.Dir(co.mirror.name), reason.Place); {
			case reason.Kind != wantedby.Required:
			case !filekind.IsUnitFile(reason.Place):
				o.HasOwnEntries[path.Dir(file)] = o.HasOwnEntries[path.Dir(file)] || filekind.IsConfiguration(path.Base(file), t.Tool)
			case reason.Detail == config.TemplateAddress:
				o.CallsTemplate[file] = true
			default:
				o.Recorded[file] = true
				if from, _, _ := strings.Cut(reason.Detail, ": "); path.Ext(from) == ".hcl" { // as in "prod/terragrunt.hcl: root.hcl: ~> 1.0"
					r := pin.ParseProvider(item.Entry, t.Tool)
					r.Source, r.Constraint = cmp.Or(item.Module, r.Source), cmp.Or(r.Selected(co.facts), r.Constraint)
					o.Generated[file] = append(o.Generated[file], r)
				}
			}
		}
	}
	return tgunits.Read(ctx, t, o, f)
}

// recordedVersions is pin.RecordedVersions for units that --moved may have renamed.
func recordedVersions(co checkout, t *buildtree.Tree, isRecorded map[string]bool) func(unitFile, source string) string {
	recorded := pin.RecordedVersions(co.files())
	return func(unitFile, source string) string {
		present := map[string]bool{unitFile: true}
		for old := range pin.MovesBelow(co.Moves, present) {
			present[old] = t.HasFile(old) // a unit may have stayed behind
		}
		if former := pin.MovesBelow(co.Moves, present).Former(unitFile); isRecorded[former] {
			unitFile = former
		}
		return recorded(unitFile, source)
	}
}

// mayIgnoreTests reports whether a unit may run a Terraform that reads no test files. That of tf.local may, unless its version is stated.
func mayIgnoreTests(request *fact.Request) bool {
	local := fact.Tool{Name: string(request.Tool), Version: cmp.Or(request.ToolVersion, "< 1.6")}
	return request.LocalTool != "" && predatesTests(local) || slices.ContainsFunc(request.Tools, predatesTests)
}

func predatesTests(tool fact.Tool) bool {
	later, err := provider.ParseConstraint(tool.Version + ", >= 1.6")
	return tool.Name == string(provider.Terraform) && err == nil && !later.Satisfiable()
}

// markUnitLocks notes which lock files of units lock_files completes. It creates none. Without a pattern a check does not ask for that,
// because earlier revisions did not write them.
func markUnitLocks(co checkout, locks locksOf, units []*pin.Target, modules map[string]*pin.Target, required requirements) {
	for _, t := range units {
		isAsked := required.lockPatterns.Match(t.LockDir()) && t.IsMatched || co.writes && len(required.lockFiles) > 0
		locks[t].IsWritten = isAsked && len(t.Config.Locked) > 0 && !locks[t].IsIgnored
		if own := modules[t.LockDir()]; own != nil {
			locks[t].IsWritten = locks[t].IsWritten || locks[own].IsWritten
			locks[own].IsWritten = locks[own].IsWritten || locks[t].IsWritten && t.IsMatched
		}
	}
}

// unreachedUnits warns an upgrade by a target without requirements, which is what sync leaves in a workspace of units alone.
func unreachedUnits(g gathered) []string {
	name := g.Lock.Request.MirrorJSON
	if g.mirror.path != "" || name == "" || !g.input.Upgrade.IsRequested() {
		return nil
	}
	text, _ := mirrorjson.Read(g.abs(name)) // the extension has reported an invalid file
	file, _ := mirrorjson.Parse(text)
	namesUnit := func(r wantedby.Reason) bool { return filekind.IsUnitFile(r.Place) }
	if !slices.ContainsFunc(file.Items, func(item mirrorjson.Item) bool { return slices.ContainsFunc(item.WantedBy, namesUnit) }) {
		return nil
	}
	return []string{fmt.Sprintf("this target has no mirror_json, so it upgrades no %s of a Terragrunt unit. To change that, give it:\n"+
		"    mirror_json = %q,\n    requirements = [\"...\"],", lockFile, name)}
}

// withUnitEntries adds the directories of units to the holders of retained entries.
func withUnitEntries(ofRoots map[string][]string, plan *pin.Plan, isWanted func(dir string) bool) map[string][]string {
	all := map[string][]string{}
	maps.Copy(all, ofRoots)
	for _, t := range plan.Targets {
		if t.IsUnit() && isWanted(t.LockDir()) {
			for _, entry := range plan.LockFiles.UnitEntries(t) {
				all[entry] = append(all[entry], t.LockDir())
			}
		}
	}
	return all
}

// renewsUnit returns a function that tells whether the retained entries of a unit's directory are derived anew. Without a pattern, a check
// of the lock target leaves that to sync, unless the lock file itself is out of date.
func renewsUnit(g gathered, c choice) func(dir string) bool {
	isRewritten := map[string]bool{}
	for _, t := range c.plan.Targets {
		isRewritten[t.LockDir()] = isRewritten[t.LockDir()] || t.IsUnit() && c.plan.LockFiles.RewritesLock(t)
	}
	return func(dir string) bool {
		return g.writes || c.writesLists || g.scope.patterns.Match(dir) || isRewritten[dir]
	}
}

// withoutRenewed drops the holders from retained items whose entries are derived anew.
func withoutRenewed(items []mirrorjson.Item, renewsRoots bool, renewsUnit func(dir string) bool, absent map[string]bool) []mirrorjson.Item {
	for i, item := range items {
		items[i].WantedBy = slices.DeleteFunc(slices.Clone(item.WantedBy), func(r wantedby.Reason) bool {
			if absent[pin.DirectoryOf(r.Place)] {
				return false
			}
			if isUnit := r.Kind == wantedby.State && !strings.HasPrefix(r.Place, "//"); isUnit {
				return renewsUnit(r.Place)
			}
			return renewsRoots
		})
	}
	return items
}

// droppedByInit returns the retained items whose providers have left the tracked lock files of their units. init removes an entry once
// the state has no use for it, which is no reason to fail a check. The next lock drops the item.
func droppedByInit(file mirrorjson.File, plan *pin.Plan) []mirrorjson.Item {
	locked := map[string]map[string]string{} // versions, by the directory of a unit and by source
	for _, t := range plan.Targets {
		if !t.IsUnit() || !t.IsMatched {
			continue
		}
		if isTracked := t.Lock.IsEmpty || len(t.Config.Locked) > 0 && !t.Lock.IsUntracked; isTracked {
			locked[t.LockDir()] = t.Config.Locked
		}
	}
	items := withoutKept(file.Select(mirrorjson.Item.IsRetained))
	for i, item := range items {
		source := pin.ParseProvider(item.Entry, plan.Now.Tool).Source
		items[i].WantedBy = slices.DeleteFunc(item.WantedBy, func(r wantedby.Reason) bool {
			versions, isTracked := locked[r.Place]
			return !isTracked || versions[source] != ""
		})
	}
	return items
}
