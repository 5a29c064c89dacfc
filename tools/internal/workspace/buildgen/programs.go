package buildgen

import (
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/bazelbuild/bazel-gazelle/rule"
	"github.com/bazelbuild/buildtools/build"
)

var (
	// Sources of the languages that have rules of their own. Shell scripts are not among them: they mostly serve the module.
	programSource = regexp.MustCompile(`\.(go|proto|pyi?|java|kts?|scala|groovy|clj|rs|c|cc|cpp|cxx|h|hh|hpp|m|mm|swift|cs|fs|` +
		`[cm]?[jt]s|[jt]sx|rb|php|dart|hs|exs?|erl|zig)$`)
	// The files of their build tools.
	programManifest = regexp.MustCompile(`(^|/)(go\.(mod|sum|work|work\.sum)|Cargo\.(toml|lock)|package(-lock)?\.json|pnpm-lock\.yaml|` +
		`yarn\.lock|tsconfig\.json|pyproject\.toml|requirements[^/]*\.(txt|in)|pom\.xml|build\.gradle)$`)
	// What lets a configuration read files that no expression names: commands, and directories that it packs.
	commandBlock = regexp.MustCompile(`\blocal-exec\b|"external"|\bdata\s+external\b|\bsource_(dir|path)\b`)
)

// hasProgram reports whether Gazelle may name a target of another language after the directory.
func (d *directory) hasProgram() bool { return slices.ContainsFunc(d.files, programSource.MatchString) }

// programFilter tells the files of a program beside a module from the module's own.
type programFilter struct {
	module        *directory
	configuration string // the text of its files
	runsCommands  bool
}

func newProgramFilter(t *tree, d *directory, files []string) programFilter {
	f := programFilter{module: d}
	if slices.ContainsFunc(files, isProgramFile) {
		for _, name := range d.configuration {
			text, _ := os.ReadFile(t.abs(path.Join(d.path, name))) // reading the module has reported an error
			f.configuration += string(text)
		}
		f.runsCommands = commandBlock.MatchString(f.configuration)
	}
	return f
}

func isProgramFile(name string) bool {
	return programSource.MatchString(name) || programManifest.MatchString(name)
}

// isForeign reports whether a file belongs to a program. A command of the module may run any file that no other rule builds.
func (f programFilter) isForeign(name string) bool {
	rel, _ := below(f.module.path, name)
	isTestData := strings.HasPrefix(rel, "testdata/") && f.module.hasProgram()
	if !isProgramFile(rel) && !isTestData || strings.Contains(f.configuration, path.Base(name)) {
		return false
	}
	return !f.runsCommands || f.module.isSourceOfOtherRule(rel)
}

func (d *directory) isSourceOfOtherRule(rel string) bool {
	return slices.ContainsFunc(d.allRules(), func(r *rule.Rule) bool {
		isOurs := d.isKind(r.Kind(), moduleKind) || isGroup(r.Name())
		found := false
		if srcs := r.Attr("srcs"); srcs != nil && !isOurs {
			build.Walk(srcs, func(e build.Expr, _ []build.Expr) { found = found || includes(e, rel) })
		}
		return found
	})
}

// warnOfGeneratedSources reports the tf_module rules with configuration that Bazel builds, whose providers sync cannot see.
func warnOfGeneratedSources(t *tree, d *directory, findings *Findings) {
	for _, r := range d.rulesOf(moduleKind) {
		srcs := r.Attr("srcs")
		if srcs == nil || isKept(r, "srcs") {
			continue
		}
		build.Walk(srcs, func(e build.Expr, _ []build.Expr) {
			text, ok := e.(*build.StringExpr)
			if !ok {
				return
			}
			if pkg, name := t.lookUp(d, text.Value); pkg != nil && pkg.isGenerated(name) {
				findings.warn("%s has %s in srcs, which sync cannot read. Add a provider that only generated files need by hand: as a string "+
					"in the mirror_json file or in mirror, and to providers of the module and its roots if they have that attribute. "+
					"`# keep` after srcs silences this warning", d.label(r.Name()), text.Value)
			}
		})
	}
}

// isGenerated reports whether a name is that of an output, or of a rule that may have one.
func (d *directory) isGenerated(name string) bool {
	isFilegroup := slices.ContainsFunc(d.rulesOf(groupKind), func(r *rule.Rule) bool { return r.Name() == name })
	return d.hasTarget(name) && !isFilegroup
}
