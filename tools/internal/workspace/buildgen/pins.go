package buildgen

import (
	"bytes"
	"cmp"
	"path"
	"path/filepath"
	"slices"

	"github.com/bazelbuild/bazel-gazelle/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/model/deployment"
	"rules_tf_mirror/tools/internal/model/inventory"
)

func (d *directory) label(name string) string { return deployment.Label(d.path, name) }

func listsOf(r *rule.Rule) pin.Lists {
	if r == nil {
		return pin.Lists{}
	}
	_, isLiteral := r.Attr("providers").(*build.ListExpr)
	return pin.Lists{
		IsRoot: r.Attr("module") != nil, Present: isLiteral, Providers: attrStrings(r, "providers"), Modules: attrStrings(r, "remote_modules"),
	}
}

// Lists returns what the existing modules and root modules list, by label.
func (w *Workspace) Lists() map[string]pin.Lists {
	all := map[string]pin.Lists{}
	for _, d := range w.tree.all {
		for _, r := range slices.Concat(d.rulesOf(moduleKind), d.rulesOf(rootKind)) {
			all[d.label(r.Name())] = listsOf(r)
		}
	}
	for _, r := range w.roots {
		if lists, ok := r.restoredLists(); ok {
			all[r.label()] = lists
		}
	}
	return all
}

// restoredLists returns the pins of the entry that a root continues, if they take the place of its rule's.
func (r *root) restoredLists() (_ pin.Lists, ok bool) {
	e := r.match.Entry
	if e == nil || len(e.Providers)+len(e.Modules) == 0 {
		return pin.Lists{}, false
	}
	hasOwn := r.rule != nil && (r.match.Kind != inventory.Named || r.fitsEntry())
	return pin.Lists{IsRoot: true, Present: true, Providers: e.Providers, Modules: e.Modules, IsRestored: r.rule == nil}, !hasOwn
}

// CommittedLists returns the pins that the last commit has for some roots, by label.
func (w *Workspace) CommittedLists(roots []*pin.Target) map[string]pin.Lists {
	all := map[string]pin.Lists{}
	if len(roots) == 0 || w.head.inventory() == nil {
		return all
	}
	for _, e := range w.head.inventory().Roots {
		all[e.Label] = pin.Lists{IsRoot: true, Present: true, Providers: e.Providers, Modules: e.Modules}
	}
	return all
}

// Unmanaged returns the existing modules and their root modules, by the directory of the module.
func (w *Workspace) Unmanaged() map[string]pin.Unmanaged {
	roots := map[*directory][]string{}
	for _, d := range w.tree.all {
		for _, r := range d.rulesOf(rootKind) {
			if text := r.AttrString("module"); text != "" {
				module, _ := w.tree.lookUp(d, text)
				roots[module] = append(roots[module], d.label(r.Name()))
			}
		}
	}
	all, used := map[string]pin.Unmanaged{}, countUses(w.tree, &Findings{})
	for _, d := range w.tree.all {
		found := pin.Unmanaged{Roots: roots[d], HasUnseenRoots: used[d] > len(roots[d])}
		for _, r := range d.rulesOf(moduleKind) {
			found.Modules = append(found.Modules, d.label(r.Name()))
		}
		all[d.path] = found
	}
	return all
}

// ParseLists is Lists for the text of a package's BUILD file. An invalid file lists nothing.
func ParseLists(dir string, text []byte) map[string]pin.Lists {
	f, err := rule.LoadData("BUILD.bazel", dir, text)
	if err != nil {
		return nil
	}
	all := map[string]pin.Lists{}
	for _, r := range f.Rules {
		all[deployment.Label(dir, r.Name())] = listsOf(r)
	}
	return all
}

// Targets returns the modules and then the root modules, for a pin.Input. Unless rules are going to be generated, only
// those that list versions already keep them there. Call it once, after Read.
func (w *Workspace) Targets(generating bool) (targets []*pin.Target) {
	describe := func(t *pin.Target, pkg, module *directory, old *rule.Rule) {
		lists := listsOf(old)
		t.IsGenerated = pkg.writable && !module.custom
		isEditable := t.IsGenerated && (old == nil || !isKept(old, "providers") && (lists.Present || old.Attr("providers") == nil))
		willList := generating && isEditable && (lists.Present || w.tree.isStatic(module))
		t.Listed = willList || lists.HasVersions()
		t.Kept = t.Listed && !isEditable
		t.KeptEntries = pin.Lists{Providers: keptStrings(old, "providers"), Modules: keptStrings(old, "remote_modules")}
	}
	isCompared := slices.ContainsFunc(w.tree.all, func(d *directory) bool { return len(d.rulesOf(requirementsTestKind)) > 0 })
	for _, d := range w.modules {
		isIgnored := w.tree.isIgnored(path.Join(d.path, dependencyLock))
		d.target = &pin.Target{
			Dir: d.path, Config: d.read, HasHiddenRoots: d.proxy != nil, HasUnseenRoots: d.hasHiddenRoots,
			Lock: pin.Lock{IsIgnored: isIgnored, IsUntracked: isIgnored, IsCompared: isCompared},
		}
		if d.name != "" {
			d.target.Label = d.label(d.name)
		}
		if d.proxy != nil {
			d.proxy.target = d.target
		}
		describe(d.target, d, d, cmp.Or(d.rules...))
		targets = append(targets, d.target)
	}
	for _, r := range w.roots {
		r.target = &pin.Target{Label: r.label(), IsRoot: true}
		if d := r.module; d != nil && d.target != nil {
			r.target = &pin.Target{Label: r.label(), IsRoot: true, Dir: d.path, Module: d.target, Config: d.read}
			describe(r.target, r.pkg, d, r.rule)
			d.target.Roots = append(d.target.Roots, r.target)
		}
		targets = append(targets, r.target)
	}
	return targets
}

// Adopt takes over the versions of a plan whose input begins with Targets, and the configurations that it has read again with other
// remote modules.
func (w *Workspace) Adopt(plan *pin.Plan) {
	w.packages.versions = plan.Versions
	for i, d := range w.modules {
		d.target = plan.Targets[i]
		if d.proxy != nil {
			d.proxy.target = d.target
		}
		if d.read != d.target.Config {
			w.setRead(d, d.target.Config)
		}
	}
	for i, r := range w.roots {
		r.target = plan.Targets[len(w.modules)+i]
	}
}

// Repin is Generate for nothing but providers and remote_modules, in the rules that list versions.
func (w *Workspace) Repin() (changes []Change) {
	for _, d := range w.tree.all {
		if d.file == nil || !d.writable {
			continue
		}
		before := d.file.Format()
		repin := func(old *rule.Rule, module *directory, target *pin.Target, holder *root) {
			if old == nil || !target.Listed || !target.IsValid() {
				return
			}
			var retained []string
			if holder != nil {
				retained = w.packages.retained(holder)
			}
			r := rule.NewRule(old.Kind(), old.Name())
			w.packages.setPackages(r, old, module, target, retained)
			rule.MergeRules(r, old, map[string]bool{"providers": true, "remote_modules": true}, d.file.Path)
		}
		for _, old := range d.rules {
			repin(old, d, d.target, d.proxy)
		}
		for _, r := range d.roots {
			repin(r.rule, r.module, r.target, r)
		}
		if text := d.file.Format(); !bytes.Equal(before, text) {
			changes = append(changes, Change{path.Join(d.path, filepath.Base(d.file.Path)), d.file.Content, text}.withOldNewlines())
		}
	}
	return append(changes, w.repinInventory()...)
}

// IsUnreadable reports whether a BUILD file that cannot be parsed hides the rules for a path.
func (w *Workspace) IsUnreadable(name string) bool { return w.tree.isUnreadable(name) }
