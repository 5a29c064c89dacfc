package pin_test

import (
	"bytes"
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// commit is a commit of the team's repository.
type commit struct {
	tree
	parent *commit
	merged *sides // nil unless it is a merge commit
}

// sides are the commits of a merge.
type sides struct{ base, ours, theirs *commit }

// commit records the working tree without its untracked files, and concludes a merge.
func (r *repository) commit() {
	c := &commit{tree: r.clone(), parent: r.head, merged: r.merging}
	for name, d := range c.directories {
		if d.isUntracked {
			d.lockFile, d.isUntracked = "", false
			c.directories[name] = d
		}
	}
	r.head, r.merging = c, nil
}

// merge commits the working tree, commits the steps of each side on a branch of its own, and starts to merge theirs into ours.
//
// A file that both sides have changed has a conflict. For MODULE.bazel.lock, our side is kept. providers.json has the lines of both
// sides, which is how package locktarget reads the conflict. The merge stays in progress until the next commit.
func (r *repository) merge(ours, theirs func()) {
	r.Helper()
	r.commit()
	m := &sides{base: r.head}
	branch := func(steps func()) *commit {
		r.head, r.tree = m.base, m.base.clone()
		steps()
		r.commit()
		return r.head
	}
	m.theirs = branch(theirs)
	m.ours = branch(ours)

	r.directories = mergeMaps(m.base.directories, m.ours.directories, m.theirs.directories, func(a, b directory) bool { return a == b })
	r.lists = mergeMaps(m.base.lists, m.ours.lists, m.theirs.lists, sameLists)
	r.mergeBooks(m)
	if len(m.theirs.excluded) > len(m.base.excluded) {
		r.excluded = m.theirs.excluded
	}
	if sameFacts(m.ours.facts, m.base.facts) {
		r.facts = maps.Clone(m.theirs.facts)
	}
	switch {
	case sameMirror(m.ours.mirror, m.base.mirror):
		r.mirror = m.theirs.mirror
	case !sameMirror(m.theirs.mirror, m.base.mirror):
		r.mirror = mirrorjson.Merge(m.base.mirror, m.ours.mirror, m.theirs.mirror)
	}
	r.merging = m
}

// rebase is merge, but puts our steps on top of theirs as an ordinary commit. Neither that commit nor a squash shows that two changes were
// combined. Nothing conflicts, so each fact and each line of providers.json comes from the side that has changed it.
func (r *repository) rebase(ours, theirs func()) {
	r.Helper()
	r.merge(ours, theirs)
	m := r.merging
	r.facts = mergeMaps(m.base.facts, m.ours.facts, m.theirs.facts, fact.Same)
	lines := mergeMaps(linesOf(m.base.mirror), linesOf(m.ours.mirror), linesOf(m.theirs.mirror), func(a, b mirrorjson.Package) bool {
		return a == b
	})
	r.mirror.Packages = mirrorjson.Distinct(slices.Collect(maps.Values(lines)))
	r.head, r.merging = m.theirs, nil
	r.commit()
}

func linesOf(f mirrorjson.File) map[string]mirrorjson.Package {
	lines := map[string]mirrorjson.Package{}
	for _, p := range f.Packages {
		lines[p.String()] = p
	}
	return lines
}

// mergeMaps takes their value for each key that only they have changed, and ours for the others.
func mergeMaps[V any](base, ours, theirs map[string]V, same func(a, b V) bool) map[string]V {
	merged := maps.Clone(ours)
	for _, side := range []map[string]V{base, theirs} {
		for key := range side {
			if value, exists := theirs[key]; exists && same(ours[key], base[key]) {
				merged[key] = value
			} else if same(ours[key], base[key]) {
				delete(merged, key)
			}
		}
	}
	return merged
}

func sameFacts(a, b fact.Facts) bool { return maps.EqualFunc(a, b, fact.Same) }

func sameMirror(a, b mirrorjson.File) bool { return bytes.Equal(a.Format(), b.Format()) }

func sameLists(a, b pin.Lists) bool {
	text := func(l pin.Lists) string { return strings.Join(l.Providers, " ") + ";" + strings.Join(l.Modules, " ") }
	return a.Present == b.Present && text(a) == text(b)
}

// restore gives a directory the files that it last had in another form, as `git checkout COMMIT -- DIRECTORY` does.
func (r *repository) restore(name string) {
	r.Helper()
	for c := r.head; c != nil; c = c.parent {
		if d, exists := c.directories[name]; exists && d != r.directories[name] {
			r.directories[name] = d
			r.takeOwnFile(name, c.tree, name)
			for label, lists := range c.lists {
				if pin.DirectoryOf(label) == name {
					r.lists[label] = lists
				}
			}
			return
		}
	}
	r.Fatalf("no commit has other files in %s", name)
}

// snapshot returns a step that brings back the present files. As their side of a merge, it reverts the steps in between.
func (r *repository) snapshot() func() {
	files := r.clone()
	return func() { r.tree = files.clone() }
}

// lacks reports whether a tree has no directory for a directory, a label or the file of a unit. Git has only the stack file of a
// generated unit.
func (t tree) lacks(holder string) bool {
	dir, _, _ := strings.Cut(pin.LockDirOf(pin.DirectoryOf(holder)), "/.terragrunt-stack/")
	for name, d := range t.directories {
		if name == dir || d.stack == dir {
			return false
		}
	}
	return true
}

// files returns what records versions in a tree. moves are those of the run.
func (t tree) files(moves pin.Moves) pin.Files {
	f := pin.Files{
		Tool: tool, Facts: t.facts, MirrorJSON: t.mirror, MirrorDir: ".", Lists: t.lists, Moves: moves,
		Locks: map[string]map[string]string{}, Book: moves.Apply(t.book),
	}
	for name, d := range t.directories {
		if d.lockFile != "" {
			f.Locks[moves.Present(name)] = parseVersions(d.lockFile)
		}
		if versions := t.lockFileOfUnit(name); d.source != "" && versions != "" {
			f.Locks[moves.Present(unitFile(name))] = parseVersions(versions)
		}
	}
	return f
}

// state reads a commit as package history does. A move does not count if the commit has it already. present has the records of the
// working tree. Without them, the state has none either.
func (c *commit) state(named pin.Moves, present tfversions.Book) *pin.State {
	moves := pin.Moves{}
	maps.Copy(moves, named)
	maps.DeleteFunc(moves, func(old, _ string) bool { return c.lacks(old) })
	moves.AddRenames(c.book, present)
	f := c.files(moves)
	if present == nil {
		f.Book = nil
	}
	f.Lacks = func(dir string) bool { return c.lacks(moves.Former(dir)) }
	f.ReadCommitted = c.readMainTF
	return pin.NewState(f, nil)
}

func (c *commit) readMainTF(name string) []byte {
	return []byte(c.directories[path.Dir(name)].mainTF())
}

// currentMerge returns the merge that is in progress or at HEAD, or nil.
func (r *repository) currentMerge(moves pin.Moves, present tfversions.Book) *pin.Merge {
	commits := r.merging
	if r.head != nil {
		commits = cmp.Or(r.merging, r.head.merged)
	}
	if commits == nil {
		return nil
	}
	if r.merging == nil { // Git has merged the records
		present = nil
	}
	read := func(c *commit) *pin.State { return c.state(moves, present) }
	m := &pin.Merge{Base: read(commits.base), Ours: read(commits.ours), Theirs: read(commits.theirs)}
	if r.merging == nil {
		m.Committed = pin.NewState(read(r.head).Files, pin.EntriesOf(r.head.manifest(), r.head.facts))
		m.Edited = map[string]bool{}
		for name, d := range r.directories {
			m.Edited[name] = d.requires != r.head.directories[name].requires
		}
	}
	return m
}
