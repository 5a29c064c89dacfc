package affected

import (
	"cmp"
	"iter"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"rules_tf_mirror/tools/internal/format/config/fileref"
	"rules_tf_mirror/tools/internal/lock/affected/changeset"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/once"
)

// files finds the changed files that a directory owns or reads. It remembers each answer, because many directories ask the same.
type files struct {
	*workspace
	kinds     map[string]kind
	owned     map[string][]string // the changed files, by their owner
	links     map[string][]string // all symbolic links, by their owner
	movedDirs map[string]string   // a changed file of each directory that has appeared or vanished
	isClaimed map[string]bool     // something is known to own or read the file

	ofModule          map[string]string
	ofQuery           map[query]string
	callsFileFunction func(template string) bool
	realPath          func(dir string) string
}

// query is a path that a directory may read.
type query struct {
	name      string
	glob      string // as in fileref.Path
	extension string // of the files below name; empty: any
	isExact   bool   // no file below name counts

	// isGuess says that the path is only mentioned, or known in part. It claims no variable file, which a script may pass to any directory.
	isGuess bool
	// isInModule says that a file function reads some file of a module's own directory. That may be documentation, though the path is vague.
	isInModule bool

	// isVague says that only the start of the path is known, and that this leads to the reader itself, as with "${path.root}/../${var.name}".
	// It claims no file, since a script may still pass such a file to any other directory. It matches no documentation or configuration.
	isVague bool
}

func newFiles(w *workspace) *files {
	f := &files{
		workspace: w, kinds: map[string]kind{}, owned: map[string][]string{}, links: map[string][]string{}, isClaimed: map[string]bool{},
		movedDirs: movedDirectories(w.changes), ofModule: map[string]string{}, ofQuery: map[query]string{},
		callsFileFunction: once.Memoize(func(template string) bool { return fileref.CallsFileFunction(changeset.ReadText(template)) }),
	}
	f.realPath = func(dir string) string { return dir }
	if len(w.changes.Links) > 0 {
		f.realPath = once.Memoize(func(dir string) string { return filepath.ToSlash(fsutil.RealPath(dir)) })
	}
	for _, file := range w.changes.Changed {
		f.kinds[file] = w.kindOf(file)
		if owner := w.owners.of(file); owner != "" && f.isInput(file) {
			f.owned[owner], f.isClaimed[file] = append(f.owned[owner], file), true
		}
	}
	for _, link := range w.changes.Links {
		if kind := w.kindOf(link); kind == data || kind == configuration {
			f.links[w.owners.of(link)] = append(f.links[w.owners.of(link)], link)
		}
	}
	return f
}

// isInput reports whether a changed file counts without an expression that reads it.
func (f *files) isInput(file string) bool {
	return f.kinds[file] == data || f.kinds[file] == configuration
}

// movedDirectories returns files.movedDirs. Such a directory changes the result of fileexists and of find_in_parent_folders.
func movedDirectories(changes *changeset.Set) map[string]string {
	moved, isNew := map[string]string{}, map[string]bool{}
	for _, file := range changes.Changed {
		for dir := range parents(file) {
			if status := changes.Status(file); moved[dir] == "" && (status == git.Added || status == git.Deleted && !fsutil.Exists(dir)) {
				moved[dir], isNew[dir] = file, status == git.Added
			}
		}
	}
	hadFiles := map[string]bool{}
	for _, file := range slices.Concat(changes.Tracked, changes.Changed) {
		for dir := path.Dir(file); changes.Status(file) != git.Added && !hadFiles[dir]; dir = path.Dir(dir) {
			hadFiles[dir] = true
		}
	}
	maps.DeleteFunc(moved, func(dir, _ string) bool { return isNew[dir] && hadFiles[dir] })
	return moved
}

// of returns a changed file that a directory owns or reads, or "". It claims all such files.
func (f *files) of(d *deployed) (file string) {
	modules := d.modules
	for _, dir := range d.copied {
		modules = slices.Concat(modules, f.owners.modulesBelow(dir))
	}
	for _, dir := range modules {
		file = cmp.Or(file, f.inModule(dir))
	}
	for _, q := range f.queriesOf(d) {
		file = cmp.Or(file, f.find(q))
	}
	return file
}

// inModule returns a changed file that a module's directory owns, also through links.
func (f *files) inModule(dir string) string {
	file, isKnown := f.ofModule[dir]
	if isKnown {
		return file
	}
	real := f.realPath(dir)
	file = cmp.Or(cmp.Or(f.owned[real]...), f.find(query{name: dir, isExact: true})) // a link or a submodule may be on the way
	for _, link := range f.links[real] {
		for changed, isBelow := range f.changes.Reached(link) {
			if !isBelow || f.isInput(changed) {
				file = cmp.Or(file, changed)
				f.isClaimed[changed] = f.isClaimed[changed] || !fsutil.IsWithin(f.changes.Target(link), link)
			}
		}
	}
	f.ofModule[dir] = file
	return file
}

// queriesOf returns all paths that a directory may read.
func (f *files) queriesOf(d *deployed) (all []query) {
	partOf := func(name, extension string) query {
		leadsToReader := slices.ContainsFunc(d.modules, func(dir string) bool { return strings.HasPrefix(dir+"/", name+"/") || name == "/" })
		return query{name: name, extension: extension, isGuess: true, isVague: leadsToReader}
	}
	for _, p := range f.withRealModules(d.paths) {
		switch name := f.path(p.Name); {
		case p.Glob != "":
			all = append(all, query{name: name, glob: p.Glob, isVague: p.Partial && partOf(name, "").isVague})
		case p.IsPrefix, p.IsState:
		case p.Partial:
			q := partOf(name, p.Extension)
			q.isInModule = fileref.CallsFileFunction(p.Expression) && slices.Contains(d.modules, name)
			all = append(all, q)
		default:
			all = append(all, query{name: name})
		}
	}
	for _, name := range d.reads.Files {
		all = append(all, query{name: filepath.ToSlash(name), isExact: true})
	}
	for _, pattern := range d.reads.Patterns {
		dir, glob := doublestar.SplitPattern(filepath.ToSlash(pattern))
		all = append(all, query{name: dir, glob: glob})
	}
	for _, name := range d.reads.Mentioned {
		all = append(all, partOf(filepath.ToSlash(name), ""))
	}
	unknown := d.unknown
	if d.reads.HasUnknownFile || slices.ContainsFunc(d.paths, f.isReadingTemplate) {
		unknown = append(slices.Clip(unknown), "")
	}
	for _, extension := range unknown {
		all = append(all, query{name: f.changes.Top, extension: extension, isVague: true})
	}
	return all
}

// withRealModules repeats the paths of each module that is called through a link. Terraform resolves the link in path.module, so
// "${path.module}/../policy.json" is beside the link's target.
func (f *files) withRealModules(paths []fileref.Path) []fileref.Path {
	all := slices.Clip(paths)
	for _, p := range paths {
		if dir := f.path(path.Dir(p.File)); f.realPath(dir) != dir {
			p.Name = f.relative(path.Join(f.realPath(dir), fsutil.Relative(dir, f.path(p.Name))))
			all = append(all, p)
		}
	}
	return all
}

// isReadingTemplate reports whether a path is that of a template which may read further files.
func (f *files) isReadingTemplate(p fileref.Path) bool {
	return strings.HasPrefix(p.Expression, "templatefile") && f.callsFileFunction(f.path(p.Name))
}

// find returns a changed file that a path may name, or "".
func (f *files) find(q query) string {
	first, isKnown := f.ofQuery[q]
	if isKnown || q.name == "" {
		return first
	}
	for file := range f.matches(q) {
		first = cmp.Or(first, file)
		if q.isVague {
			break
		}
		f.isClaimed[file] = f.isClaimed[file] || !q.isGuess || !holdsValues(file)
	}
	if q.isExact {
		first = cmp.Or(first, f.movedDirs[q.name])
	} else if slices.Contains(f.changes.Stray, q.name) {
		first = q.name
	}
	f.ofQuery[q] = first
	return first
}

func (f *files) matches(q query) iter.Seq[string] {
	counts := func(file string) bool {
		hasExtension := q.extension != "" || path.Ext(q.glob) != ""
		if q.isVague && !q.isInModule && !hasExtension {
			return f.kinds[file] == data
		}
		return f.kinds[file] != leftover && strings.HasSuffix(file, q.extension) && (!q.isVague || f.kinds[file] != lockData)
	}
	return func(yield func(string) bool) {
		switch {
		case q.isExact:
			for file := range f.changes.Leading(q.name) {
				if !yield(file) {
					return
				}
			}
		case q.glob != "":
			for file := range f.changes.Matching(fileref.Path{Name: f.relative(q.name), Glob: q.glob}) {
				if counts(file) && !yield(file) {
					return
				}
			}
		default:
			for file, isBelow := range f.changes.Reached(q.name) {
				if (!isBelow || counts(file) || !changeset.IsFile(file) && fsutil.Exists(file)) && !yield(file) {
					return
				}
			}
		}
	}
}
