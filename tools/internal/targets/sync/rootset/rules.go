package rootset

import (
	"slices"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"

	"rules_tf_mirror/tools/internal/lock/buildtree"
)

// Rules returns the tf_root_module rules to merge into a package.
func (s *Set) Rules(d *buildtree.Directory) (rules []*rule.Rule) {
	for _, root := range s.dirs[d].roots {
		if root.Module.IsValid() && root.Consumer.IsValid() {
			r := rule.NewRule(buildtree.RootKind, root.name)
			r.SetAttr("module", ":"+root.Module.ModuleName) // not merged into an existing rule
			s.packages.setPackages(r, root.Rule, root.Module, root.Consumer, s.packages.retained(root))
			rules = append(rules, r)
		}
	}
	return rules
}

// SetModulePins sets providers and remote_modules of a valid module's rule. old is the existing rule or nil.
func (s *Set) SetModulePins(d *buildtree.Directory, r, old *rule.Rule) {
	module := s.dirs[d]
	var retained []string
	if module.proxy != nil {
		retained = s.packages.retained(module.proxy)
	}
	s.packages.setPackages(r, old, module, module.consumer, retained)
}

// EnvironmentBackends returns the backend files of a package's environments.
func (s *Set) EnvironmentBackends(d *buildtree.Directory) (files []string) {
	for _, r := range s.dirs[d].roots {
		if r.Environment != nil {
			files = append(files, r.Environment.BackendFiles...)
		}
	}
	return files
}

// HasEdits reports whether a package needs edits even if it gets no rule.
func (s *Set) HasEdits(d *buildtree.Directory) bool {
	return len(s.dirs[d].exports)+len(hiddenExports(s.tree, d)) > 0 || slices.ContainsFunc(s.dirs[d].roots, (*Root).needsViewers)
}

// DeleteRemoved deletes the rules of the roots that Settle has removed from a package.
func (s *Set) DeleteRemoved(d *buildtree.Directory) {
	for _, r := range s.dirs[d].removedRoots {
		r.Delete()
	}
}

// SetBuiltProviders updates built_providers in the merged file of a directory.
func (s *Set) SetBuiltProviders(d *buildtree.Directory, f *rule.File) {
	merged := *s.dirs[d]
	merged.Directory = d.WithFile(f)
	s.packages.setBuiltProviders(&merged, s.findings)
}
