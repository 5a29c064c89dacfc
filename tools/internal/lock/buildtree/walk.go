package buildtree

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	gazelle "github.com/bazelbuild/bazel-gazelle/config"
	"github.com/bazelbuild/bazel-gazelle/resolve"
	"github.com/bazelbuild/bazel-gazelle/walk"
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
			syntaxErrors: map[string][]string{},
		}
	}
	t := newTree()
	excluded, err := t.walk(nil, directives, findings)
	if err == nil && len(excluded) > 0 { // Gazelle reads only its own form of the directive before it descends
		t = newTree()
		*findings = Findings{}
		*directives = directivesConfigurer{findings: findings}
		_, err = t.walk(excluded, directives, findings)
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

// walking guards the global state of Gazelle.
var walking sync.Mutex

// walk records the directories outside the excluded patterns, and returns the patterns of the tf:exclude directives and of the vendor
// directories among them.
func (t *Tree) walk(excluded []string, directives gazelle.Configurer, findings *Findings) ([]string, error) {
	walking.Lock()
	defer walking.Unlock()
	defer filterLog()()
	c, flags := gazelle.New(), flag.NewFlagSet("sync", flag.ContinueOnError)
	prefix := &prefixConfigurer{own: directives.KnownDirectives(), findings: findings, ignored: map[string]bool{}}
	configurers := []gazelle.Configurer{prefix, &gazelle.CommonConfigurer{}, &walk.Configurer{}, &resolve.Configurer{}, directives}
	for _, configurer := range configurers {
		configurer.RegisterFlags(flags, "update", c)
	}
	args := []string{"-repo_root", t.Top}
	for _, pattern := range append(t.excludedDirectories(), excluded...) {
		args = append(args, "-exclude", pattern)
	}
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	for _, configurer := range configurers {
		if err := configurer.CheckFlags(flags, c); err != nil {
			return nil, err
		}
	}
	dirs, mode := []string{t.Top}, walk.VisitAllUpdateSubdirsMode
	for dir := range t.related {
		dirs, mode = append(dirs, t.Abs(dir)), walk.UpdateDirsMode
	}
	err := walk.Walk2(c, configurers, dirs, mode, func(args walk.Walk2FuncArgs) walk.Walk2FuncResult {
		args.Update = args.Update && !prefix.ignored[args.Rel]
		t.visit(args)
		return walk.Walk2FuncResult{}
	})
	if err != nil {
		t.addWalkErrors(err, findings)
	}
	return append(prefix.excluded, t.vendorDirectories()...), nil
}

// addWalkErrors makes a problem of each line of Gazelle's errors, and remembers the syntax errors for FindConflicts.
func (t *Tree) addWalkErrors(err error, findings *Findings) {
	if joined, isJoined := err.(interface{ Unwrap() []error }); isJoined {
		for _, err := range joined.Unwrap() {
			t.addWalkErrors(err, findings)
		}
		return
	}
	lines := strings.Split(strings.ReplaceAll(err.Error(), t.Top+string(filepath.Separator), ""), "\n")
	findings.Problems = append(findings.Problems, lines...)
	if syntax, isSyntax := errors.AsType[build.ParseError](err); isSyntax {
		t.syntaxErrors[fsutil.Relative(t.Top, syntax.Filename)] = lines
	}
}

// visit records a directory. With `generation_mode update_only`, args include the subdirectories without a BUILD file.
func (t *Tree) visit(args walk.Walk2FuncArgs) {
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

// filterLog keeps Gazelle from warning about the directives of other languages.
func filterLog() (restore func()) {
	output, flags := log.Writer(), log.Flags()
	log.SetFlags(0)
	log.SetOutput(logFilter{output})
	return func() {
		log.SetOutput(output)
		log.SetFlags(flags)
	}
}

type logFilter struct{ io.Writer }

func (f logFilter) Write(line []byte) (int, error) {
	if _, name, ok := bytes.Cut(line, []byte("unknown directive: gazelle:")); ok && !bytes.HasPrefix(name, []byte("tf_")) {
		return len(line), nil
	}
	return f.Writer.Write(line)
}
