package changeset

import (
	"cmp"
	"context"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/bazelrc"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/xslices"
)

const extensionName = "tf_repositories"

// pins is what has changed in the configuration of the whole workspace.
type pins struct {
	reasons  map[subject]string
	first    string          // of those
	compared map[string]bool // the files whose statements were compared
	named    []string        // files and directories that MODULE.bazel refers to
	around   []string        // local repositories that enclose the workspace, and ignore it

	libraryFiles  []string // what other extensions and repository rules read
	modules       []string // the names of the repositories of bazel_dep
	needLibraries bool     // our extension reads a file of theirs
}

func (c *Set) comparePins(ctx context.Context) {
	c.pins.reasons, c.pins.compared = map[subject]string{}, map[string]bool{}
	c.compareModuleFile(ctx, c.Path("MODULE.bazel"))
	c.compare(ctx, c.Path(mirrorjson.DefaultName), c.readMirrorJSON) // which MODULE.bazel need not name
	c.compare(ctx, c.Path("MODULE.bazel.lock"), c.readLockfile)
	files := xslices.Map(bazelrc.Files(c.Workspace), filepath.ToSlash)
	for name := range strings.FieldsSeq(".bazelversion .bazelignore REPO.bazel WORKSPACE WORKSPACE.bazel WORKSPACE.bzlmod") {
		files = append(files, c.Path(name))
	}
	c.All = cmp.Or(c.All, c.Describe(c.Within(append(files, c.pins.named...)...)), c.Describe(c.changeAround()))
	c.Libraries = cmp.Or(c.Libraries, c.Describe(c.changedLibraryFile()))
	if c.pins.needLibraries {
		c.All = cmp.Or(c.All, c.Libraries)
	}
	if len(c.pins.reasons) > 0 {
		c.pins.first = slices.Min(slices.Collect(maps.Values(c.pins.reasons)))
	}
}

// compare notes the subjects about which a file says something else than it did.
func (c *Set) compare(ctx context.Context, file string, read func(text string) statements) {
	c.pins.compared[file] = true
	if changed := c.Within(file); changed != file { // unchanged, or behind a link
		c.All = cmp.Or(c.All, c.Describe(changed))
		return
	}
	old, now := read(c.OldText(ctx, file)), read(ReadText(file))
	if c.unread != nil && !IsFile(file) { // what it said is unknown
		c.All = cmp.Or(c.All, c.Describe(file))
	}
	for _, about := range slices.AppendSeq(slices.Collect(maps.Keys(old)), maps.Keys(now)) {
		slices.Sort(old[about])
		slices.Sort(now[about])
		switch {
		case slices.Equal(old[about], now[about]):
		case about == anything:
			c.All = cmp.Or(c.All, c.Describe(file))
		case about == terragruntRelease:
			c.Terragrunt = "Terragrunt changed in " + fsutil.Relative(c.Workspace, file)
		case about == libraries:
			c.Libraries = cmp.Or(c.Libraries, c.Describe(file))
		default:
			c.pins.reasons[about] = c.DescribeIn(about.String(), file)
		}
	}
}

// DescribeIn returns the reason that a file says something else about a provider or a module.
func (c *Set) DescribeIn(what, file string) string {
	shown, _, _ := strings.Cut(what, "?") // a query may hold a token
	return shown + " changed in " + fsutil.Relative(c.Workspace, file)
}

// compareModuleFile compares MODULE.bazel or a file that it includes, and the files that it names.
func (c *Set) compareModuleFile(ctx context.Context, file string) {
	c.compare(ctx, file, c.readModuleFile)
	parsed := ParseStarlark(file, ReadText(file))
	for _, call := range parsed.Rules("module") {
		c.OwnNames = []string{call.AttrString("name"), call.AttrString("repo_name")}
	}
	for _, call := range parsed.Rules("") {
		if dir := call.AttrString("path"); dir != "" { // of a local repository
			c.addRepository(dir)
		}
		if label := call.AttrString("mirror_json"); label != "" {
			c.pins.needLibraries = c.pins.needLibraries || c.IsDeclaredRepository(label)
			c.compare(ctx, c.labelFile(label, c.Path("MODULE.bazel")), c.readMirrorJSON)
			c.versions.top = path.Dir(cmp.Or(c.labelFile(label, c.Path("MODULE.bazel")), c.Path(mirrorjson.DefaultName)))
			call.DelAttr("mirror_json")
		}
		call.DelAttr("provider_locks") // they verify packages, and select none
		call.DelAttr("tflint_config")
	}
	others, rest := splitLibraries(parsed)
	c.noteRepositories(rest)
	for _, named := range c.namedFiles(others) {
		if !IsFile(named) { // a target, or a file that was deleted
			named = path.Dir(named)
		}
		c.pins.libraryFiles = append(c.pins.libraryFiles, named)
	}
	for _, named := range c.namedFiles(rest) {
		switch {
		case strings.HasSuffix(named, ".MODULE.bazel"):
			c.compareModuleFile(ctx, named)
		case strings.HasSuffix(named, ".bzl"): // an extension or a repository rule, which may read files
			for _, loaded := range c.Loaded(named) {
				c.pins.named = append(c.pins.named, loaded)
				c.pins.libraryFiles = append(c.pins.libraryFiles, c.namedFiles(ParseStarlark(loaded, ReadText(loaded)))...)
			}
		case IsFile(named):
			c.pins.named = append(c.pins.named, named)
		default: // a target, such as a toolchain
			c.pins.named = append(c.pins.named, path.Dir(named))
		}
	}
}

var labelSyntax = lazyregexp.New(`^((@[@\w.-]*)?//|:)\S+$`)

func (c *Set) namedFiles(parsed *build.File) (files []string) {
	build.Walk(parsed, func(expr build.Expr, _ []build.Expr) {
		if text, ok := expr.(*build.StringExpr); ok && labelSyntax.MatchString(text.Value) {
			if file := c.labelFile(text.Value, parsed.Path); file != "" {
				files = append(files, file)
			}
		}
	})
	return files
}
