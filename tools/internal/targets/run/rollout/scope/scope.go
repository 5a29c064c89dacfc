// Package scope finds the root modules that a command line selects, and orders them.
package scope

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/run/rollout/changed"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

const syncCommand = "bazel run //:sync"

// Criteria narrow the roots of a workspace.
type Criteria struct {
	Patterns []string
	Caller   string // the directory that patterns are relative to

	Changed  string   // a revision
	Pending  []string // with Changed, roots that are selected with their readers, even if they have not changed
	Reverted []string // with Changed, further commits to compare with
	// Options returns the tool and what is known of remote modules, for Changed.
	Options func() (config.Options, error)

	Planned *Planned
}

// Planned describes a directory of plans.
type Planned struct {
	Dir             string
	Labels, Deleted []string
}

// Selection is the selected roots, and the JSON of `roots list`.
type Selection struct {
	Schema  int                `json:"schema"`
	Layers  [][]summary.Result `json:"layers"`
	Deleted []string           `json:"deleted"`

	Graph    *graph.Graph    `json:"-"`
	Change   *changed.Change `json:"-"` // nil without Criteria.Changed
	Labels   []string        `json:"-"`
	Warnings []string        `json:"-"`

	reasons   map[string]string
	workspace string
	evaluator *deployment.Evaluator

	unsyncedFiles []string // of environments without a root
}

// Select queries Bazel for the roots that meet the criteria.
func Select(ctx context.Context, bazel *graph.Bazel, c Criteria) (*Selection, error) {
	others := checkouts{workspace: bazel.Workspace, patterns: c.absolutePatterns(bazel.Workspace)}
	g, err := others.load(ctx, bazel)
	if err != nil {
		return nil, withUnsynced(ctx, err, others)
	}
	s := &Selection{Schema: 1, Layers: [][]summary.Result{}, Deleted: []string{}, Graph: g, Labels: g.Roots}
	s.workspace = bazel.Workspace
	if len(g.Roots) == 0 {
		if len(c.Patterns) > 0 {
			return nil, fmt.Errorf("no tf_root_module matches %s%s", strings.Join(c.Patterns, " "), c.rootsBeside(ctx, bazel))
		}
		s.Warnings = append(s.Warnings, "the workspace has no tf_root_module. For a root module without a backend block, "+
			"add `# tf:root` to its BUILD file and run: "+syncCommand)
	}
	s.warnOfUnsynced(ctx, packagesOf(g.Roots))
	switch {
	case c.Changed != "":
		err = s.keepChanged(ctx, bazel, c)
	case c.Planned != nil:
		err = s.keepPlanned(c)
	}
	if err != nil {
		return nil, err
	}
	for _, label := range s.replaced() {
		s.Warnings = append(s.Warnings, environment.Replaced(label))
	}
	return s, s.order()
}

// withUnsynced adds to a failed query what may explain it: a pattern names an environment that sync has not added yet.
func withUnsynced(ctx context.Context, err error, c checkouts) error {
	s := &Selection{workspace: c.workspace, Graph: &graph.Graph{}}
	s.warnOfUnsynced(ctx, packagesOf(c.patterns))
	if len(s.Warnings) == 0 {
		return err
	}
	return fmt.Errorf("%w\n%s", err, s.Warnings[0])
}

func packagesOf(labels []string) (packages []string) {
	for _, label := range labels {
		if pkg := graph.Package(label); strings.HasPrefix(label, "//") && fs.ValidPath(cmp.Or(pkg, ".")) {
			packages = append(packages, pkg)
		}
	}
	return packages
}

// absolutePatterns resolves patterns against the caller's working directory, as Bazel does.
func (c Criteria) absolutePatterns(workspace string) (patterns []string) {
	dir, _ := filepath.Rel(workspace, c.Caller)
	return xslices.Map(c.Patterns, func(pattern string) string { return bazellabel.AbsolutePattern(pattern, filepath.ToSlash(dir)) })
}

// rootsBeside names the roots in the packages of the patterns, since //stacks/app is the module and none of its roots.
func (c Criteria) rootsBeside(ctx context.Context, bazel *graph.Bazel) string {
	var packages []string
	for _, pattern := range c.absolutePatterns(bazel.Workspace) {
		if strings.HasPrefix(pattern, "//") && !strings.Contains(pattern, "...") {
			packages = append(packages, bazellabel.Of(bazellabel.Package(pattern), "all"))
		}
	}
	if len(packages) == 0 {
		return ""
	}
	roots, _ := bazel.Roots(ctx, packages) // only advice depends on it
	if len(roots) == 0 {
		return ""
	}
	return fmt.Sprintf(". The roots there are %s, or together %s", strings.Join(roots, ", "), strings.Join(packages, " "))
}

func (s *Selection) keepChanged(ctx context.Context, bazel *graph.Bazel, c Criteria) error {
	options, err := c.Options()
	if err != nil {
		return err
	}
	change, err := changed.Since(ctx, bazel.Workspace, c.Changed, options)
	if err != nil {
		return err
	}
	change.Caller = c.Caller
	s.Change = change
	s.reasons = change.Select(s.Graph)
	for _, commit := range c.Reverted {
		reverted, err := changed.Since(ctx, bazel.Workspace, commit, options)
		if err != nil {
			return err
		}
		reverted.Caller = c.Caller
		for label, reason := range reverted.Select(s.Graph) {
			s.reasons[label] = cmp.Or(s.reasons[label], reason)
		}
	}
	if err := s.addPending(c); err != nil {
		return err
	}
	s.Labels = slices.Sorted(maps.Keys(s.reasons))
	s.warnOfUnusedValues(ctx, bazel, c, change)
	s.warnOfReaders(options)
	deleted, err := change.Deleted(ctx, bazel, s.Graph)
	if err != nil { // the change may be the repair of that revision
		s.Warnings = append(s.Warnings, fmt.Sprintf("the list of deleted roots may be incomplete: %v", err))
	}
	s.Deleted = append(s.Deleted, deleted...)
	return nil
}

func (s *Selection) keepPlanned(c Criteria) error {
	s.Labels = nil
	s.Deleted = c.Planned.Deleted
	for _, label := range c.Planned.Labels {
		if slices.Contains(s.Graph.Roots, label) {
			s.Labels = append(s.Labels, label)
		} else if len(c.Patterns) == 0 {
			return fmt.Errorf("%s has a plan for %s, which does not exist. Check out the commit that was planned", c.Planned.Dir, label)
		}
	}
	if len(s.Labels) == 0 && len(c.Patterns) > 0 {
		return fmt.Errorf("%s has no plan for %s", c.Planned.Dir, strings.Join(c.Patterns, " "))
	}
	return nil
}

func (s *Selection) order() error {
	layers, err := s.Graph.Layers(s.Labels)
	for _, layer := range layers {
		var roots []summary.Result
		for _, node := range layer {
			roots = append(roots, summary.Result{Node: node, Reason: s.reasons[node.Label]})
		}
		s.Layers = append(s.Layers, roots)
	}
	return err
}

// CheckRunnable refuses roots that environments have replaced, and those that would behave differently than under
// `bazel run`.
func (s *Selection) CheckRunnable() error {
	if labels := s.replaced(); len(labels) > 0 {
		return fmt.Errorf("refusing to run %s, which environments have replaced. Delete it, or add `# keep` above it", strings.Join(labels, ", "))
	}
	for _, label := range s.Labels {
		if len(s.Graph.Rules[label].Attribute("args").List) > 0 {
			return fmt.Errorf("%s has args, which only `bazel run` passes. Use var_files, tfvars, or TF_CLI_ARGS_plan in env", label)
		}
	}
	return nil
}
