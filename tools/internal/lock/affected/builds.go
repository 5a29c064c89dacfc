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

// untracked is a path in the repository that a directory may read, and where a build may put files that Git does not track.
type untracked struct {
	name string
	// isEvident says that a function reads it, or that it has the name of a package. Any other text, such as "secret/app", counts as a
	// path only if Git ignores it. So does a directory with tracked files.
	isEvident bool
	mayBeSite bool // a fileset lists it
}

// packageEnding matches the extension of what builds commonly make.
var packageEnding = lazyregexp.New(`\.(zip|jar|war|whl|tar|tgz|gz|wasm|nupkg)\b`)

// neverBuilt matches what Git ignores for other reasons. The key of a state, for example, looks like a path.
var neverBuilt = lazyregexp.New(`\.(tfstate|tfvars|tfplan|log)$`)

// buildSources returns a changed file that a build may take, and a changed page that the generator of a website may take. Either may be
// empty. That one directory reads a file does not keep a build from taking it for another.
func (f *files) buildSources() (code, page string) {
	isUsed := map[string]bool{}
	for _, d := range f.deployed {
		for _, dir := range f.modulesOf(d) {
			isUsed[f.realPath(dir)] = true
		}
	}
	for _, file := range f.changes.Changed {
		switch {
		case isUsed[f.owners.of(file)] || f.isExempt(file):
		case f.kinds[file] == data && !f.configuresTool(file) && !holdsValues(file):
			code = cmp.Or(code, file)
		case f.kinds[file] == documentation && slices.Contains([]string{".md", ".rst", ".adoc"}, path.Ext(file)):
			page = cmp.Or(page, file)
		}
	}
	return code, page
}

// built returns a reason for each directory whose plan may use what a build makes of the changed files. Nothing says which files
// a build takes, so any of them may have changed any untracked file, or the result of any program.
func (f *files) built(ctx context.Context) map[string]string {
	code, page := f.buildSources()
	if code == "" && page == "" {
		return nil
	}
	trackingOf, reads := once.Memoize(f.trackingOf), map[string][]untracked{}
	var doubtful []string
	for _, d := range f.deployed {
		reads[d.name] = f.untrackedOf(d, trackingOf)
		if code == "" {
			reads[d.name] = xslices.Filter(reads[d.name], func(u untracked) bool { return u.mayBeSite })
		}
		for _, u := range reads[d.name] {
			if !u.isEvident {
				doubtful = append(doubtful, u.name)
			}
		}
	}
	isIgnored, change, reasons := f.ignoredByGit(ctx, doubtful), f.changes.Describe(cmp.Or(code, page)), map[string]string{}
	for _, d := range f.deployed {
		switch built := xslices.Find(reads[d.name], func(u untracked) bool { return u.isEvident || isIgnored(u.name) }).name; {
		case built != "":
			debuglog.Print("a directory reads an untracked path", "directory", d.name, "path", f.relative(built))
			reasons[d.name] = change + ", and a build may make " + f.relative(built) + " of it"
		case code == "":
		case d.runsProgram:
			reasons[d.name] = change + `, and a data "external" block may read it`
		case len(d.targets) > 0: // only Bazel knows their inputs
			reasons[d.name] = change + ", and " + d.targets[0] + " may use it"
		}
	}
	return reasons
}

// untrackedOf returns the untracked paths of a directory, except for those that its own configuration writes.
func (f *files) untrackedOf(d *deployed, trackingOf func(query) tracking) (all []untracked) {
	add := func(isEvident bool, places ...query) {
		q, tracked := places[0], slices.Max(xslices.Map(places, trackingOf))
		isPackage := packageEnding.MatchString(path.Ext(q.name)) || packageEnding.MatchString(q.ending())
		// The source of an archive often lies in the directory of its output.
		isOutput := (isPackage || !isEvident) && slices.ContainsFunc(d.written, func(w config.Written) bool {
			return !w.IsGuess && slices.ContainsFunc(places, func(q query) bool { return q.name == filepath.ToSlash(w.File) })
		})
		if mayBeBuilt := isEvident || !neverBuilt.MatchString(q.name); mayBeBuilt && tracked != notBuilt && !isOutput {
			isEvident = tracked == unmatched && (isEvident || packageEnding.MatchString(path.Ext(q.name)))
			all = append(all, untracked{name: q.name, isEvident: isEvident, mayBeSite: q.glob != "" && !isPackage})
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
		dir, glob := doublestar.SplitPattern(filepath.ToSlash(pattern))
		add(false, query{name: dir, glob: glob})
	}
	for _, g := range d.reads.Guesses {
		add(packageEnding.MatchString(g.Glob), queryOf(g))
	}
	return all
}

// packageOf returns the extension of a package in the expression of a path, or "".
func packageOf(p fileref.Path) string { return packageEnding.FindString(p.Expression) }

// tracking says what Git has of a path, from least to most.
type tracking int

const (
	unmatched tracking = iota // no tracked file matches it
	matched                   // some below it do, but a build may add others
	notBuilt                  // it is a tracked file, or lies in a cache or outside the repository
)

func (f *files) trackingOf(q query) tracking {
	name := f.realPath(q.name)
	if _, isTracked := slices.BinarySearch(f.changes.Tracked, name); isTracked || !isWithin(f.changes.Top, name) || f.isInCache(name) {
		return notBuilt
	}
	isMatch := func(file string) bool {
		if slices.Contains([]string{".gitkeep", ".keep", ".gitignore"}, path.Base(file)) {
			return false
		}
		if q.glob != "" {
			return fileref.Path{Name: name, Glob: q.glob}.MayRead(file)
		}
		return strings.HasSuffix(file, q.extension)
	}
	// A tracked gradle-wrapper.jar says nothing about "${var.dir}/app.jar".
	if !packageEnding.MatchString(q.extension) && slices.ContainsFunc(changeset.Below(f.changes.Tracked, name), isMatch) {
		return matched
	}
	return unmatched
}

// ignoredByGit asks Git once about some paths, which need not exist. If that fails, all count as ignored.
func (f *files) ignoredByGit(ctx context.Context, paths []string) (isIgnored func(name string) bool) {
	// A file below the path matches "dist/" even if that directory is missing, and "dist/*" too.
	spell := func(name string) string { return "./" + fsutil.Relative(f.changes.Top, f.realPath(name)) + "/any-file" }
	ignored, err := git.Runner{Dir: f.changes.Top}.MatchedByIgnore(ctx, xslices.Map(paths, spell)...)
	isMatched := xslices.Set(ignored)
	return func(name string) bool { return err != nil || isMatched[spell(name)] }
}
