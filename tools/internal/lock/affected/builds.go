package affected

import (
	"cmp"
	"context"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/config/fileref"
	"rules_tf_mirror/tools/internal/lock/affected/changeset"
	"rules_tf_mirror/tools/internal/support/debuglog"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/once"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// untracked is a path in the repository that a directory may read, and that Git does not track.
type untracked struct {
	name string
	// isEvident says that a function reads it, or that it has the name of a package. Any other text, such as "secret/app", counts as a
	// path only if Git ignores it.
	isEvident bool
}

// packageEnding matches the extension of what builds commonly make.
var packageEnding = lazyregexp.New(`\.(zip|jar|war|whl|tar|tgz|gz|wasm|nupkg)\b`)

// neverBuilt matches what Git ignores for other reasons. The key of a state, for example, looks like a path.
var neverBuilt = lazyregexp.New(`\.(tfstate|tfvars|tfplan|log)$`)

// builtFrom returns a reason for each directory whose plan may use what a build makes of some changed files. Nothing says which files
// a build takes, so any of them may have changed any untracked file, or the result of any program.
func (f *files) builtFrom(ctx context.Context, sources []string) map[string]string {
	if len(sources) == 0 {
		return nil
	}
	isUntracked, reads := once.Memoize(f.isUntracked), map[string][]untracked{}
	var doubtful []string
	for _, d := range f.deployed {
		reads[d.name] = f.untrackedOf(d, isUntracked)
		for _, u := range reads[d.name] {
			if !u.isEvident {
				doubtful = append(doubtful, u.name)
			}
		}
	}
	isIgnored, change, reasons := f.ignoredByGit(ctx, doubtful), f.changes.Describe(sources[0]), map[string]string{}
	for _, d := range f.deployed {
		if built := xslices.Find(reads[d.name], func(u untracked) bool { return u.isEvident || isIgnored(u.name) }).name; built != "" {
			debuglog.Print("a directory reads an untracked path", "directory", d.name, "path", f.relative(built))
			reasons[d.name] = change + ", and a build may make " + f.relative(built) + " of it"
		} else if d.runsProgram {
			reasons[d.name] = change + `, and a data "external" block may read it`
		} else if len(d.targets) > 0 { // only Bazel knows their inputs
			reasons[d.name] = change + ", and " + d.targets[0] + " may use it"
		}
	}
	return reasons
}

// untrackedOf returns the untracked paths of a directory, except for those that its own configuration writes.
func (f *files) untrackedOf(d *deployed, isUntracked func(query) bool) (all []untracked) {
	add := func(isEvident bool, places ...query) {
		isWritten := func(w config.Written) bool { return !w.IsGuess && filepath.Base(w.File) == path.Base(places[0].name) }
		isTracked := slices.ContainsFunc(places, func(q query) bool { return !isUntracked(q) })
		mayBeBuilt := isEvident || !neverBuilt.MatchString(places[0].name)
		if mayBeBuilt && !isTracked && !slices.ContainsFunc(d.written, isWritten) {
			all = append(all, untracked{places[0].name, isEvident || packageEnding.MatchString(path.Ext(places[0].name))})
		}
	}
	for _, p := range d.paths {
		if p.IsPrefix || p.IsState {
			continue
		}
		ending := cmp.Or(p.Extension, packageOf(p))
		places := xslices.Map(f.placesOf(d, p), func(name string) query { return query{name: name, glob: p.Glob, extension: ending} })
		add(p.IsRead || ending != "", places...)
	}
	for _, extension := range d.unknown {
		add(true, query{name: f.changes.Top, extension: extension})
	}
	for _, name := range d.reads.Missing {
		add(true, query{name: filepath.ToSlash(name)})
	}
	for _, name := range d.reads.Mentioned {
		add(false, query{name: filepath.ToSlash(name)})
	}
	for _, pattern := range d.reads.Patterns {
		dir, _ := doublestar.SplitPattern(filepath.ToSlash(pattern))
		add(false, query{name: dir})
	}
	for _, g := range d.reads.Guesses {
		add(packageEnding.MatchString(g.Glob), queryOf(g))
	}
	return all
}

// packageOf returns the extension of a package in the expression of a path, or "".
func packageOf(p fileref.Path) string { return packageEnding.FindString(p.Expression) }

// isUntracked reports whether a path lies in the repository, and no tracked file matches it.
func (f *files) isUntracked(q query) bool {
	name := f.realPath(q.name)
	if !isWithin(f.changes.Top, name) || f.isInCache(name) {
		return false
	}
	if _, isTracked := slices.BinarySearch(f.changes.Tracked, name); isTracked {
		return false
	}
	return !slices.ContainsFunc(changeset.Below(f.changes.Tracked, name), func(file string) bool {
		if q.glob != "" {
			return fileref.Path{Name: name, Glob: q.glob}.MayRead(file)
		}
		return strings.HasSuffix(file, q.extension)
	})
}

// ignoredByGit asks Git once about some paths, which need not exist. If that fails, all count as ignored.
func (f *files) ignoredByGit(ctx context.Context, paths []string) (isIgnored func(name string) bool) {
	// A pattern such as "dist/" matches a missing directory only with the slash.
	spell := func(name string) string { return "./" + fsutil.Relative(f.changes.Top, f.realPath(name)) + "/" }
	ignored, err := git.Runner{Dir: f.changes.Top}.MatchedByIgnore(ctx, xslices.Map(paths, spell)...)
	isMatched := xslices.Set(ignored)
	return func(name string) bool { return err != nil || isMatched[spell(name)] }
}
