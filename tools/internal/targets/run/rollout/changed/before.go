package changed

import (
	"context"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/lock/affected/changeset"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/model/deployment/committed"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
)

// baseGraph is queryBase, once for the same patterns. The graph is empty after an error.
func (c *Change) baseGraph(ctx context.Context, bazel graph.Bazel, patterns []string) (*graph.Graph, error) {
	key := strings.Join(patterns, " ")
	if g := c.queried[key]; g != nil {
		return g, nil
	}
	if len(patterns) == 0 {
		return &graph.Graph{}, nil
	}
	g, err := c.queryBase(ctx, bazel, patterns)
	if g == nil {
		return &graph.Graph{}, err
	}
	c.queried[key] = g
	return g, err
}

// Base returns the commit that the workspace is compared with.
func (c *Change) Base() string { return c.Diff.Base.Name }

// HasLostFiles reports whether the change has deleted a variable or backend file of a root, which then cannot be built.
func (c *Change) HasLostFiles(d deployment.Deployment) bool {
	isDeleted := func(name string) bool { return c.Status(c.Path(name)) == git.Deleted }
	return slices.ContainsFunc(slices.Concat(d.VarFiles, d.BackendFiles), isDeleted)
}

// Before returns the roots that the revision had. The graph has all of today's roots, and the evaluator is that of the working tree. With
// an error, roots may be missing.
func (c *Change) Before(ctx context.Context, bazel *graph.Bazel, g *graph.Graph, now *deployment.Evaluator) (deployment.Snapshot, error) {
	revision, err := committed.Workspace{Dir: filepath.FromSlash(c.Workspace), Tool: c.options.Tool}.At(ctx, c.Diff.Base.Name)
	if revision == nil {
		return deployment.Snapshot{}, err
	}
	former, errQuery := c.formerDeployments(ctx, bazel, g, revision)
	before, err := revision.Snapshot(ctx, former, now)
	if err != nil {
		return deployment.Snapshot{}, err
	}
	return before, errors.Join(c.Unread(), errQuery)
}

// formerDeployments describes each root of the revision in the cheapest way: by today's rule if its definition has not changed, else by
// the literals in its BUILD file, and else by a query in a copy of the revision.
func (c *Change) formerDeployments(
	ctx context.Context, bazel *graph.Bazel, g *graph.Graph, revision *committed.Revision,
) ([]deployment.Deployment, error) {
	former := map[string]deployment.Deployment{}
	for _, d := range g.Deployments(c.options.Tool) {
		if c.sharedDefinition(c.Path(graph.Package(d.Label))) == "" && c.rootDefinition(d.Label) == "" {
			former[d.Label] = d
		}
	}
	literal, computed := c.formerRoots(ctx)
	for _, label := range literal {
		if _, isUnchanged := former[label]; isUnchanged {
			continue
		}
		former[label] = c.describeWritten(ctx, label, g, revision)
		if d := former[label]; d.UnknownState || d.Module == "" {
			computed = append(computed, allTargets(label))
		}
	}
	slices.Sort(computed)
	computed = slices.Compact(computed)
	base, err := c.baseGraph(ctx, *bazel, computed)
	merged := &graph.Graph{Rules: maps.Clone(g.Rules)} // today's rules stand in for the packages that were not queried
	maps.Copy(merged.Rules, base.Rules)
	for label := range former {
		if wasQueried := err == nil && slices.Contains(computed, allTargets(label)); wasQueried {
			delete(former, label) // with a glob, an unchanged definition may declare other roots today
		}
	}
	for _, label := range base.Roots {
		former[label] = merged.Describe(base.Rules[label], c.options.Tool)
	}
	return slices.Collect(maps.Values(former)), err
}

// allTargets returns the pattern for the package of a label.
func allTargets(label string) string { return bazellabel.Of(bazellabel.Package(label), "*") }

// describeWritten describes a root that has a literal name in the revision's BUILD file.
func (c *Change) describeWritten(ctx context.Context, label string, g *graph.Graph, revision *committed.Revision) deployment.Deployment {
	dir := bazellabel.Package(label)
	split := func(text string) (pkg, name string) { return bazellabel.Split(text, dir, c.OwnNames...) }
	for _, file := range changeset.BuildFiles(c.Path(dir)) {
		parsed := changeset.ParseStarlark(file, c.OldText(ctx, file))
		call := parsed.RuleNamed(bazellabel.Name(label))
		if call == nil {
			continue
		}
		hasKeywordsDict := slices.ContainsFunc(call.Call.List, func(e build.Expr) bool {
			_, isUnary := e.(*build.UnaryExpr)
			return isUnary
		})
		if hasKeywordsDict || !isOurs(parsed, graph.RootKind) {
			break
		}
		d := deployment.Written{Label: label, Attribute: call.Attr, Split: split, IsFile: revision.Has}.Describe()
		if module := g.Rules[bazellabel.Of(split(call.AttrString("module")))]; module != nil && g.Rules[label] != nil {
			if module == g.Module(g.Rules[label]) { // its configuration need not be in the directory of its package
				d.Module = g.Describe(g.Rules[label], c.options.Tool).Module
			}
		}
		return d
	}
	return deployment.Deployment{Label: label}
}
