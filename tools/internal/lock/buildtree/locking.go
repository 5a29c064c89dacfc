package buildtree

import (
	"path"
	"slices"
	"strings"
)

// ForLocking returns the tree that the patterns of a lock target read, and warns of the configuration that they miss. It
// differs from t, for which sync writes BUILD files, in two ways:
//
//   - It also has the tracked configuration that is hidden from Bazel or Gazelle.
//   - The directories of Git submodules are only in Dirs, where a stack file finds its templates.
func (t *Tree) ForLocking(r Requirements) (locked *Tree, warnings []string) {
	if len(r.Patterns) == 0 {
		return t, nil
	}
	locked = t.clone()
	hidden := findHidden(locked, r)
	locked.addHidden(hidden)
	for _, d := range locked.All {
		d.IsBehindSubmodule = t.isBehindSubmodule(d.Path, r)
	}
	for _, list := range []*[]*Directory{&locked.All, &locked.Configured} {
		*list = slices.DeleteFunc(*list, func(d *Directory) bool { return d.IsBehindSubmodule })
		slices.SortFunc(*list, func(a, b *Directory) int { return strings.Compare(a.Pkg(), b.Pkg()) })
	}
	locked.linkChildren()
	return locked, t.hiddenWarning(hidden, r)
}

// clone returns a tree with copies of the directories, which have no children yet.
func (t *Tree) clone() *Tree {
	c := *t
	c.All, c.Configured = nil, nil
	c.Dirs = map[string]*Directory{}
	for _, d := range t.All {
		copied := *d
		copied.Children = nil
		c.Dirs[d.Path] = &copied
		c.All = append(c.All, &copied)
	}
	for _, d := range t.Configured {
		c.Configured = append(c.Configured, c.Dirs[d.Path])
	}
	return &c
}

// addHidden adds the hidden files, except in directories whose configuration is in this checkout alone.
func (t *Tree) addHidden(hidden []hiddenFiles) {
	var configured []*Directory
	hasConfiguration := false
	for _, h := range hidden {
		if h.hasConfiguration && !h.isTracked {
			continue
		}
		hasConfiguration = hasConfiguration || h.hasConfiguration
		wasEmpty := len(h.dir.Configuration) == 0
		h.dir.Files = Sorted(slices.Concat(h.dir.Files, h.names))
		h.dir.classifyFiles(t.Tool)
		if wasEmpty && len(h.dir.Configuration) > 0 {
			configured = append(configured, h.dir)
		}
	}
	if !hasConfiguration {
		return
	}
	t.TerragruntFiles = readTerragruntFiles(t)
	isFragment := findFragments(t)
	for _, d := range configured {
		hasParentTests := path.Base(d.Path) == "tests" && d.HasTestFiles && len(t.Dirs[path.Dir(d.Path)].Configuration) > 0
		if !d.IsFixture() && !isFragment[d] && !hasParentTests {
			t.Configured = append(t.Configured, d)
		}
	}
}
