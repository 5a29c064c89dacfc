package scope

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/run/rollout/changed"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
)

func (s *Selection) checkout() environment.Checkout { return environment.Checkout(s.workspace) }

// replaced returns the selected roots that stand beside generated environments. Only the BUILD file has the comments that tell.
func (s *Selection) replaced() (labels []string) {
	return xslices.Filter(s.Labels, func(label string) bool {
		return s.checkout().IsReplaced(bazellabel.Package(label), bazellabel.Name(label))
	})
}

// IsRetired reports whether a root was generated for an environment that no directive describes any more.
func (s *Selection) IsRetired(label string) bool {
	return s.checkout().IsRetired(bazellabel.Package(label), bazellabel.Name(label))
}

// warnOfUnsynced names the environments of some packages that have files, but no root yet. No selection has them.
func (s *Selection) warnOfUnsynced(ctx context.Context, packages []string) {
	files := map[string]*rule.File{}
	buildFile := func(dir string) *rule.File {
		if files[dir] == nil {
			files[dir] = s.checkout().BuildFile(dir)
		}
		return files[dir]
	}
	// Sync does not see a file that Git ignores, and gives one that fits two roots to only one of them.
	isUnavailable := func(file string) bool {
		return s.usesFile(file) || checkouts{workspace: s.workspace}.ignores(ctx, file)
	}
	var labels []string
	for _, pkg := range slices.Compact(slices.Sorted(slices.Values(packages))) {
		for _, e := range environment.Unsynced(path.Clean(pkg), buildFile, s.checkout().List) {
			if len(e.OwnFiles) > 0 && !slices.ContainsFunc(e.OwnFiles, isUnavailable) {
				labels = append(labels, fmt.Sprintf("%s (%s)", bazellabel.Of(pkg, e.Target), e.OwnFiles[0]))
				s.unsyncedFiles = append(s.unsyncedFiles, e.OwnFiles...)
			}
		}
	}
	if len(labels) > 0 {
		s.Warnings = append(s.Warnings, fmt.Sprintf("these environments have no root yet: %s. To add them, run: %s",
			strings.Join(labels, ", "), syncCommand))
	}
}

// usesFile reports whether a root of the graph has a variable or backend file.
func (s *Selection) usesFile(file string) bool {
	for _, r := range s.Graph.Rules {
		labels := slices.Concat(r.Attribute("var_files").List, r.Attribute("backend_files").List)
		if slices.ContainsFunc(labels, func(label string) bool { return graph.Path(label) == file }) {
			return true
		}
	}
	return false
}

// hasKeptOrder reports whether `# keep` says that a root's after is complete, as it does to sync.
func (s *Selection) hasKeptOrder(label string) bool {
	name := bazellabel.Name(label)
	for _, r := range s.checkout().BuildFile(bazellabel.Package(label)).Rules {
		if comments := r.AttrComments("after"); r.Name() == name && comments != nil {
			return rule.ShouldKeep(&build.Ident{Comments: *comments})
		}
	}
	return false
}

// warnOfUnusedValues names the changed variable and backend files that no root uses.
func (s *Selection) warnOfUnusedValues(ctx context.Context, bazel *graph.Bazel, c Criteria, change *changed.Change) {
	names := change.UnusedValues(s.Graph)
	if len(names) > 0 && len(c.Patterns) > 0 {
		if whole, err := bazel.Load(ctx, nil); err == nil { // a broken package elsewhere must not stop this run
			names = change.UnusedValues(whole)
		}
	}
	names = slices.DeleteFunc(names, func(name string) bool { return slices.Contains(s.unsyncedFiles, name) })
	if len(names) > 0 {
		s.Warnings = append(s.Warnings, fmt.Sprintf("no root uses these changed files, so no plan has their values: %s. "+
			"Name them in var_files or backend_files, or in a %s directive", strings.Join(names, ", "), environment.ShortKeyword))
	}
}
