package buildgen

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/bazelbuild/bazel-gazelle/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/model/environment"
	"rules_tf_mirror/tools/internal/workspace/buildeval"
)

// claim is a use of a path that only works while no package lies between the user and the path.
type claim struct {
	user string // a rule's label, or a file and line
	path string
}

// boundaries knows where a new package would take files from existing rules: labels would become invalid, and globs would
// silently match less. It reads nothing until it is asked, since most runs create no package.
type boundaries struct {
	tree      *tree
	evaluator *buildeval.Workspace
	claims    map[string]claim // by the directory that must not become a package
	inspected map[*directory]bool
}

func newBoundaries(t *tree) *boundaries {
	locate := func(from, text string) (pkg, name string, ok bool) {
		dir, name := (&directory{path: path.Clean(from), config: t.dirs["."].config}).splitLabel(text)
		return (&directory{path: dir}).pkg(), name, dir != ""
	}
	isIgnored := func(name string) bool {
		return t.isIgnored(name) || path.Base(name) == ".git" || slices.Contains(config.ToolDirectories, path.Base(name))
	}
	evaluator := &buildeval.Workspace{Dir: t.top, Locate: locate, IsIgnored: isIgnored}
	return &boundaries{tree: t, evaluator: evaluator, inspected: map[*directory]bool{}}
}

// obstacle returns what a BUILD file in a directory would break. ok is false if there is nothing.
func (b *boundaries) obstacle(d *directory) (c claim, ok bool) {
	if d.isPackage {
		return claim{}, false
	}
	if b.claims == nil {
		b.claims = map[string]claim{}
		b.readLabels()
	}
	for above := b.tree.dirs[path.Dir(d.path)]; ; above = b.tree.dirs[path.Dir(above.path)] {
		if !b.inspected[above] {
			b.inspected[above] = true
			b.readRules(above)
			b.readEmbeds(above)
		}
		if above.file != nil || above.path == "." {
			break
		}
	}
	c, ok = b.claims[d.path]
	return c, ok
}

// add records that a user in the directory from needs a path, and with it the directories in between.
func (b *boundaries) add(user, from, name string) {
	for dir := name; dir != from && dir != "."; dir = path.Dir(dir) {
		if _, exists := b.claims[dir]; !exists && b.tree.dirs[dir] != nil {
			b.claims[dir] = claim{user, name}
		}
	}
}

// addLabel records a string if it is the label of a path in a subdirectory of its package. Strings that only look like
// one, such as a tag or an import path, name nothing that exists.
func (b *boundaries) addLabel(user string, from *directory, text, attribute string) {
	pkg, target := from.splitLabel(text)
	name := path.Join(pkg, target)
	if _, isBelow := below(pkg, name); pkg == "" || !isBelow || strings.HasPrefix(name, "..") || path.IsAbs(name) {
		return
	}
	owner := b.tree.dirs[pkg]
	if owner == nil || !owner.isPackage {
		return
	}
	isDirectory := b.tree.dirs[name] != nil
	switch {
	case slices.Contains([]string{"name", "out", "outs"}, attribute):
		b.add(user, pkg, path.Dir(name))
	case !isDirectory && strings.Contains(target, "/") && b.tree.isRegular(name):
		b.add(user, pkg, name)
	case isDirectory && slices.Contains([]string{"srcs", "data", buildeval.GlobAttribute}, attribute) && !owner.hasTarget(target):
		b.addTree(user, pkg, b.tree.dirs[name])
	}
}

// addTree records a directory that is used with all its contents.
func (b *boundaries) addTree(user, from string, d *directory) {
	b.add(user, from, d.path)
	for _, child := range d.children {
		b.addTree(user, from, child)
	}
}

// readRules records what the rules of a package use, also through macros and globs.
func (b *boundaries) readRules(d *directory) {
	if d.file == nil {
		return
	}
	uses, _ := b.evaluator.Evaluate(d.pkg(), d.file.Content) // readLabels has seen the literals of a file that this cannot parse
	rules := d.rulesByLine()
	// A glob in a variable is also seen by the rule that gets it, which makes the better message.
	slices.SortStableFunc(uses, func(x, y buildeval.Use) int { return cmp.Compare(min(len(y.Rule), 1), min(len(x.Rule), 1)) })
	for _, use := range uses {
		r := rules[use.Line]
		if r != nil && r.Kind() == exportsKind {
			use.Attribute = cmp.Or(use.Attribute, "srcs")
		}
		if !d.followsPackages(r, use.Text) {
			b.addLabel(d.describeUser(r, use.Rule, use.Line), d, use.Text, use.Attribute)
		}
	}
}

// readLabels records the literal labels in all files of Bazel. Loads and repository rules need no exported file, so the
// enclosing package does not show them.
func (b *boundaries) readLabels() {
	for _, d := range b.tree.all {
		if d.file != nil {
			rules := d.rulesByLine()
			eachString(d.file.File, func(text string, line int) {
				if r := rules[line]; strings.Contains(text, ":") && !d.followsPackages(r, text) {
					b.addLabel(d.describeUser(r, "", line), d, text, "")
				}
			})
		}
		for _, name := range d.files {
			if path.Ext(name) == ".bzl" || strings.HasSuffix(name, "MODULE.bazel") || strings.HasPrefix(name, "WORKSPACE") {
				b.readFile(path.Join(d.path, name))
			}
		}
	}
}

// readFile records the labels of a file other than a BUILD file. In a macro, a plain path is relative to the caller.
func (b *boundaries) readFile(name string) {
	content, _ := os.ReadFile(b.tree.abs(name))
	f, err := build.ParseDefault(name, content)
	if err != nil {
		return // Bazel cannot use it either
	}
	eachString(f, func(text string, line int) {
		if strings.Contains(text, ":") || path.Ext(name) != ".bzl" {
			b.addLabel(fmt.Sprintf("%s:%d", name, line), b.tree.owner(name), text, "")
		}
	})
}

// eachString visits the string literals of a file, each with the first line of its top-level statement.
func eachString(f *build.File, visit func(text string, line int)) {
	for _, statement := range f.Stmt {
		start, _ := statement.Span()
		build.Walk(statement, func(e build.Expr, _ []build.Expr) {
			if text, ok := e.(*build.StringExpr); ok {
				visit(text.Value, start.Line)
			}
		})
	}
}

var (
	embedDirective = regexp.MustCompile(`(?m)^[ \t]*//go:embed[ \t]+(.*)$`)
	embedPattern   = regexp.MustCompile("\"[^\"]*\"|`[^`]*`|\\S+")
)

// readEmbeds records what Go files embed. Gazelle has yet to list a new directory in embedsrcs, and would omit a package.
func (b *boundaries) readEmbeds(d *directory) {
	for _, name := range d.files {
		if name = path.Join(d.path, name); path.Ext(name) != ".go" {
			continue
		}
		content, _ := os.ReadFile(b.tree.abs(name))
		for _, directive := range embedDirective.FindAllStringSubmatch(string(content), -1) {
			for _, pattern := range embedPattern.FindAllString(directive[1], -1) {
				pattern = strings.TrimPrefix(strings.Trim(pattern, "\"`"), "all:")
				b.addEmbedded("go:embed in "+name, d, pattern)
			}
		}
	}
}

func (b *boundaries) addEmbedded(user string, d *directory, pattern string) {
	for _, file := range b.tree.filesBelow(d, true) {
		if rel, _ := below(d.path, file); matchesAny([]string{pattern, pattern + "/**"}, rel) {
			b.add(user, d.path, file)
		}
	}
}

// rulesByLine returns the top-level rules by their first line.
func (d *directory) rulesByLine() map[int]*rule.Rule {
	rules := map[int]*rule.Rule{}
	for _, r := range d.allRules() {
		start, _ := d.file.File.Stmt[r.Index()].Span()
		rules[start.Line] = r
	}
	return rules
}

// describeUser names the rule that a statement declares, or else the statement. r may be nil.
func (d *directory) describeUser(r *rule.Rule, evaluatedName string, line int) string {
	if r != nil && r.Name() != "" {
		return d.label(r.Name())
	}
	if evaluatedName != "" {
		return d.label(evaluatedName)
	}
	return fmt.Sprintf("%s:%d", path.Join(d.path, filepath.Base(d.file.Path)), line)
}

// followsPackages reports whether sync itself updates a string of a rule when the packages change. r may be nil.
func (d *directory) followsPackages(r *rule.Rule, text string) bool {
	if r == nil {
		return false
	}
	is := func(kind string) bool { return d.isKind(r.Kind(), kind) }
	if is(lockKind) || is(requirementsTestKind) {
		return true // their paths are no labels
	}
	if !d.writable || r.ShouldKeep() {
		return false
	}
	switch {
	case is(moduleKind):
		head, _ := splitSum(r.Attr("data"))
		_, isGlob := rule.ParseGlobExpr(head)
		isMaintained := slices.Contains(d.rules, r) && (head == nil || isGlob)
		return isMaintained && !slices.Contains(keptStrings(r, "data"), text)
	case is(rootKind):
		_, isGenerated := environment.MarkOf(r)
		return isGenerated && (environment.IsVarFile(text) || environment.IsBackendFile(text))
	case is(exportsKind):
		return slices.ContainsFunc(d.valueExports(), func(l *build.ListExpr) bool { return slices.Contains(r.Args(), build.Expr(l)) })
	}
	return (is(groupKind) || is(globKind)) && isGroup(r.Name())
}

// skippedModules are the directories with a configuration that get no BUILD file.
type skippedModules struct {
	claimed    map[string][]string // directories by the user of their files
	examples   map[string]string   // a file of each user
	updateOnly []string
}

func (s *skippedModules) addClaimed(dir string, c claim) {
	if s.claimed == nil {
		s.claimed = map[string][]string{}
		s.examples = map[string]string{}
	}
	s.claimed[c.user] = append(s.claimed[c.user], dir)
	s.examples[c.user] = cmp.Or(s.examples[c.user], c.path)
}

func (s *skippedModules) report(t *tree, findings *Findings) {
	for _, user := range slices.Sorted(maps.Keys(s.claimed)) {
		dirs := s.claimed[user]
		owner := t.owner(dirs[0])
		rel, _ := below(owner.path, dirs[0])
		findings.warn("%s uses files such as %s, and would lose them to a new package. So these directories get no targets: %s.\n"+
			"    To test one where it is, add to the BUILD file of //%s: tf_module(name = %q, srcs = glob([%q]))\n"+
			"    To have sync maintain it, give it a BUILD file that passes the files on with a filegroup, and run sync again.\n"+
			"    If it needs no targets, add to the BUILD file of //%[4]s: # tf:fixture %[7]s",
			user, s.examples[user], findings.list(dirs), owner.pkg(), owner.freeName(path.Base(rel)+"_module", "module"), rel+"/*.tf", rel)
	}
	if dirs := s.updateOnly; len(dirs) > 0 {
		findings.warn("%s: no targets, because gazelle:generation_mode update_only allows no new BUILD file. Create an empty BUILD.bazel "+
			"in each module and run sync again, or add `# tf:fixture DIRECTORY` to the top-level BUILD file", findings.list(dirs))
	}
}
