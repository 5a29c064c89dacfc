package selection

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/bazelbuild/bazel-gazelle/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/run/rollout/changed"
	"rules_tf_mirror/tools/internal/run/rollout/graph"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// replaced returns the selected roots that stand beside generated environments. Only the BUILD file has the comments that tell.
func (s *Selection) replaced() (labels []string) {
	for _, label := range s.Labels {
		_, name, _ := strings.Cut(label, ":")
		if environment.HasDefaultName(name) && environment.IsReplaced(s.buildFile(label), name) {
			labels = append(labels, label)
		}
	}
	return labels
}

// IsRetired reports whether a root was generated for an environment that no directive describes any more.
func (s *Selection) IsRetired(label string) bool {
	buildFile := func(dir string) *rule.File { return s.buildFile(deployment.Label(dir, "")) }
	return environment.IsRetired(deployment.Package(label), deployment.Name(label), buildFile, s.list)
}

func (s *Selection) list(dir string) (files, dirs []string) {
	dir = filepath.Join(s.workspace, filepath.FromSlash(dir))
	entries, _ := os.ReadDir(dir) // a pattern may name a directory that does not exist
	for _, entry := range entries {
		if fsutil.IsRegular(filepath.Join(dir, entry.Name())) {
			files = append(files, entry.Name())
		} else {
			dirs = append(dirs, entry.Name())
		}
	}
	return files, dirs
}

// hasKeptOrder reports whether `# keep` says that a root's after is complete, as it does to sync.
func (s *Selection) hasKeptOrder(label string) bool {
	_, name, _ := strings.Cut(label, ":")
	for _, r := range s.buildFile(label).Rules {
		if comments := r.AttrComments("after"); r.Name() == name && comments != nil {
			return rule.ShouldKeep(&build.Ident{Comments: *comments})
		}
	}
	return false
}

// buildFile returns the BUILD file of a label's package. It is empty if it cannot be read.
func (s *Selection) buildFile(label string) *rule.File {
	pkg := graph.Package(label)
	for _, base := range []string{"BUILD.bazel", "BUILD"} {
		if f, err := rule.LoadFile(filepath.Join(s.workspace, pkg, base), pkg); err == nil {
			return f
		}
	}
	return rule.EmptyFile("", pkg)
}

// warnOfUnusedValues names the changed variable and backend files that no root uses.
func (s *Selection) warnOfUnusedValues(ctx context.Context, bazel *graph.Bazel, c Criteria, change *changed.Change) {
	names := change.UnusedValues(s.Graph)
	if len(names) > 0 && len(c.Patterns) > 0 {
		if whole, err := bazel.Load(ctx, nil); err == nil { // a broken package elsewhere must not stop this run
			names = change.UnusedValues(whole)
		}
	}
	if len(names) > 0 {
		s.Warnings = append(s.Warnings, fmt.Sprintf("no root uses these changed files, so no plan has their values: %s. "+
			"Name them in var_files or backend_files, or in a %s directive", strings.Join(names, ", "), environment.ShortKeyword))
	}
}
