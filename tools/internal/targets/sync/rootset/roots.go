package rootset

import (
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/lock/buildtree"
)

// findRoots collects the existing root modules, and adds those that are missing.
func (s *Set) findRoots() {
	used := countUses(s.tree, s.findings)
	readable, editable := map[*buildtree.Directory]int{}, map[*buildtree.Directory]int{}
	for _, d := range s.tree.All {
		for _, r := range d.RulesOf(buildtree.RootKind) {
			module, name := s.tree.LookUp(d, r.AttrString("module"))
			if module != nil && !module.Manages(name) {
				module = nil
			}
			readable[module]++
			if d.IsWritable && !buildtree.IsKept(r, "providers") {
				editable[module]++
			}
			s.addRoot(&Root{pkg: s.dirs[d], name: r.Name(), Rule: r, Module: s.dirs[module]})
		}
	}
	for _, d := range s.Modules {
		d.hasHiddenRoots = used[d.Directory] > readable[d.Directory]
	}
	finder := environmentFinder{tree: s.tree, dirs: s.dirs, states: s.States, findings: s.findings, lacksFiles: s.lacksFiles}
	found := finder.find(s.Modules, s.tree.Environments)
	s.DescribedValues = found.files
	s.All = append(s.All, found.added...)
	for _, d := range s.Modules {
		if used[d.Directory] > editable[d.Directory] && len(d.ModuleRules) > 0 {
			d.proxy = &Root{pkg: d, name: d.ModuleName, Rule: d.ModuleRules[0], Module: d}
		}
		hasRoots := found.decided[d] || used[d.Directory] > 0 || d.Calls(buildtree.RootKind)
		if d.IsRoot() && d.canGetRoots() && !hasRoots {
			name := buildtree.RootName
			if s.tree.Dir(path.Join(d.Path, name)) != nil {
				name += "_root" // the executable would collide with the outputs of packages in that directory
			}
			s.addRoot(&Root{pkg: d, name: d.FreeName(name, name), Module: d})
		}
	}
}

func (s *Set) addRoot(r *Root) {
	s.All = append(s.All, r)
	r.pkg.roots = append(r.pkg.roots, r)
}

func (d *Dir) canGetRoots() bool { return d.IsValid() && d.IsWritable && !d.IsCustom }

// Retained returns the provider versions that no configuration accounts for. With each come the labels of the root
// modules whose state may need it.
func (s *Set) Retained() map[string][]string {
	all, isRemovable := map[string][]string{}, s.removable() // their environments retain the same
	roots := slices.DeleteFunc(slices.Clone(s.All), func(r *Root) bool { return isRemovable[r] })
	for _, d := range s.Modules {
		if d.proxy != nil {
			roots = append(roots, d.proxy)
		}
	}
	for _, r := range roots {
		for _, entry := range s.packages.retained(r) {
			if _, version := config.SplitEntry(entry); version != "" {
				all[entry] = append(all[entry], r.Label())
			}
		}
	}
	return all
}
