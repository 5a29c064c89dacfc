package moduledata

import (
	"io/fs"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/lock/buildtree"
)

// A file that any fileset matches is in no list, or else adding or deleting it would need a sync. Every module that would list it, for
// its own fileset, as a file of its package, or as a part of a directory that it reads, gets a tf_glob instead. Which globs those are
// depends on the packages, and not on the files that exist.

// glob is what one module needs of a tf_glob.
type glob struct {
	pkg     *buildtree.Directory
	name    string
	include patterns
}

// covers reports whether the glob provides a file. As the default of data does, it leaves out secrets and Finder's files.
func (g glob) covers(t *buildtree.Tree, name string) bool {
	rel, _ := buildtree.Below(g.pkg.Path, name)
	isLeftOut := slices.ContainsFunc(strings.Split(rel, "/"), func(n string) bool {
		return filekind.IsSecretName(n) || filekind.IsFinderFile(n)
	})
	return !isLeftOut && t.Owner(name) == g.pkg && buildtree.MatchesAny(g.include, rel)
}

// hasMatch reports whether the glob provides any file.
func (g glob) hasMatch(t *buildtree.Tree) bool {
	return slices.ContainsFunc(t.FilesBelow(g.pkg, false), func(name string) bool { return g.covers(t, name) })
}

// isGlobbed reports whether a module gets a file through a glob.
func (m Data) isGlobbed(d *buildtree.Directory, name string) bool {
	return slices.ContainsFunc(m.globs[d], func(g glob) bool { return g.covers(m.tree, name) })
}

// allFilesets returns the patterns of the filesets in some modules.
func allFilesets(t *buildtree.Tree, modules []*buildtree.Directory) (all patterns) {
	for _, d := range modules {
		for _, p := range d.Read.Paths {
			if dir, _ := p.Matches(); p.Glob != "" && !isAnywhere(t, p, dir) {
				for _, g := range globsBelow(t, dir, translate(p.Matches()), reachesSubpackages(d, p, dir)) {
					all = append(all, g.include.leave(g.pkg.Path)...)
				}
			}
		}
	}
	return buildtree.Sorted(all)
}

// globsOf returns the globs that a module needs.
func (c dataCollector) globsOf(d *buildtree.Directory) (globs []glob) {
	isOwn := func(g glob) bool { return g.pkg == d }
	globs = globsBelow(c.tree, d.Path, c.filesets, false)
	if !hasOwnList(d) {
		globs = slices.DeleteFunc(globs, isOwn)
	}
	for _, p := range c.ownPaths(d) {
		dir, wanted := p.Name, c.filesets
		if p.Glob != "" {
			dir, _ = p.Matches()
			wanted = translate(p.Matches())
		} else if p.IsPrefix || c.tree.Dirs[p.Name] == nil {
			continue
		}
		if isAnywhere(c.tree, p, dir) {
			continue
		}
		elsewhere := globsBelow(c.tree, dir, wanted, reachesSubpackages(d, p, dir))
		globs = append(globs, slices.DeleteFunc(elsewhere, isOwn)...)
	}
	for _, call := range c.tree.OwnCalls(d) {
		if _, hasTarget := c.tree.ModuleLabel(d, call.Dir); !hasTarget && c.tree.Dirs[call.Dir] != nil && c.tree.Owner(call.Dir) != d {
			globs = append(globs, globsBelow(c.tree, call.Dir, c.filesets, false)...)
		}
	}
	return globs
}

// hasOwnList reports whether sync maintains the files of the module's package in its data.
func hasOwnList(d *buildtree.Directory) bool {
	if len(d.ModuleRules) == 0 {
		return true
	}
	head, _ := buildtree.SplitSum(d.ModuleRules[0].Attr("data"))
	return head == nil && !buildtree.IsKept(d.ModuleRules[0], "data")
}

// globsBelow returns a glob for each package that may have a match below a directory, which need not exist. Without subpackages,
// these are the directory's package and its fixtures.
func globsBelow(t *buildtree.Tree, dir string, wanted patterns, subpackages bool) (globs []glob) {
	if !fs.ValidPath(dir) {
		return nil
	}
	add := func(pkg *buildtree.Directory, include patterns) {
		if name := groupName(buildtree.GlobPrefix, pkg, dir); len(include) > 0 && (pkg.IsWritable || pkg.HasTarget(name)) {
			globs = append(globs, glob{pkg, name, include})
		}
	}
	var visit func(d *buildtree.Directory, wanted patterns)
	visit = func(d *buildtree.Directory, wanted patterns) {
		for _, child := range d.Children {
			inner := wanted.enter(path.Base(child.Path))
			if len(inner) == 0 || child.IsPackage && !subpackages && !child.IsFixture() {
				continue
			}
			if child.IsPackage {
				add(child, inner)
			}
			visit(child, inner)
		}
	}
	owner := t.Owner(dir)
	rel, _ := buildtree.Below(owner.Path, dir)
	wanted = wanted.enter(dir)
	add(owner, withoutSubpackages(t, owner, wanted.leave(rel)))
	if d := t.Dirs[dir]; d != nil {
		visit(d, wanted)
	}
	return globs
}

// withoutSubpackages drops the patterns that begin with the name of another package, and so match nothing.
func withoutSubpackages(t *buildtree.Tree, pkg *buildtree.Directory, include patterns) patterns {
	return slices.DeleteFunc(include, func(pattern string) bool { return t.Owner(path.Join(pkg.Path, path.Dir(pattern))) != pkg })
}

// useGlobs gives a module its globs. A check accepts what is right without them: the lists of a module that has none yet, and a new
// package without a match.
func (c dataCollector) useGlobs(d *buildtree.Directory) (ok bool) {
	globs := c.globsOf(d)
	isWritten := func(g glob) bool { return g.pkg.HasTarget(g.name) }
	if c.isCheck && len(d.ModuleRules) > 0 && !slices.ContainsFunc(globs, isWritten) {
		return false
	}
	for _, g := range globs {
		if c.isCheck && !isWritten(g) && !g.hasMatch(c.tree) {
			continue
		}
		if c.Includes[g.pkg] == nil {
			c.Includes[g.pkg] = map[string][]string{}
		}
		c.Includes[g.pkg][g.name] = append(c.Includes[g.pkg][g.name], g.include...)
		c.globs[d] = append(c.globs[d], g)
		if g.pkg == d {
			c.listed[d] = append(c.listed[d], ":"+g.name)
		} else {
			c.listed[d] = append(c.listed[d], g.pkg.Label(g.name))
		}
	}
	return true
}
