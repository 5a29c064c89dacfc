package affected

import (
	"cmp"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config/fileref"
	"rules_tf_mirror/tools/internal/lock/affected/changeset"
	"rules_tf_mirror/tools/internal/support/debuglog"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/once"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// files finds the changed files that a directory owns or reads. It remembers each answer, because many directories ask the same.
type files struct {
	*workspace
	kinds     map[string]kind
	owned     map[string][]string // the changed files, by their owner
	links     map[string][]string // all symbolic links, by their owner
	movedDirs map[string]string   // a changed file of each directory that has appeared or vanished

	find              func(query) *match
	inModule          func(dir string) []*match
	callsFileFunction func(template string) bool
	realPath          func(dir string) string
}

// match has the changed files that answer one question. Directories that ask the same share it.
type match struct {
	files     []string
	isClaimed bool   // the directory is known to own or read those files
	witness   string // a changed file that it does not read, and that shows a change all the same, such as a new directory
}

// first returns a changed file of some matches, or "".
func first(matches ...*match) (file string) {
	for _, m := range matches {
		file = cmp.Or(file, cmp.Or(m.files...), m.witness)
	}
	return file
}

func newFiles(w *workspace) *files {
	f := &files{
		workspace: w, kinds: map[string]kind{}, owned: map[string][]string{}, links: map[string][]string{},
		movedDirs:         movedDirectories(w.changes),
		callsFileFunction: once.Memoize(func(template string) bool { return fileref.CallsFileFunction(changeset.ReadText(template)) }),
	}
	f.find, f.inModule = once.Memoize(f.evaluate), once.Memoize(f.ownedBy)
	f.realPath = func(dir string) string { return dir }
	if len(w.changes.Links) > 0 {
		f.realPath = once.Memoize(func(dir string) string { return filepath.ToSlash(fsutil.RealPath(dir)) })
	}
	for _, file := range w.changes.Changed {
		f.kinds[file] = w.kindOf(file)
		owner := w.owners.of(file)
		if owner != "" && f.isInput(file) {
			f.owned[owner] = append(f.owned[owner], file)
		}
		if debuglog.IsOn() {
			debuglog.Print("changed file", "file", w.relative(file), "kind", f.kinds[file], "owner", strings.TrimPrefix(owner, w.top+"/"))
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

// of returns the changed files that a directory owns or reads.
func (f *files) of(d *deployed) []*match {
	return append(f.ofModules(d), xslices.Map(f.queriesOf(d), f.find)...)
}

// ofModules returns those that it owns, or that its source and its local modules own.
func (f *files) ofModules(d *deployed) (all []*match) {
	for _, dir := range f.modulesOf(d) {
		all = append(all, f.inModule(dir)...)
	}
	return all
}

// modulesOf returns the directories with a configuration that a directory loads or copies.
func (f *files) modulesOf(d *deployed) []string {
	modules := d.modules
	for _, dir := range d.copied {
		modules = slices.Concat(modules, f.owners.modulesBelow(dir))
	}
	return modules
}

// ownedBy returns the changed files that a module's directory owns, also through links.
func (f *files) ownedBy(dir string) []*match {
	real := f.realPath(dir)
	all := []*match{{files: f.owned[real], isClaimed: true}, f.evaluate(query{kind: lookedUp, name: dir})} // a link may be on the way
	for _, link := range f.links[real] {
		m := &match{isClaimed: !fsutil.IsWithin(f.changes.Target(link), link)} // a link to a directory above it reaches everything
		for changed, isBelow := range f.changes.Reached(link) {
			if !isBelow || f.isInput(changed) {
				m.files = append(m.files, changed)
			}
		}
		all = append(all, m)
	}
	return all
}
