package rootset

import (
	"cmp"
	"path"
	"path/filepath"
	"slices"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
)

func listsOf(r *rule.Rule) pin.Lists {
	if r == nil {
		return pin.Lists{}
	}
	_, isLiteral := r.Attr("providers").(*build.ListExpr)
	return pin.Lists{
		IsRoot: r.Attr("module") != nil, Present: isLiteral,
		Providers: buildtree.AttrStrings(r, "providers"), Modules: buildtree.AttrStrings(r, "remote_modules"),
	}
}

// WrittenLists returns what the existing modules and root modules list, by label.
func WrittenLists(t *buildtree.Tree) map[string]pin.Lists {
	all := map[string]pin.Lists{}
	for _, d := range t.All {
		for _, r := range slices.Concat(d.RulesOf(buildtree.ModuleKind), d.RulesOf(buildtree.RootKind)) {
			all[d.Label(r.Name())] = listsOf(r)
		}
	}
	return all
}

// Lists is WrittenLists with what the inventory tells about the roots.
func (s *Set) Lists() map[string]pin.Lists {
	all := WrittenLists(s.tree)
	for _, r := range s.All {
		if r.restored.IsRestored {
			all[r.Label()] = r.restored
		} else if lists := all[r.Label()]; r.Rule != nil {
			lists.IsUnrecorded = r.isUnrecorded
			all[r.Label()] = lists
		}
	}
	return all
}

// restoredLists returns those of a root that takes the versions of the entry that it continues, in place of any in its own rule.
func (s *Set) restoredLists(r *Root) pin.Lists {
	e := r.match.Entry
	if e == nil {
		return pin.Lists{}
	}
	if r.Rule != nil && (r.match.Kind != inventory.Named || r.fitsEntry()) {
		return pin.Lists{}
	}
	isLeft := e.HasPins() && s.old.Find(e.Label) == nil // no record has the pins of a left state
	if !isLeft {
		e = s.head.latest(e)
	}
	return pin.Lists{IsRoot: true, Present: e.HasPins(), Providers: e.Providers, Modules: e.Modules, IsRestored: true, IsUnrecorded: isLeft}
}

// ParseLists is WrittenLists for the text of a package's BUILD file. An invalid file lists nothing.
func ParseLists(dir string, text []byte) map[string]pin.Lists {
	f, err := rule.LoadData("BUILD.bazel", dir, text)
	if err != nil {
		return nil
	}
	all := map[string]pin.Lists{}
	for _, r := range f.Rules {
		lists := listsOf(r)
		lists.Module, _ = bazellabel.Split(r.AttrString("module"), dir)
		all[bazellabel.Of(dir, r.Name())] = lists
	}
	return all
}

// Consumers returns the modules and then the root modules, for a pin.Input. Unless rules are going to be generated, only
// those that list versions already keep them there. Call it once.
func (s *Set) Consumers(generating bool, scopeOf func(dir, label string, read *config.Directory) pin.Scope) (consumers []*pin.Consumer) {
	describe := func(label string, pkg, module *Dir, old *rule.Rule) pin.Rule {
		t := pin.Rule{Label: label}
		lists := listsOf(old)
		for _, r := range []*rule.Rule{cmp.Or(module.ModuleRules...), old} {
			if r != nil {
				t.ToolVersion = cmp.Or(r.AttrString("version"), t.ToolVersion)
			}
		}
		t.IsGenerated = pkg.IsWritable && !module.IsCustom
		isEditable := t.IsGenerated && (old == nil || !buildtree.IsKept(old, "providers") && (lists.Present || old.Attr("providers") == nil))
		willList := generating && isEditable && (lists.Present || isStatic(s.tree, module.Directory))
		t.Listed = willList || lists.HasVersions()
		t.HasKeepComment = t.Listed && !isEditable
		t.WithKeepComment = pin.Lists{Providers: buildtree.KeptStrings(old, "providers"), Modules: buildtree.KeptStrings(old, "remote_modules")}
		return t
	}
	gone, written := map[string][]string{}, WrittenLists(s.tree)
	for _, e := range s.old.Continuable() {
		if _, hasRule := written[e.Label]; !hasRule {
			gone[e.Module] = append(gone[e.Module], tfversions.TargetName(e.Module, e.Label))
		}
	}
	for _, d := range s.Modules {
		isIgnored := s.tree.IsIgnored(path.Join(d.Path, buildtree.DependencyLock))
		lock := pin.DependencyLock{IsIgnored: isIgnored, IsUntracked: isIgnored}
		own := describe("", d, d, cmp.Or(d.ModuleRules...))
		if d.ModuleName != "" {
			own.Label = d.Label(d.ModuleName)
		}
		own.HasHiddenRoots = d.proxy != nil
		own.HasUnseenRoots = d.hasHiddenRoots
		own.GoneRoots = gone[d.Path]
		d.consumer = pin.NewDirectory(d.Path, d.Read, own, scopeOf(d.Path, own.Label, d.Read), lock)
		if d.proxy != nil {
			d.proxy.Consumer = d.consumer
		}
		consumers = append(consumers, d.consumer)
	}
	for _, r := range s.All {
		if d := r.Module; d != nil && d.consumer != nil {
			r.Consumer = pin.NewRoot(d.consumer, describe(r.Label(), r.pkg, d, r.Rule))
		} else {
			r.Consumer = pin.NewRoot(nil, pin.Rule{Label: r.Label()})
		}
		consumers = append(consumers, r.Consumer)
	}
	return consumers
}

// Adopt takes over the versions of a plan whose input begins with Consumers, and the configurations that it has read again with other
// remote modules.
func (s *Set) Adopt(plan *pin.Plan) {
	s.packages.versions, s.isHandWritten = plan.Versions, plan.HandWritten
	for i, d := range s.Modules {
		d.consumer = plan.Consumers[i]
		if d.proxy != nil {
			d.proxy.Consumer = d.consumer
		}
		if d.Read != d.consumer.Config {
			s.tree.SetRead(d.Directory, d.consumer.Config)
			s.States.setModule(d.Directory)
		}
	}
	for i, r := range s.All {
		r.Consumer = plan.Consumers[len(s.Modules)+i]
	}
}

// Repin returns the changes of nothing but providers and remote_modules, in the rules that list versions.
func (s *Set) Repin() (changes []buildtree.Change) {
	for _, dir := range s.tree.All {
		d := s.dirs[dir]
		if d.File == nil || !d.IsWritable {
			continue
		}
		repin := func(old *rule.Rule, module *Dir, consumer *pin.Consumer, holder *Root) {
			if old == nil || !consumer.Listed || !consumer.IsValid() {
				return
			}
			var retained []string
			if holder != nil {
				retained = s.packages.retained(holder)
			}
			r := rule.NewRule(old.Kind(), old.Name())
			s.packages.setPackages(r, old, module, consumer, retained)
			_ = rule.MergeRules(r, old, map[string]bool{"providers": true, "remote_modules": true}, d.File.Path) // a List always merges
		}
		for _, old := range d.ModuleRules {
			repin(old, d, d.consumer, d.proxy)
		}
		for _, r := range d.roots {
			repin(r.Rule, r.Module, r.Consumer, r)
		}
		text := buildtree.Format(d.File, d.File.File.Stmt)
		change := buildtree.Change{Path: path.Join(d.Path, filepath.Base(d.File.Path)), Old: d.File.Content, New: text}
		if change.IsEdit() {
			changes = append(changes, change.WithOldNewlines())
		}
	}
	return append(changes, s.repinInventory()...)
}

// Unmanaged returns the existing modules and their root modules, by the directory of the module.
func Unmanaged(t *buildtree.Tree) map[string]pin.Unmanaged {
	roots := map[*buildtree.Directory][]string{}
	for _, d := range t.All {
		for _, r := range d.RulesOf(buildtree.RootKind) {
			if text := r.AttrString("module"); text != "" {
				module, _ := t.LookUp(d, text)
				roots[module] = append(roots[module], d.Label(r.Name()))
			}
		}
	}
	all, used := map[string]pin.Unmanaged{}, countUses(t, &buildtree.Findings{})
	for _, d := range t.All {
		found := pin.Unmanaged{Roots: roots[d], HasUnseenRoots: used[d] > len(roots[d])}
		for _, r := range d.RulesOf(buildtree.ModuleKind) {
			found.Modules = append(found.Modules, d.Label(r.Name()))
		}
		all[d.Path] = found
	}
	return all
}
