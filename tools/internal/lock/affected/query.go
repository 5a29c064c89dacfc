package affected

import (
	"iter"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"rules_tf_mirror/tools/internal/format/config/fileref"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/lock/affected/changeset"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// query is a path that a directory may read.
type query struct {
	kind      queryKind
	name      string
	glob      string // as in fileref.Path
	extension string // of the files below name; empty: any
}

// queryKind says how much is known of a path.
type queryKind int

const (
	// lookedUp is a file that is read or looked for. Of a directory, only its existence counts.
	lookedUp queryKind = iota
	// named is a file, a whole directory, or the matches of a pattern.
	named
	// guessed is only mentioned, or known in part, as with "../policies/${var.name}".
	guessed
	// vague is a guess whose known start leads to the reader itself, as with "${path.root}/../${var.name}". It matches no configuration or
	// documentation, unless it has their extension.
	vague
	// inModule is any file in one of the reader's own directories. It completes a vague path, which may mean documentation there.
	inModule
)

// claims reports whether the matches of such a query are known to be read.
func (k queryKind) claims() bool { return k == lookedUp || k == named }

// queriesOf returns all paths that a directory may read.
func (f *files) queriesOf(d *deployed) (all []query) {
	for _, p := range d.paths {
		for _, name := range f.placesOf(d, p) {
			switch q := (query{kind: named, name: name, glob: p.Glob}); {
			case p.Glob == "" && (p.IsPrefix || p.IsState):
			case !p.Partial:
				all = append(all, q)
			case p.IsRead:
				q.extension = p.Extension
				all = append(all, d.readInPart(q)...)
			default:
				all = append(all, d.guess(q))
			}
		}
	}
	for _, name := range d.reads.Files {
		all = append(all, query{kind: lookedUp, name: filepath.ToSlash(name)})
	}
	for _, pattern := range d.reads.Patterns {
		dir, glob := doublestar.SplitPattern(filepath.ToSlash(pattern))
		all = append(all, query{kind: named, name: dir, glob: glob})
	}
	for _, name := range d.reads.Mentioned {
		all = append(all, d.guess(query{name: filepath.ToSlash(name)}))
	}
	for _, g := range d.reads.Guesses {
		all = append(all, d.readInPart(queryOf(g))...)
	}
	unknown := d.unknown
	if slices.ContainsFunc(d.paths, f.isReadingTemplate) {
		unknown = append(slices.Clip(unknown), "")
	}
	for _, extension := range buildtree.Sorted(unknown) {
		all = append(all, d.readInPart(query{name: f.changes.Top, extension: extension})...)
	}
	return all
}

func queryOf(g terragrunt.Guess) query { return query{name: filepath.ToSlash(g.Dir), glob: g.Glob} }

// guess gives a kind to a path that the directory is not known to read in full.
func (d *deployed) guess(q query) query {
	q.kind = guessed
	if slices.ContainsFunc(d.modules, func(dir string) bool { return isWithin(q.name, dir) }) {
		q.kind = vague
	}
	return q
}

// readInPart returns the queries for a function that reads a file whose path is known only in part.
func (d *deployed) readInPart(q query) []query {
	all := []query{d.guess(q)}
	for _, dir := range d.modules {
		if isWithin(q.name, dir) && q.ending() == "" {
			all = append(all, query{kind: inModule, name: dir})
		}
	}
	return all
}

func isWithin(dir, name string) bool {
	return strings.HasPrefix(name+"/", strings.TrimSuffix(dir, "/")+"/")
}

// ending returns the extension that every match below the query's name has, or "".
func (q query) ending() string {
	if q.glob != "" {
		return path.Ext(q.glob)
	}
	return q.extension
}

// placesOf returns the absolute paths that the path of an expression may mean.
func (f *files) placesOf(d *deployed, p fileref.Path) []string {
	name := f.path(p.Name)
	places := []string{name}
	// Terraform resolves the link in path.module, so "${path.module}/../policy.json" is beside the link's target.
	if dir := f.path(path.Dir(p.File)); f.realPath(dir) != dir {
		places = append(places, path.Join(f.realPath(dir), fsutil.Relative(dir, name)))
	}
	// Terragrunt merges a unit's own directories with its source, so file("motd.md") may be in either.
	for _, source := range d.sources {
		if isWithin(source, name) && source != f.path(d.name) {
			for _, dir := range d.copied {
				places = append(places, dir+name[len(source):])
			}
		}
	}
	return places
}

// isReadingTemplate reports whether a path is that of a template which may read further files.
func (f *files) isReadingTemplate(p fileref.Path) bool {
	return strings.HasPrefix(p.Expression, "templatefile") && f.callsFileFunction(f.path(p.Name))
}

// evaluate returns the changed files that a query matches. Of a vague one, it returns only the first.
func (f *files) evaluate(q query) *match {
	m := &match{isClaimed: q.kind.claims()}
	if q.name == "" {
		return m
	}
	for file, isBelow := range f.reachedBy(q) {
		if isBelow && !f.counts(q, file) && !isDirectory(file) { // a link or a submodule may hold a match
			continue
		}
		if m.files = append(m.files, file); q.kind == vague {
			break
		}
	}
	if q.kind == lookedUp {
		m.witness = f.movedDirs[q.name]
	} else if slices.Contains(f.changes.Stray, q.name) {
		m.witness = q.name
	}
	return m
}

func isDirectory(name string) bool { return !changeset.IsFile(name) && fsutil.Exists(name) }

// reachedBy is as changeset.Diff.Reached.
func (f *files) reachedBy(q query) iter.Seq2[string, bool] {
	switch {
	case q.kind == lookedUp:
		return f.changes.Leading(q.name)
	case q.glob == "":
		return f.changes.Reached(q.name)
	}
	return func(yield func(string, bool) bool) {
		for file := range f.changes.Matching(fileref.Path{Name: f.relative(q.name), Glob: q.glob}) {
			if !yield(file, true) {
				return
			}
		}
	}
}

// counts reports whether a query may mean a changed file below its name.
func (f *files) counts(q query, file string) bool {
	kind := f.kinds[file]
	switch {
	case kind == leftover || q.glob == "" && !strings.HasSuffix(file, q.extension):
		return false
	case q.kind == inModule:
		return kind != lockData && !f.owners.isInDeployedBelow(q.name, file)
	case q.kind != vague:
		return true
	case kind == configuration: // "../${var.name}.hcl" does not mean another unit
		return definesDirectory("a"+q.ending()) || path.Base(q.glob) == path.Base(file)
	}
	return kind == data || kind == documentation && q.ending() != ""
}
