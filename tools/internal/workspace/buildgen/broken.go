package buildgen

import (
	"fmt"
	"os"
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/model/environment"
)

// findBroken reports the roots that Bazel cannot build any more because an environment, or the default root, is gone.
func findBroken(t *tree, roots []*root, findings *Findings) (broken []string) {
	report := func(r *root, format string, args ...any) {
		broken = append(broken, r.label())
		findings.warn("%s cannot be built: %s", r.label(), fmt.Sprintf(format, args...))
	}
	order, _ := writtenOrder(t, roots)
	for _, r := range roots {
		if file := missingValues(t, r); file != "" {
			report(r, "%s does not exist. Restore it, or delete the root", file)
		}
		for _, label := range order[r.label()] {
			if isGone(t, r.pkg, label) {
				report(r, "it depends on %s, which does not exist. Name one of that package's environments", label)
			}
		}
	}
	return broken
}

// missingValues returns a variable or backend file of a generated root that does not exist.
func missingValues(t *tree, r *root) string {
	if _, isGenerated := environment.MarkOf(r.rule); !isGenerated {
		return ""
	}
	for _, attribute := range []string{varFiles, backendFiles} {
		labels, _ := r.fileLabels(t, attribute)
		for _, text := range labels {
			dir, name := r.pkg.splitLabel(text)
			isTarget := t.dirs[dir] != nil && t.dirs[dir].hasTarget(name)
			file := path.Join(dir, name)
			if dir == "" || isTarget || t.isIgnored(file) {
				continue
			}
			if _, err := os.Stat(t.abs(file)); os.IsNotExist(err) {
				return file
			}
		}
	}
	return ""
}

// isGone reports whether a label names nothing, in a package with environments whose roots are all known.
func isGone(t *tree, from *directory, label string) bool {
	d, name := t.lookUp(from, label)
	if d == nil || d.hasHiddenRoots || !d.hasEnvironments() {
		return false
	}
	return !d.hasTarget(name) && !slices.ContainsFunc(d.roots, func(r *root) bool { return r.name == name })
}
