package changeset

import (
	"cmp"
	"context"
	"iter"
	"maps"
	"path"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// versions is what the versions files say. Its directories are absolute.
type versions struct {
	top     string
	changed map[string]RecordChange // the directories with a record in a file that has changed
	current tfversions.Book         // a cache
}

// RecordChange has a directory's record in the commit and in the working tree. Either may be nil.
type RecordChange struct {
	File     string
	Old, Now *tfversions.Record
}

// RecordChanges yields the records in the versions files that have changed, by directory. The two sides of one may be equal.
func (c *Set) RecordChanges() iter.Seq2[string, RecordChange] { return maps.All(c.versions.changed) }

// IsEmpty reports whether neither a file nor a record has changed. It disregards Stray.
func (c *Set) IsEmpty() bool { return len(c.Changed)+len(c.versions.changed) == 0 }

// RecordChangeOf returns that of a directory, which may be a link to another. It is zero if the directory's file has not changed.
func (c *Set) RecordChangeOf(dir string) RecordChange {
	if change, isChanged := c.versions.changed[dir]; isChanged || len(c.versions.changed) == 0 {
		return change
	}
	return c.versions.changed[filepath.ToSlash(fsutil.RealPath(dir))]
}

// compareVersionsFiles replaces the changes of these files with those of their records. No configuration reads such a file, and the top
// one holds the versions of many directories. An invalid file affects every root.
func (c *Set) compareVersionsFiles(ctx context.Context) {
	c.versions = versions{top: c.Workspace, changed: map[string]RecordChange{}, current: tfversions.Book{}}
	for _, file := range c.Changed {
		if path.Base(file) != tfversions.FileName {
			continue
		}
		old, errOld := c.parseVersions(file, c.OldText(ctx, file))
		now, errNow := c.parseVersions(file, ReadText(file))
		if errOld != nil || errNow != nil {
			c.All = cmp.Or(c.All, c.Describe(file))
		}
		for _, records := range []tfversions.File{old, now} {
			for name := range records {
				dir := path.Join(path.Dir(file), name)
				known := c.versions.changed[dir] // a record may move between two files
				c.versions.changed[dir] = RecordChange{file, cmp.Or(old[name], known.Old), cmp.Or(now[name], known.Now)}
			}
		}
		if errOld == nil && errNow == nil {
			delete(c.status, file)
		}
	}
	c.Changed = slices.DeleteFunc(c.Changed, func(file string) bool { return c.status[file] == "" })
}

func (c *Set) parseVersions(file, text string) (tfversions.File, error) {
	if text == "" { // added or deleted
		return nil, nil
	}
	return tfversions.Parse(file, []byte(text), c.Tool)
}

// Record returns the present record of a directory. It is nil if there is none, or if it cannot be read.
func (c *Set) Record(dir string) *tfversions.Record {
	r, isKnown := c.versions.current[dir]
	if !isKnown {
		checkout := tfversions.Checkout{Dir: c.Workspace, Top: fsutil.Relative(c.Workspace, c.versions.top), Tool: c.Tool}
		r, _ = checkout.Record(fsutil.Relative(c.Workspace, dir))
		c.versions.current[dir] = r
	}
	return r
}
