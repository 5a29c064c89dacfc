package rootset

import (
	"fmt"
	"os"
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/lock/buildtree"
)

// findBroken reports the roots that Bazel cannot build any more because an environment, or the default root, is gone.
func (s *Set) findBroken() (broken []string) {
	report := func(r *Root, format string, args ...any) {
		broken = append(broken, r.Label())
		s.findings.Warn("%s cannot be built: %s", r.Label(), fmt.Sprintf(format, args...))
	}
	order, _ := writtenOrder(s.tree, s.All)
	for _, r := range s.All {
		if file := missingValues(s.tree, r); file != "" {
			report(r, "%s does not exist. Restore it, or delete the root", file)
		}
		for _, label := range order[r.Label()] {
			if s.isGone(r.pkg, label) {
				report(r, "it depends on %s, which does not exist. Name one of that package's environments", label)
			}
		}
	}
	return broken
}

// missingValues returns a variable or backend file of a generated root that does not exist.
func missingValues(t *buildtree.Tree, r *Root) string {
	if _, isGenerated := environment.MarkOf(r.Rule); !isGenerated {
		return ""
	}
	for _, attribute := range []string{varFiles, backendFiles} {
		for _, text := range r.fileLabels(t, attribute) {
			dir, name := r.pkg.SplitLabel(text)
			isTarget := t.Dir(dir) != nil && t.Dir(dir).HasTarget(name)
			file := path.Join(dir, name)
			if dir == "" || isTarget || t.IsIgnored(file) {
				continue
			}
			if _, err := os.Stat(t.Abs(file)); os.IsNotExist(err) {
				return file
			}
		}
	}
	return ""
}

// lacksFiles reports whether a variable or backend file of a generated root is missing because it is not checked out.
func (s *Set) lacksFiles(r *Root) bool {
	file := missingValues(s.tree, r)
	if file == "" {
		return false
	}
	isHidden, err := s.notCheckedOut()
	return err != nil || isHidden(file)
}

// isGone reports whether a label names nothing, in a package with environments whose roots are all known.
func (s *Set) isGone(from *Dir, label string) bool {
	pkg, name := s.tree.LookUp(from.Directory, label)
	d := s.dirs[pkg]
	if d == nil || d.hasHiddenRoots || !d.hasEnvironments() {
		return false
	}
	return !d.HasTarget(name) && !slices.ContainsFunc(d.roots, func(r *Root) bool { return r.name == name })
}
