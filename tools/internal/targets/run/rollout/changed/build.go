package changed

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/lock/affected/changeset"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
)

// buildEdit has the names of the roots whose rules differ between two versions of a BUILD file.
type buildEdit map[string]bool

// compareBuildFiles finds the BUILD files whose changes concern single roots. Environments share a file, in which sync
// also records their versions.
func (c *Change) compareBuildFiles(ctx context.Context) {
	c.edits = map[string]buildEdit{}
	for _, file := range c.Changed {
		if !fsutil.IsBuildFile(file) || c.Status(file) == git.Added || c.Status(file) == git.Deleted || c.Target(file) != "" {
			continue
		}
		oldRoots, oldRest, isOldValid := splitBuildFile(file, c.OldText(ctx, file))
		roots, rest, isValid := splitBuildFile(file, changeset.ReadText(file))
		if !isOldValid || !isValid || oldRest != rest {
			continue
		}
		c.edits[file] = buildEdit{}
		for name, text := range roots {
			c.edits[file][name] = text != oldRoots[name]
		}
	}
}

// splitBuildFile returns the text of each root with a literal name, and that of whatever else may affect a plan.
func splitBuildFile(file, text string) (roots map[string]string, rest string, isValid bool) {
	parsed, err := build.ParseBuild(file, []byte(text))
	if err != nil {
		return nil, "", false
	}
	roots = map[string]string{}
	var others strings.Builder
	for _, statement := range parsed.Stmt {
		if call, ok := statement.(*build.CallExpr); ok {
			switch rule := build.NewRule(call); {
			case rule.Kind() == graph.RootKind && rule.ExplicitName() != "" && isOurs(parsed, graph.RootKind):
				roots[rule.ExplicitName()] = build.FormatString(call)
				continue
			case rule.Kind() == "exports_files", rule.Kind() == "tf_providers_lock":
				continue
			case rule.Kind() == graph.ModuleKind && isOurs(parsed, graph.ModuleKind): // these serve its checks
				rule.DelAttr("providers")
				rule.DelAttr("remote_modules")
			}
		}
		others.WriteString(build.FormatString(statement) + "\n")
	}
	return roots, others.String(), true
}

// isOurs reports whether a symbol is that of these rules. A wrapper of the same name may declare any roots.
func isOurs(f *build.File, symbol string) bool {
	return slices.ContainsFunc(f.Stmt, func(statement build.Expr) bool {
		load, ok := statement.(*build.LoadStmt)
		return ok && strings.HasPrefix(load.Module.Value, "@") && strings.HasSuffix(load.Module.Value, "//tf:defs.bzl") &&
			slices.ContainsFunc(load.To, func(name *build.Ident) bool { return name.Name == symbol })
	})
}

// sharedDefinition is definition, without the changes that concern single roots.
func (c *Change) sharedDefinition(dir string) string {
	file := c.definition(dir)
	if _, concernsRoots := c.edits[file]; !concernsRoots {
		return file
	}
	for _, other := range c.Loaded(changeset.BuildFiles(dir)...) {
		if changed := c.Within(other); changed != "" && changed != file {
			return changed
		}
	}
	return ""
}

// rootDefinition returns the BUILD file of a root if the root's own rule has changed.
func (c *Change) rootDefinition(label string) string {
	files := changeset.BuildFiles(path.Join(c.Workspace, graph.Package(label)))
	return xslices.Find(files, func(file string) bool { return c.edits[file][bazellabel.Name(label)] })
}
