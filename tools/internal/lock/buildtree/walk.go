package buildtree

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	gazelle "github.com/bazel-contrib/bazel-gazelle/v2/config"
	"github.com/bazel-contrib/bazel-gazelle/v2/resolve"
	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/bazel-contrib/bazel-gazelle/v2/walk"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/bazelignore"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// readTree walks a workspace, and shows each BUILD file to the configurer of directives.
func readTree(ctx context.Context, o Options, directives *directivesConfigurer, findings *Findings) (*Tree, error) {
	if err := bazelignore.CheckSize(o.Dir); err != nil { // Gazelle reads it without a limit
		return nil, err
	}
	tracked, absent, err := readIndex(ctx, o)
	if err != nil {
		return nil, err
	}
	survey, err := findRelated(ctx, o, tracked)
	if err != nil {
		return nil, err
	}
	tracked = tracked.within(survey.related)
	newTree := func() *Tree {
		return &Tree{
			Top: o.Dir, Tool: o.Tool, MirrorJSON: o.MirrorJSON, Dirs: map[string]*Directory{}, tracked: tracked, Ignored: survey.ignored,
			related: survey.related, unlisted: survey.unlisted, hasRules: survey.hasRules, ignoredByGit: maps.Clone(survey.ignored),
			syntaxErrors: map[string][]string{}, Staged: o.Staged,
		}
	}
	t := newTree()
	excluded, err := t.walk(ctx, nil, directives, findings)
	if err == nil && len(excluded) > 0 { // Gazelle reads only its own form of the directive before it descends
		t = newTree()
		*findings = Findings{}
		*directives = directivesConfigurer{findings: findings}
		_, err = t.walk(ctx, excluded, directives, findings)
	}
	if err != nil {
		return nil, err
	}
	if t.Dirs["."] == nil {
		return nil, fmt.Errorf("an exclude directive excludes all of %s", o.Dir)
	}
	slices.SortFunc(t.All, func(a, b *Directory) int { return strings.Compare(a.Pkg(), b.Pkg()) })
	t.linkChildren()
	t.excluded = excluded
	t.whole = sync.OnceValue(func() *Tree {
		o.OnlyFor = nil
		whole, _ := Load(ctx, o, &Findings{}) // the same steps have just succeeded
		return cmp.Or(whole, &Tree{})
	})
	t.submodules = findSubmodules(t.Top)
	t.isUnabridged = o.Unabridged
	t.Absent = absent
	t.Dirs["."].IsPackage = true
	t.boundaries = newBoundaries(t)
	for _, d := range t.All {
		d.classifyFiles(o.Tool)
	}
	return t, nil
}

func (t *Tree) linkChildren() {
	for _, d := range t.All[1:] {
		parent := t.Dirs[path.Dir(d.Path)]
		parent.Children = append(parent.Children, d)
	}
}

func (d *Directory) classifyFiles(tool provider.Tool) {
	d.Configuration = slices.DeleteFunc(slices.Clone(d.Files), func(name string) bool { return !filekind.IsConfiguration(name, tool) })
	d.HasTestFiles = slices.ContainsFunc(d.Files, func(name string) bool { return filekind.IsTest(name, tool) })
}

// walk records the directories outside the excluded patterns, and returns the patterns of the tf:exclude directives and of the vendor
// directories among them.
func (t *Tree) walk(ctx context.Context, excluded []string, directives *directivesConfigurer, findings *Findings) ([]string, error) {
	log.SetFlags(0) // Gazelle logs some mistakes itself, such as an invalid pattern
	c, common, walker := gazelle.New(), &gazelle.CommonConfigurer{}, &walk.Configurer{}
	flags := flag.NewFlagSet("sync", flag.ContinueOnError)
	common.RegisterFlags(flags, "update", c)
	walker.RegisterFlags(flags, "update", c)
	args := []string{"-repo_root", t.Top}
	for _, pattern := range append(t.excludedDirectories(), excluded...) {
		args = append(args, "-exclude", pattern)
	}
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	if err := common.CheckFlags(flags, c); err != nil {
		return nil, err
	}
	if err := walker.CheckFlags(flags, c); err != nil {
		return nil, err
	}
	dirs, mode := []string{t.Top}, walk.VisitAllUpdateSubdirsMode
	for dir := range t.related {
		dirs, mode = append(dirs, t.Abs(dir)), walk.UpdateDirsMode
	}
	directives.cache = walk.NewCache(c)
	prefix := &prefixConfigurer{own: directives.KnownDirectives(), findings: findings, ignored: map[string]bool{}}
	configurers := []gazelle.Configurer{
		prefix, lenientConfigurer{common, findings}, walker, lenientConfigurer{&resolve.Configurer{}, findings}, directives,
	}
	err := walk.Walk(ctx, c, configurers, directives.cache, dirs, mode, func(args walk.WalkFuncArgs) (walk.WalkFuncResult, error) {
		args.Update = args.Update && !prefix.ignored[args.Rel]
		t.visit(args)
		return walk.WalkFuncResult{}, nil
	})
	if ctx.Err() != nil { // the tree is incomplete
		return nil, ctx.Err()
	}
	if err != nil {
		t.addWalkErrors(err, findings)
	}
	return append(prefix.excluded, t.vendorDirectories()...), nil
}

// lenientConfigurer turns the errors of one of Gazelle's configurers into warnings, because a malformed directive may be meant for
// another language. It applies the directives one at a time, because Gazelle skips those that follow a malformed map_kind.
type lenientConfigurer struct {
	gazelle.Configurer
	findings *Findings
}

func (l lenientConfigurer) Configure(ctx context.Context, args gazelle.ConfigureArgs) error {
	f := args.File
	if f == nil || len(f.Directives) == 0 {
		return l.Configurer.Configure(ctx, args)
	}
	for _, directive := range f.Directives {
		args.File = &rule.File{Directives: []rule.Directive{directive}}
		if err := l.Configurer.Configure(ctx, args); err != nil {
			l.findings.Warn("%s: %v", path.Join(args.Rel, filepath.Base(f.Path)), err)
		}
	}
	return nil
}

// addWalkErrors makes a problem of each line of Gazelle's errors, and remembers the syntax errors for FindConflicts.
func (t *Tree) addWalkErrors(err error, findings *Findings) {
	if joined, isJoined := err.(interface{ Unwrap() []error }); isJoined {
		for _, err := range joined.Unwrap() {
			t.addWalkErrors(err, findings)
		}
		return
	}
	// A directive such as gazelle:prefix is for another language, and prefixConfigurer reports ours. The error has no type.
	if strings.Contains(err.Error(), ": unknown directive: gazelle:") {
		return
	}
	lines := strings.Split(strings.ReplaceAll(err.Error(), t.Top+string(filepath.Separator), ""), "\n")
	findings.Problems = append(findings.Problems, lines...)
	if syntax, isSyntax := errors.AsType[build.ParseError](err); isSyntax {
		t.syntaxErrors[fsutil.Relative(t.Top, syntax.Filename)] = lines
	}
}

// visit records a directory. With `generation_mode update_only`, args include the subdirectories without a BUILD file.
func (t *Tree) visit(args walk.WalkFuncArgs) {
	add := func(name string) *Directory {
		name = t.asCommitted(path.Join(".", args.Rel, name))
		if t.Dirs[name] == nil {
			t.Dirs[name] = &Directory{Path: name, Config: args.Config}
			t.All = append(t.All, t.Dirs[name])
		}
		return t.Dirs[name]
	}
	d := add(".")
	d.File, d.generated = args.File, args.GenFiles
	d.IsPackage = d.File != nil || slices.ContainsFunc(args.RegularFiles, args.Config.IsValidBuildFileName)
	if i := slices.IndexFunc(args.RegularFiles, args.Config.IsValidBuildFileName); i >= 0 && d.File == nil {
		d.BrokenFile = path.Join(d.Path, args.RegularFiles[i])
	}
	d.IsWritable = args.Update && isPackageName(d.Path) && !hasByteOrderMark(d.File)
	for _, name := range args.Subdirs {
		if t.isUnrelated(path.Join(args.Rel, name)) {
			parent := add(path.Dir(name))
			parent.skipped = append(parent.skipped, path.Base(t.asCommitted(path.Join(args.Rel, name))))
		} else {
			add(name)
		}
	}
	for _, name := range args.RegularFiles {
		if file := t.asCommitted(path.Join(args.Rel, name)); !t.Ignored[file] && !t.IsStray(file) {
			parent := add(path.Dir(name))
			parent.Files = append(parent.Files, path.Base(file))
		}
	}
	d.IsPackage = d.IsPackage || d.IsWritable && t.HasScriptAsBuildFile(d)
}
