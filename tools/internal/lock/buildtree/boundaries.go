package buildtree

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/lock/buildeval"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// claim is a use of a path that only works while no package lies between the user and the path.
type claim struct {
	user string // a rule's label, or a file and line
	path string
}

// boundaries knows where a new package would take files from existing rules: labels would become invalid, and globs would
// silently match less. It reads nothing until it is asked, since most runs create no package.
type boundaries struct {
	tree      *Tree
	evaluator *buildeval.Workspace
	claims    map[string]claim // by the directory that must not become a package
	inspected map[*Directory]bool
}

func newBoundaries(t *Tree) *boundaries {
	locate := func(from, text string) (pkg, name string, ok bool) {
		dir, name := (&Directory{Path: path.Clean(from), Config: t.Dirs["."].Config}).SplitLabel(text)
		return (&Directory{Path: dir}).Pkg(), name, dir != ""
	}
	isIgnored := func(name string) bool {
		return t.IsIgnored(name) || path.Base(name) == ".git" || slices.Contains(filekind.ToolDirectories, path.Base(name))
	}
	evaluator := &buildeval.Workspace{Dir: t.Top, Locate: locate, IsIgnored: isIgnored}
	return &boundaries{tree: t, evaluator: evaluator, inspected: map[*Directory]bool{}}
}

// obstacle returns what a BUILD file in a directory would break. ok is false if there is nothing.
func (b *boundaries) obstacle(d *Directory) (c claim, ok bool) {
	if d.IsPackage {
		return claim{}, false
	}
	if b.claims == nil {
		b.claims = map[string]claim{}
		b.readLabels()
	}
	for above := b.tree.Dirs[path.Dir(d.Path)]; ; above = b.tree.Dirs[path.Dir(above.Path)] {
		if !b.inspected[above] {
			b.inspected[above] = true
			b.readRules(above)
			b.readEmbeds(above)
		}
		if above.File != nil || above.Path == "." {
			break
		}
	}
	c, ok = b.claims[d.Path]
	return c, ok
}

// TryPackage gives a directory a BUILD file, unless sync cannot write there or that would break something.
func (t *Tree) TryPackage(d *Directory) {
	if _, isNeeded := t.boundaries.obstacle(d); d.IsWritable && !isNeeded {
		d.IsPackage = true
	}
}

// add records that a user in the directory from needs a path, and with it the directories in between.
func (b *boundaries) add(user, from, name string) {
	for dir := name; dir != from && dir != "."; dir = path.Dir(dir) {
		if _, exists := b.claims[dir]; !exists && b.tree.Dirs[dir] != nil {
			b.claims[dir] = claim{user, name}
		}
	}
}

// addLabel records a string if it is the label of a path in a subdirectory of its package. Strings that only look like
// one, such as a tag or an import path, name nothing that exists.
func (b *boundaries) addLabel(user string, from *Directory, text, attribute string) {
	pkg, target := from.SplitLabel(text)
	name := path.Join(pkg, target)
	if _, isBelow := Below(pkg, name); pkg == "" || !isBelow || strings.HasPrefix(name, "..") || path.IsAbs(name) {
		return
	}
	owner := b.tree.Dirs[pkg]
	if owner == nil || !owner.IsPackage {
		return
	}
	isDirectory := b.tree.Dirs[name] != nil
	switch {
	case slices.Contains([]string{"name", "out", "outs"}, attribute):
		b.add(user, pkg, path.Dir(name))
	case !isDirectory && strings.Contains(target, "/") && b.tree.IsRegular(name):
		b.add(user, pkg, name)
	case isDirectory && slices.Contains([]string{"srcs", "data", buildeval.GlobAttribute}, attribute) && !owner.HasTarget(target):
		b.addTree(user, pkg, b.tree.Dirs[name])
	}
}

// addTree records a directory that is used with all its contents.
func (b *boundaries) addTree(user, from string, d *Directory) {
	b.add(user, from, d.Path)
	for _, child := range d.Children {
		b.addTree(user, from, child)
	}
}

// readRules records what the rules of a package use, also through macros and globs.
func (b *boundaries) readRules(d *Directory) {
	if d.File == nil {
		return
	}
	uses, _ := b.evaluator.Evaluate(d.Pkg(), d.File.Content) // readLabels has seen the literals of a file that this cannot parse
	rules := d.rulesByLine()
	// A glob in a variable is also seen by the rule that gets it, which makes the better message.
	slices.SortStableFunc(uses, func(x, y buildeval.Use) int { return cmp.Compare(min(len(y.Rule), 1), min(len(x.Rule), 1)) })
	for _, use := range uses {
		r := rules[use.Line]
		if r != nil && r.Kind() == ExportsKind {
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
	for _, d := range b.tree.All {
		if d.File != nil {
			rules := d.rulesByLine()
			eachString(d.File.File, func(text string, line int) {
				if r := rules[line]; strings.Contains(text, ":") && !d.followsPackages(r, text) {
					b.addLabel(d.describeUser(r, "", line), d, text, "")
				}
			})
		}
		for _, name := range d.Files {
			if path.Ext(name) == ".bzl" || strings.HasSuffix(name, "MODULE.bazel") || strings.HasPrefix(name, "WORKSPACE") {
				b.readFile(path.Join(d.Path, name))
			}
		}
	}
}

// readFile records the labels of a file other than a BUILD file. In a macro, a plain path is relative to the caller.
func (b *boundaries) readFile(name string) {
	content, _ := os.ReadFile(b.tree.Abs(name))
	f, err := build.ParseDefault(name, content)
	if err != nil {
		return // Bazel cannot use it either
	}
	eachString(f, func(text string, line int) {
		if strings.Contains(text, ":") || path.Ext(name) != ".bzl" {
			b.addLabel(fmt.Sprintf("%s:%d", name, line), b.tree.Owner(name), text, "")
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
	embedDirective = lazyregexp.New(`(?m)^[ \t]*//go:embed[ \t]+(.*)$`)
	embedPattern   = lazyregexp.New("\"[^\"]*\"|`[^`]*`|\\S+")
)

// readEmbeds records what Go files embed. Gazelle has yet to list a new directory in embedsrcs, and would omit a package.
func (b *boundaries) readEmbeds(d *Directory) {
	for _, name := range d.Files {
		if name = path.Join(d.Path, name); path.Ext(name) != ".go" {
			continue
		}
		content, _ := os.ReadFile(b.tree.Abs(name))
		for _, directive := range embedDirective.FindAllStringSubmatch(string(content), -1) {
			for _, pattern := range embedPattern.FindAllString(directive[1], -1) {
				pattern = strings.TrimPrefix(strings.Trim(pattern, "\"`"), "all:")
				b.addEmbedded("go:embed in "+name, d, pattern)
			}
		}
	}
}

func (b *boundaries) addEmbedded(user string, d *Directory, pattern string) {
	for _, file := range b.tree.FilesBelow(d, true) {
		if rel, _ := Below(d.Path, file); MatchesAny([]string{pattern, pattern + "/**"}, rel) {
			b.add(user, d.Path, file)
		}
	}
}

// rulesByLine returns the top-level rules by their first line.
func (d *Directory) rulesByLine() map[int]*rule.Rule {
	rules := map[int]*rule.Rule{}
	for _, r := range d.AllRules() {
		start, _ := d.File.File.Stmt[r.Index()].Span()
		rules[start.Line] = r
	}
	return rules
}

// describeUser names the rule that a statement declares, or else the statement. r may be nil.
func (d *Directory) describeUser(r *rule.Rule, evaluatedName string, line int) string {
	if r != nil && r.Name() != "" {
		return d.Label(r.Name())
	}
	if evaluatedName != "" {
		return d.Label(evaluatedName)
	}
	return fmt.Sprintf("%s:%d", path.Join(d.Path, filepath.Base(d.File.Path)), line)
}

// followsPackages reports whether sync itself updates a string of a rule when the packages change. r may be nil.
func (d *Directory) followsPackages(r *rule.Rule, text string) bool {
	if r == nil {
		return false
	}
	is := func(kind string) bool { return d.IsKind(r.Kind(), kind) }
	if is(LockKind) || is(RequirementsTestKind) {
		return true // their paths are no labels
	}
	if !d.IsWritable || r.ShouldKeep() {
		return false
	}
	switch {
	case is(ModuleKind):
		head, _ := SplitSum(r.Attr("data"))
		_, isGlob := rule.ParseGlobExpr(head)
		isMaintained := slices.Contains(d.ModuleRules, r) && (head == nil || isGlob)
		return isMaintained && !slices.Contains(KeptStrings(r, "data"), text)
	case is(RootKind):
		_, isGenerated := environment.MarkOf(r)
		return isGenerated && (environment.IsVarFile(text) || environment.IsBackendFile(text))
	case is(ExportsKind):
		return slices.ContainsFunc(d.ValueExports(), func(l *build.ListExpr) bool { return slices.Contains(r.Args(), build.Expr(l)) })
	}
	return (is(GroupKind) || is(GlobKind)) && IsGroup(r.Name())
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

func (s *skippedModules) report(t *Tree, findings *Findings) {
	for _, user := range slices.Sorted(maps.Keys(s.claimed)) {
		dirs := s.claimed[user]
		owner := t.Owner(dirs[0])
		rel, _ := Below(owner.Path, dirs[0])
		findings.Warn("%s uses files such as %s, and would lose them to a new package. So these directories get no targets: %s.\n"+
			"    To test one where it is, add to the BUILD file of //%s: tf_module(name = %q, srcs = glob([%q]))\n"+
			"    To have sync maintain it, give it a BUILD file that passes the files on with a filegroup, and run sync again.\n"+
			"    If it needs neither targets nor locked versions, add to the BUILD file of //%[4]s: # tf:fixture %[7]s",
			user, s.examples[user], findings.List(dirs), owner.Pkg(), owner.FreeName(path.Base(rel)+"_module", "module"), rel+"/*.tf", rel)
	}
	if dirs := s.updateOnly; len(dirs) > 0 {
		findings.Warn("%s: no targets, because gazelle:generation_mode update_only allows no new BUILD file. Create an empty BUILD.bazel "+
			"in each module and run sync again. If one needs neither targets nor locked versions, "+
			"add `# tf:fixture DIRECTORY` to the top-level BUILD file", findings.List(dirs))
	}
}
