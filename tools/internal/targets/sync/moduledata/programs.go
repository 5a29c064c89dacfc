package moduledata

import (
	"os"
	"path"
	"slices"
	"strings"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

var (
	// The files of their build tools.
	programManifest = lazyregexp.New(`(^|/)(go\.(mod|sum|work|work\.sum)|Cargo\.(toml|lock)|package(-lock)?\.json|pnpm-lock\.yaml|` +
		`yarn\.lock|tsconfig\.json|pyproject\.toml|requirements[^/]*\.(txt|in)|pom\.xml|build\.gradle)$`)
	// What lets a configuration read files that no expression names: commands, and directories that it packs.
	commandBlock = lazyregexp.New(`\blocal-exec\b|"external"|\bdata\s+external\b|\bsource_(dir|path)\b`)
)

// programFilter tells the files of a program beside a module from the module's own.
type programFilter struct {
	module        *buildtree.Directory
	configuration string // the text of its files
	runsCommands  bool
}

func newProgramFilter(t *buildtree.Tree, d *buildtree.Directory, files []string) programFilter {
	f := programFilter{module: d}
	if slices.ContainsFunc(files, isProgramFile) {
		for _, name := range d.Configuration {
			text, _ := os.ReadFile(t.Abs(path.Join(d.Path, name))) // reading the module has reported an error
			f.configuration += string(text)
		}
		f.runsCommands = commandBlock.MatchString(f.configuration)
	}
	return f
}

func isProgramFile(name string) bool {
	return buildtree.ProgramSource.MatchString(name) || programManifest.MatchString(name)
}

// isForeign reports whether a file belongs to a program. A command of the module may run any file that no other rule builds.
func (f programFilter) isForeign(name string) bool {
	rel, _ := buildtree.Below(f.module.Path, name)
	isTestData := strings.HasPrefix(rel, "testdata/") && f.module.HasProgram()
	if !isProgramFile(rel) && !isTestData || strings.Contains(f.configuration, path.Base(name)) {
		return false
	}
	return !f.runsCommands || isSourceOfOtherRule(f.module, rel)
}

func isSourceOfOtherRule(d *buildtree.Directory, rel string) bool {
	return slices.ContainsFunc(d.AllRules(), func(r *rule.Rule) bool {
		isOurs := d.IsKind(r.Kind(), buildtree.ModuleKind) || buildtree.IsGroup(r.Name())
		found := false
		if srcs := r.Attr("srcs"); srcs != nil && !isOurs {
			build.Walk(srcs, func(e build.Expr, _ []build.Expr) { found = found || buildtree.Includes(e, rel) })
		}
		return found
	})
}
