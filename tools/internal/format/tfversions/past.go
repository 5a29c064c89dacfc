package tfversions

import (
	"context"
	"maps"
	"path"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Deleted is a record that HEAD has in a file which the working tree lacks.
type Deleted struct {
	Dir, File string // relative to the workspace
	*Record
}

// Deleted returns such records of some directories, in their order. That of a shared module is no loss, because it follows its callers.
func (c Checkout) Deleted(ctx context.Context, dirs ...string) (deleted []Deleted) {
	head := c.head()
	if head == nil {
		return nil
	}
	holders := map[string]bool{}
	for _, dir := range dirs {
		for _, holder := range c.holdersOf(dir) {
			holders[path.Join(holder, FileName)] = true
		}
	}
	missing := slices.DeleteFunc(slices.Sorted(maps.Keys(holders)), func(name string) bool {
		return fsutil.Exists(filepath.Join(c.Dir, filepath.FromSlash(name)))
	})
	texts, _ := head.ReadThroughLinks(ctx, missing) // what Git cannot supply is no evidence
	byDir := map[string]Deleted{}
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		file, _ := Parse(name, texts[name], c.Tool) // an invalid file has locked nothing
		for key, r := range file {
			if dir := path.Join(path.Dir(name), key); r.Role != SharedModule {
				byDir[dir] = Deleted{dir, name, r}
			}
		}
	}
	for _, dir := range dirs {
		if d, isDeleted := byDir[dir]; isDeleted {
			deleted = append(deleted, d)
		}
	}
	return deleted
}

// LastVersion returns the version of a provider in the latest commit in which a directory had it, or "". That is only for advice, because
// a clone may lack the commit.
func (c Checkout) LastVersion(ctx context.Context, dir string, a provider.Address) string {
	head := c.head()
	if head == nil {
		return ""
	}
	for _, holder := range c.holdersOf(dir) {
		name := path.Join(holder, FileName)
		for _, revision := range append([]*git.Revision{head}, head.BeforeEditsOf(ctx, name, a.Short(c.Tool)+`"`)...) {
			text, _ := revision.Read(ctx, name)
			file, _ := Parse(name, text, c.Tool)
			if found := file[fsutil.Relative(holder, dir)].Parts().Of(a.String()); len(found) > 0 {
				return found[0].Version
			}
		}
	}
	return ""
}

// head returns nil outside Git.
func (c Checkout) head() *git.Revision {
	head, _ := git.At(c.Dir, "HEAD")
	if head != nil {
		head.IsOffline = true
	}
	return head
}

// holdersOf returns the directories whose files can have the record of dir, nearest first.
func (c Checkout) holdersOf(dir string) []string {
	holders := []string{dir}
	for ; dir != path.Dir(dir); dir = path.Dir(dir) {
		holders = append(holders, path.Dir(dir))
	}
	holders = xslices.AppendNew(holders, c.Top)
	return slices.DeleteFunc(holders, func(holder string) bool { return !filepath.IsLocal(holder) }) // Git refuses such a path
}
