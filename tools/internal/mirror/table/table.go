// Package table sets the versions of directories side by side, for --table. It reads only their trees.
package table

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/resolution"
)

// Table has a row for the tool, and for each provider and remote module.
type Table struct {
	Columns []resolution.Column `json:"columns"`
	Rows    []Row               `json:"rows"`

	isGrouped bool // the columns are no patterns
}

// Row has the versions of one source. All refs of a Git repository share a row.
type Row struct {
	Kind    fact.Subject `json:"kind"`
	Source  string       `json:"source"`
	Differs bool         `json:"differs"`
	Cells   []Cell       `json:"cells"` // one for each column

	crossed []string // two roots that differ, if the cells are equal
}

// Cell has the versions of one column, oldest first. It is empty if no root of that column uses the source.
type Cell []Entry

// Entry is a version with the roots that use it.
type Entry struct {
	Version
	Roots []string `json:"roots"`
}

// Version is what a root gets of a source.
type Version struct {
	Version string `json:"version"`       // a commit or a content hash for a module outside registries; empty if it is not locked
	Ref     string `json:"ref,omitempty"` // of a Git module

	isRelease bool // so the Ref says all
}

func (v Version) compare(other Version) int {
	x, _ := provider.ParseVersion(cmp.Or(trimV(v.Ref), v.Version)) // zero for a branch or a commit
	y, _ := provider.ParseVersion(cmp.Or(trimV(other.Ref), other.Version))
	return cmp.Or(x.Compare(y), cmp.Compare(v.Ref, other.Ref), cmp.Compare(v.Version, other.Version))
}

func trimV(ref string) string { return strings.TrimPrefix(ref, "v") }

// subject identifies a row.
type subject struct {
	kind   fact.Subject
	source string
}

func (s subject) compare(other subject) int {
	order := []fact.Subject{fact.OfTool, fact.OfProvider, fact.OfModule}
	return cmp.Or(cmp.Compare(slices.Index(order, s.kind), slices.Index(order, other.kind)), cmp.Compare(s.source, other.source))
}

// versions are those of one root, sorted for each subject.
type versions map[subject][]Version

// New compares the roots of some columns. Without columns, it groups all roots. defaultTool is the version for a tree that names none.
func New(trees []resolution.Tree, columns []resolution.Column, tool provider.Tool, defaultTool string) Table {
	byRoot := map[string]versions{}
	for _, tree := range trees {
		own := versionsOf(tree, tool)
		if tree.Root == resolution.Workspace && len(own) == 0 && len(trees) > 1 {
			continue
		}
		if s := (subject{fact.OfTool, string(tool)}); own[s] == nil && defaultTool != "" {
			own[s] = []Version{{Version: defaultTool}}
		}
		byRoot[tree.Root] = own
	}
	t := Table{Columns: columns, Rows: []Row{}, isGrouped: len(columns) == 0}
	if t.isGrouped {
		t.Columns = group(byRoot)
	}
	cells, twins := map[subject][]Cell{}, findTwins(columns)
	for i, column := range t.Columns {
		for _, root := range column.Roots {
			for s, used := range byRoot[root] {
				if cells[s] == nil {
					cells[s] = slices.Repeat([]Cell{{}}, len(t.Columns))
				}
				for _, v := range used {
					cells[s][i] = cells[s][i].with(v, root)
				}
			}
		}
	}
	for _, s := range slices.SortedFunc(maps.Keys(cells), subject.compare) {
		row := Row{Kind: s.kind, Source: s.source, Differs: t.differ(cells[s]), Cells: cells[s]}
		isCrossed := func(pair []string) bool { return !slices.Equal(byRoot[pair[0]][s], byRoot[pair[1]][s]) }
		if i := slices.IndexFunc(twins, isCrossed); i >= 0 && !row.Differs {
			row.Differs, row.crossed = true, twins[i]
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// findTwins pairs the roots of different columns whose paths are the same apart from their patterns, such as dev/app and prod/app.
func findTwins(columns []resolution.Column) (pairs [][]string) {
	first := map[string]string{}
	for _, column := range columns {
		prefix := strings.TrimSuffix(strings.TrimPrefix(column.Name, "//"), "...")
		for _, root := range column.Roots {
			if rest := strings.TrimPrefix(strings.TrimPrefix(root, "//"), prefix); first[rest] == "" {
				first[rest] = root
			} else {
				pairs = append(pairs, []string{first[rest], root})
			}
		}
	}
	return pairs
}

// versionsOf leaves out a provider that is only kept for the state, so that its removal from dev shows as a difference.
func versionsOf(tree resolution.Tree, tool provider.Tool) versions {
	all := versions{}
	tree.Walk(func(n, _ *resolution.Node) {
		isInstalledTool := n.Kind == fact.OfTool && tree.Root == resolution.Workspace // that tree lists them all, whether or not any runs
		if n.Kind == resolution.LocalModule || n.Rule == resolution.ForState || isInstalledTool {
			return
		}
		s, v := subject{n.Kind, n.Source}, Version{Version: n.Version}
		if n.Kind == fact.OfModule {
			if source, err := module.ParseSource(n.Source, tool); err == nil {
				s.source, v.Ref, v.isRelease = source.Repository(), source.Ref(), source.IsRelease()
			}
		}
		if i, isKnown := slices.BinarySearchFunc(all[s], v, Version.compare); !isKnown {
			all[s] = slices.Insert(all[s], i, v)
		}
	})
	return all
}

// group puts each root into the first group that has the same versions of all that they both use. Equal sets of sources would give
// nearly every service its own column, where this gives one to dev and one to prod.
func group(byRoot map[string]versions) []resolution.Column {
	columns, merged := []resolution.Column{}, []versions{}
	for _, root := range slices.Sorted(maps.Keys(byRoot)) {
		i := slices.IndexFunc(merged, byRoot[root].agreesWith)
		if i < 0 {
			i = len(merged)
			columns, merged = append(columns, resolution.Column{Name: "group " + strconv.Itoa(i+1)}), append(merged, versions{})
		}
		columns[i].Roots = append(columns[i].Roots, root)
		maps.Copy(merged[i], byRoot[root])
	}
	return columns
}

func (vs versions) agreesWith(others versions) bool {
	for s, used := range vs {
		if others[s] != nil && !slices.Equal(others[s], used) {
			return false
		}
	}
	return true
}

// differ counts an empty cell only for a pattern. Which group has the only caller of a module is an accident.
func (t Table) differ(cells []Cell) bool {
	cells = slices.DeleteFunc(slices.Clone(cells), func(c Cell) bool { return t.isGrouped && len(c) == 0 })
	return slices.ContainsFunc(cells, func(c Cell) bool {
		return !slices.EqualFunc(c, cells[0], func(a, b Entry) bool { return a.Version == b.Version })
	})
}

// with adds roots to the entry of a version.
func (c Cell) with(v Version, roots ...string) Cell {
	i, isKnown := slices.BinarySearchFunc(c, v, func(e Entry, v Version) int { return e.compare(v) })
	if !isKnown {
		c = slices.Insert(c, i, Entry{Version: v})
	}
	c[i].Roots = append(c[i].Roots, roots...)
	return c
}
