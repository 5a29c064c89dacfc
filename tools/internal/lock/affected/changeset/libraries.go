package changeset

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/bazelbuild/buildtools/build"
	"github.com/bazelbuild/buildtools/labels"
)

// splitLibraries divides the statements of a module file into those about other extensions and repository rules, and the rest.
func splitLibraries(parsed *build.File) (others, rest *build.File) {
	others, rest = &build.File{Path: parsed.Path}, &build.File{Path: parsed.Path}
	proxies := map[string]bool{}
	for _, statement := range parsed.Stmt {
		if assignment, ok := statement.(*build.AssignExpr); ok && isOtherProxy(assignment.RHS) {
			proxies[build.FormatString(assignment.LHS)] = true
		}
		if call, ok := statement.(*build.CallExpr); ok && proxies[receiver(call)] {
			others.Stmt = append(others.Stmt, statement)
		} else {
			rest.Stmt = append(rest.Stmt, statement)
		}
	}
	return others, rest
}

// isOtherProxy reports whether an expression gives access to an extension or a repository rule that is not one of these rules.
func isOtherProxy(expr build.Expr) bool {
	call, ok := expr.(*build.CallExpr)
	if !ok || strings.Contains(build.FormatString(call), "//tf:extensions.bzl") {
		return false
	}
	return slices.Contains([]string{"use_extension", "use_repo_rule"}, build.FormatString(call.X))
}

// receiver returns the proxy that a call is about: x in x.tag(), x() and use_repo(x).
func receiver(call *build.CallExpr) string {
	name, _, _ := strings.Cut(build.FormatString(call.X), ".")
	if name == "use_repo" && len(call.List) > 0 {
		return build.FormatString(call.List[0])
	}
	return name
}

// noteRepositories remembers the modules that a module file depends on, and whether our own tags name a file of another repository.
func (c *Set) noteRepositories(rest *build.File) {
	for _, call := range rest.Rules("") {
		if call.Kind() == "bazel_dep" {
			c.pins.modules = append(c.pins.modules, cmp.Or(call.AttrString("repo_name"), call.AttrString("name")))
		}
		if isTag := strings.Contains(call.Kind(), "."); !isTag {
			continue
		}
		build.Walk(call.Call, func(expr build.Expr, _ []build.Expr) {
			if text, ok := expr.(*build.StringExpr); ok && strings.HasPrefix(text.Value, "@") && c.IsDeclaredRepository(text.Value) {
				c.pins.needLibraries = true
			}
		})
	}
}

// IsDeclaredRepository reports whether a label is in a repository that an extension or a repository rule may have declared.
func (c *Set) IsDeclaredRepository(label string) bool {
	name := labels.Parse(label).Repository
	return name != "" && !slices.Contains(slices.Concat(c.pins.modules, c.OwnNames, []string{"bazel_tools"}), name)
}

// companions are the files that an extension reads besides the one that it is given.
var companions = map[string][]string{
	"go.mod":     {"go.sum"},
	"go.work":    {"go.mod", "go.sum", "go.work.sum"},
	"Cargo.toml": {"Cargo.lock", "Cargo.toml"},
}

// changedLibraryFile returns a changed file among those that other extensions read.
func (c *Set) changedLibraryFile() string {
	if file := c.Within(c.pins.libraryFiles...); file != "" {
		return file
	}
	for _, named := range c.pins.libraryFiles {
		for _, file := range Below(c.Changed, path.Dir(named)) {
			if slices.Contains(companions[path.Base(named)], path.Base(file)) {
				return file
			}
		}
	}
	return ""
}
