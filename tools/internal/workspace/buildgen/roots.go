package buildgen

import (
	"path"
	"slices"

	"github.com/bazelbuild/bazel-gazelle/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/model/deployment"
	"rules_tf_mirror/tools/internal/model/environment"
	"rules_tf_mirror/tools/internal/model/inventory"
)

const rootName = "tf"

// root is a tf_root_module.
type root struct {
	pkg    *directory
	name   string
	rule   *rule.Rule // nil for a new one
	module *directory // nil if its module is not one that sync manages
	target *pin.Target

	environment *environment.Environment // set if a directive describes it
	replaces    *rule.Rule               // of a new environment: the default root, whose state it may take over
	isFormer    bool                     // no directive describes it any more
	isReplaced  bool
	evaluated   *deployment.Evaluated

	asFound     inventory.Root
	match       inventory.Match
	isNew       bool                  // a record of the earlier roots shows that it continues none of them
	kept        []environment.Setting // the values that it has had before it moved
	isWithdrawn bool                  // its rule stays as it is until the user has acted
	isUnproven  bool                  // see unprovenSyntax
	call        *build.Rule           // its rule once it is generated; nil if that stays as it is

	after   []string // inferred labels; nil leaves the attribute alone
	viewers []string // packages that have to be added to its visibility
}

func (r *root) label() string { return r.pkg.label(r.name) }

// findRoots collects the existing root modules, and adds those that are missing.
func (w *Workspace) findRoots() {
	used := countUses(w.tree, &w.Findings)
	readable, editable := map[*directory]int{}, map[*directory]int{}
	for _, d := range w.tree.all {
		for _, r := range d.rulesOf(rootKind) {
			module, name := w.tree.lookUp(d, r.AttrString("module"))
			if module != nil && !module.manages(name) {
				module = nil
			}
			readable[module]++
			if d.writable && !isKept(r, "providers") {
				editable[module]++
			}
			w.addRoot(&root{pkg: d, name: r.Name(), rule: r, module: module})
		}
	}
	for _, d := range w.modules {
		d.hasHiddenRoots = used[d] > readable[d]
	}
	finder := environmentFinder{tree: w.tree, states: w.states, findings: &w.Findings}
	found := finder.find(w.modules, w.environments)
	w.describedValues = found.files
	w.roots = append(w.roots, found.added...)
	for _, d := range w.modules {
		if used[d] > editable[d] && len(d.rules) > 0 {
			d.proxy = &root{pkg: d, name: d.name, rule: d.rules[0], module: d}
		}
		hasRoots := found.decided[d] || used[d] > 0 || d.calls(rootKind)
		if d.isRoot() && d.canGetRoots() && !hasRoots {
			name := rootName
			if w.tree.dirs[path.Join(d.path, name)] != nil {
				name += "_root" // the executable would collide with the outputs of packages in that directory
			}
			w.addRoot(&root{pkg: d, name: d.freeName(name, name), module: d})
		}
	}
}

func (w *Workspace) addRoot(r *root) {
	w.roots = append(w.roots, r)
	r.pkg.roots = append(r.pkg.roots, r)
}

// isRoot reports whether a module is deployed. A Terragrunt unit is, but with values that sync does not know.
func (d *directory) isRoot() bool {
	return d.read.HasBackend && !d.hasTerragruntFile() || settingsOf(d.config).isRoot(d.path)
}

func (d *directory) canGetRoots() bool { return d.isValid() && d.writable && !d.custom }

// isEditable reports whether sync may change an attribute of the root's rule.
func (r *root) isEditable(attribute string) bool {
	return r.pkg.writable && (r.rule == nil || !isKept(r.rule, attribute))
}

// checkRootPatterns warns about a mistyped directive, whose roots would be missing from every plan.
func checkRootPatterns(t *tree, modules []*directory, patterns []string, findings *Findings) {
	for _, pattern := range patterns {
		if d := t.dirs[pattern]; d != nil && d.name != "" {
			continue // a directive in each root must not take quadratic time
		}
		if !slices.ContainsFunc(modules, func(d *directory) bool { return matchesAny([]string{pattern}, d.path) }) {
			findings.warn("%q of %s matches no module. Write one pattern per directive, relative to its BUILD file", pattern, spell(rootDirective))
		}
	}
}

// Retained returns the provider versions that no configuration accounts for. With each come the labels of the root
// modules whose state may need it, and the directories of the Terragrunt units that lock it.
func (w *Workspace) Retained() map[string][]string {
	all, isRemovable := map[string][]string{}, w.removable() // their environments retain the same
	roots := slices.DeleteFunc(slices.Clone(w.roots), func(r *root) bool { return isRemovable[r] })
	for _, d := range w.modules {
		if d.proxy != nil {
			roots = append(roots, d.proxy)
		}
	}
	for _, r := range roots {
		for _, entry := range w.packages.retained(r) {
			if _, version := config.SplitEntry(entry); version != "" {
				all[entry] = append(all[entry], r.label())
			}
		}
	}
	for _, u := range w.units {
		for _, entry := range u.entries {
			all[entry] = append(all[entry], u.dir)
		}
	}
	return all
}
