package locktarget

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"sync"

	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// versionsEdit is the new content of a locked.tfversions.
type versionsEdit struct {
	name     string // relative to the workspace
	old, new []byte // old is nil for a new file, and new is nil for a file to delete
}

// placement says in which locked.tfversions each record of a choice is stored.
type placement struct {
	files map[string]tfversions.File // by directory
	homes map[string]string          // by a record's directory: the directory of the file that holds it

	duplicates []string // the directories that had another directory's id, as after a copy
}

// place distributes the records of book over locked.tfversions files, and gives each record in book a unique id. Stored records of
// directories outside the run stay in their files.
func place(ctx context.Context, g gathered, plan *pin.Plan, book tfversions.Book) placement {
	p := placement{files: map[string]tfversions.File{}, homes: map[string]string{}, duplicates: assignIDs(ctx, g, book)}
	for home, stored := range g.records.files {
		p.files[home] = tfversions.File{}
		for key, r := range stored.file {
			if g.records.leftAlone[path.Join(home, key)] {
				p.files[home][key] = r
			}
		}
	}
	chooser := roleChooser{gathered: g, stacks: stackFiles(g), consumers: map[string][]*pin.Consumer{}, submodules: git.Submodules(g.dir)}
	chooser.ignored = ignoredDirectories(ctx, g, book)
	chooser.hasInvalid = len(g.input.Absent) > 0
	for _, c := range plan.Consumers {
		if c.Config != nil && !c.IsRoot {
			chooser.hasInvalid = chooser.hasInvalid || !c.IsValid()
			chooser.consumers[c.LockDir()] = append(chooser.consumers[c.LockDir()], c)
		}
	}
	for dir, r := range book {
		home, role := chooser.choose(dir, r)
		if p.files[home] == nil {
			p.files[home] = tfversions.File{}
		}
		placed := *r
		placed.Role = role
		p.files[home][fsutil.Relative(home, dir)], p.homes[dir] = &placed, home
	}
	return p
}

// assignIDs gives a new id to each record in book that has none, or that shares its id with another. It returns the directories whose
// shared id it has replaced. If prod was copied to dev, prod keeps the id, because it has had it first according to Git.
func assignIDs(ctx context.Context, g gathered, book tfversions.Book) (duplicates []string) {
	head := sync.OnceValue(func() tfversions.Book {
		if state, err := g.pastRecords(nil, tfversions.Book{}).At(ctx, "HEAD"); err == nil { // there may be no commit
			return state.Book
		}
		return nil
	})
	dirs, owners := slices.Sorted(maps.Keys(book)), map[string]string{}
	for _, dir := range dirs {
		id := book[dir].ID
		hadID := func(dir string) bool { return head()[dir] != nil && head()[dir].ID == id }
		if owner := owners[id]; id != "" && (owner == "" || hadID(dir) && (!hadID(owner) || isCopyOf(ctx, g, owner, dir, id))) {
			owners[id] = dir
		}
	}
	for _, dir := range dirs {
		if r := *book[dir]; owners[r.ID] != dir {
			if r.ID != "" {
				duplicates = append(duplicates, dir)
			}
			r.ID = tfversions.NewID(dir, func(id string) bool { return owners[id] != "" })
			book[dir], owners[r.ID] = &r, dir
		}
	}
	return duplicates
}

// isCopyOf reports whether dir was copied from original, given that HEAD has the same id in both. It checks which of the two had the id
// first in Git's history. If that does not tell, as in a shallow clone, the original is the directory from whose path the id was derived.
func isCopyOf(ctx context.Context, g gathered, dir, original, id string) bool {
	fileOf := func(dir string) string { return path.Join(g.records.homes[dir], tfversions.FileName) }
	hadItBefore := func(first, second string) bool {
		head, _ := git.At(g.dir, "HEAD")
		if head == nil || fileOf(first) == fileOf(second) {
			return false
		}
		head.IsOffline = true
		edits := head.BeforeEditsOf(ctx, fileOf(second), id)
		if len(edits) == 0 {
			return false
		}
		text, _ := edits[len(edits)-1].Read(ctx, fileOf(first))
		return bytes.Contains(text, []byte(id))
	}
	isDerived := tfversions.NewID(original, func(string) bool { return false }) == id || tfversions.HexadecimalID(original) == id
	return hadItBefore(original, dir) || isDerived && !hadItBefore(dir, original)
}

// roleChooser decides in which locked.tfversions a record is stored.
type roleChooser struct {
	gathered
	stacks     map[string]string          // the stack file of each generated unit
	consumers  map[string][]*pin.Consumer // by directory, without roots
	submodules []string
	ignored    []string // see ignoredDirectories
	hasInvalid bool     // a directory cannot be read or is not checked out, so it may call any module
}

// ignoredDirectories returns the directories that get a first record, and that Git ignores as a whole. Their code was added with --force,
// and no line in a .gitignore can make an exception for a file there. It returns none if mirror_json is ignored too, because the workspace
// is then not meant for Git.
func ignoredDirectories(ctx context.Context, g gathered, book tfversions.Book) []string {
	dirs := slices.DeleteFunc(slices.Collect(maps.Keys(book)), func(dir string) bool {
		return g.records.files[g.records.homes[dir]] != nil || dir == "." || !filepath.IsLocal(dir)
	})
	if len(dirs) == 0 {
		return nil
	}
	ignored, _ := git.Runner{Dir: g.dir}.MatchedByIgnore(ctx, append(dirs, g.mirror.name)...) // there may be no repository
	if slices.Contains(ignored, g.mirror.name) {
		return nil
	}
	return ignored
}

// choose returns the directory of the locked.tfversions that stores dir's record, and the record's role in that file. That is usually dir
// itself. A generated unit's record goes beside its stack file. That of a shared module, or of a directory that cannot have its own file,
// goes beside mirror_json. The record of an unreadable directory stays where it is.
func (c roleChooser) choose(dir string, r *tfversions.Record) (home string, role tfversions.Role) {
	top, consumers := path.Dir(c.mirror.name), c.consumers[dir]
	stored, isStored := c.records.homes[dir]
	isShared := len(consumers) > 0 && !slices.ContainsFunc(consumers, func(consumer *pin.Consumer) bool { return !consumer.FollowsCallers() })
	switch {
	case isStored && !slices.ContainsFunc(consumers, (*pin.Consumer).IsValid): // nothing tells what the directory is now
		return stored, r.Role
	case c.stacks[dir] != "" && path.Dir(c.stacks[dir]) != dir:
		return path.Dir(c.stacks[dir]), tfversions.GeneratedUnit
	case dir == top, isStored && r.Role == tfversions.InOwnFile && !isShared:
		return dir, tfversions.InOwnFile
	case isShared, isStored && r.Role == tfversions.SharedModule && c.hasInvalid:
		return top, tfversions.SharedModule
	case r.Role == tfversions.Directory && !c.input.Now.Converted[dir], c.input.Gone[dir], c.cannotHaveFile(dir):
		return top, tfversions.Directory
	// The module may be published, and every upgrade that changed a file in its directory would then release it.
	case len(consumers) == 1 && consumers[0].CannotBePlanned():
		return top, tfversions.Directory
	}
	return dir, tfversions.InOwnFile
}

// cannotHaveFile reports whether dir must not get its own locked.tfversions. The file could not be committed if dir is outside the
// workspace, in a Git submodule or ignored. It would change a plan if a configuration in or above dir reads it as data.
func (c roleChooser) cannotHaveFile(dir string) bool {
	isInSubmodule := func(submodule string) bool { return fsutil.IsWithin(fsutil.Absolute(c.dir, submodule), c.abs(dir)) }
	if !filepath.IsLocal(dir) || slices.ContainsFunc(c.submodules, isInSubmodule) || slices.Contains(c.ignored, dir) {
		return true
	}
	file := c.abs(path.Join(dir, tfversions.FileName))
	for above := dir; ; above = path.Dir(above) {
		for _, consumer := range c.consumers[above] {
			if consumer.IsValid() && consumer.Gathered && consumer.Config.WouldRead()(file) {
				return true
			}
		}
		if above == "." {
			return false
		}
	}
}

// edits returns the locked.tfversions files to create, change and delete, in that order, so that a killed run loses no record. A file keeps
// its merge conflict while an unreadable directory leaves the choice between the sides open.
func (p placement) edits(g gathered) []versionsEdit {
	tool := g.Verify.Request.Tool
	var created, changed, deleted []versionsEdit
	for _, dir := range slices.Sorted(maps.Keys(p.files)) {
		stored, next := cmp.Or(g.records.files[dir], &versionsFile{}), p.files[dir]
		edit := versionsEdit{name: path.Join(dir, tfversions.FileName), old: stored.text}
		switch {
		case len(next) == 0:
			deleted = append(deleted, edit)
		case next.HasRival(), !stored.isConflicted && next.Equal(stored.file):
		default:
			if edit.new = next.Format(tool); bytes.Contains(stored.text, []byte("\r\n")) {
				edit.new = bytes.ReplaceAll(edit.new, []byte("\n"), []byte("\r\n"))
			}
			if edit.old == nil {
				created = append(created, edit)
			} else {
				changed = append(changed, edit)
			}
		}
	}
	return slices.Concat(created, changed, deleted)
}

// apply writes or deletes the file. It fails if the file has changed since it was read.
func (e versionsEdit) apply(co checkout) error {
	if now := fsutil.Load(co.abs(e.name)); now != string(e.old) {
		return fmt.Errorf("%s changed while this command was running. Run it again", e.name)
	}
	if e.new == nil {
		return os.Remove(co.abs(e.name))
	}
	_, err := fsutil.Update(co.abs(e.name), e.new)
	return err
}
