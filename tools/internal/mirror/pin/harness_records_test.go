package pin_test

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// The harness keeps all locked.tfversions files as one Book. The role of a record says whether it is in the directory's own file, and so
// follows what Git does to that directory.

func (t tree) hasOwnFile(name string) bool {
	return t.book[name] != nil && t.book[name].Role == tfversions.InOwnFile
}

// takeOwnFile gives a directory the file that some directory has in a tree, or none.
func (r *repository) takeOwnFile(name string, from tree, source string) {
	if from.hasOwnFile(source) {
		r.book[name] = from.book[source]
	} else if r.hasOwnFile(name) {
		delete(r.book, name)
	}
}

// useSections moves the records of some directories into the top file, where they stay behind in a rename.
func (r *repository) useSections(names ...string) {
	for _, name := range names {
		section := *r.book[name]
		section.Role = tfversions.Directory
		r.book[name] = &section
	}
}

// markUnlocked gives the directory of a unit or stack the mark of a run that could not lock its source.
func (r *repository) markUnlocked(name string) {
	r.book[name] = &tfversions.Record{ID: commitID(name)[:8], IsUnlocked: true}
}

// dropUnusedLines leaves only what the last run has needed in mirror_json and in the facts, as later changes of versions would.
func (r *repository) dropUnusedLines() {
	isUnused := func(p mirrorjson.Package) bool { return r.last.mirror.WantedBy[p] == nil }
	for _, p := range r.mirror.Packages {
		maps.DeleteFunc(r.facts, func(key string, _ json.RawMessage) bool {
			about := fact.ParseKey(key)
			return isUnused(p) && shortSource(about.Source) == p.Provider+p.Module && cmp.Or(about.Version, about.Constraint) == p.Version
		})
	}
	r.mirror.Packages = slices.DeleteFunc(slices.Clone(r.mirror.Packages), isUnused)
}

// readBook returns the records on the disk.
func (r *repository) readBook() tfversions.Book {
	book := maps.Clone(r.book)
	maps.DeleteFunc(book, func(name string, _ *tfversions.Record) bool { return r.absent[name] && r.hasOwnFile(name) })
	return book
}

// gone returns the directories that have a record and no configuration.
func (t tree) gone(book tfversions.Book) map[string]bool {
	gone := map[string]bool{}
	for name, record := range book {
		if _, exists := t.directories[name]; !exists && (record.Role == tfversions.GeneratedUnit || t.lacks(name)) {
			gone[name] = true
		}
	}
	return gone
}

// writeBook gives each record of a result its role and a unique id, as locktarget.place does. The records pass through their text.
func (r *repository) writeBook(res *result) tfversions.Book {
	book, isTaken := tfversions.Book{}, map[string]bool{}
	hadID := func(name string) bool {
		return r.head != nil && r.head.book[name] != nil && r.head.book[name].ID == res.mirror.Book[name].ID
	}
	names := slices.Sorted(maps.Keys(res.mirror.Book))
	for _, name := range slices.Concat(slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !hadID(name) }), names) {
		if book[name] != nil {
			continue
		}
		record := *res.mirror.Book[name]
		if record.ID == "" || isTaken[record.ID] {
			record.ID = tfversions.NewID(name, func(id string) bool { return isTaken[id] })
		}
		isTaken[record.ID] = true
		book[name] = &record
		if file := (tfversions.File{".": &record}); !file.HasRival() { // otherwise the conflict stays
			parsed, err := tfversions.Parse(name, file.Format(tool), tool)
			r.must(err)
			book[name] = parsed["."]
		}
		book[name].Role = roleOf(res.plan, name, record.Role)
	}
	for name := range r.absent {
		book[name] = cmp.Or(book[name], r.book[name])
	}
	return book
}

func roleOf(plan *pin.Plan, name string, stored tfversions.Role) tfversions.Role {
	consumers := slices.DeleteFunc(slices.Clone(plan.Consumers), func(c *pin.Consumer) bool { return c.IsRoot || c.LockDir() != name })
	switch {
	case !slices.ContainsFunc(consumers, (*pin.Consumer).IsValid):
		return stored
	case slices.ContainsFunc(consumers, func(c *pin.Consumer) bool { return c.IsUnit() && c.Unit.Stack != "" }):
		return tfversions.GeneratedUnit
	case !slices.ContainsFunc(consumers, func(c *pin.Consumer) bool { return !c.FollowsCallers() }):
		return tfversions.SharedModule
	case stored == tfversions.Directory:
		return stored
	}
	return tfversions.InOwnFile
}

// mergeBooks follows a rename by the id, as Git does by the content. A conflict leaves a block with a rival, as package locktarget reads
// it. The user deletes a file whose directory is gone.
func (r *repository) mergeBooks(m *sides) {
	r.book = tfversions.Book(tfversions.Merge(tfversions.File(m.base.book), tfversions.File(m.ours.book), tfversions.File(m.theirs.book)))
	maps.DeleteFunc(r.book, func(name string, _ *tfversions.Record) bool { return r.hasOwnFile(name) && r.lacks(name) })
}

// records returns the text of all versions files.
func (t tree) records() string {
	var text []byte
	for _, name := range slices.Sorted(maps.Keys(t.book)) {
		text = slices.Concat(text, []byte("\n"+name+" "), tfversions.File{".": t.book[name]}.Format(tool))
	}
	return string(text)
}
