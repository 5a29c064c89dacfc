package buildgen

import (
	"io/fs"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
)

// A file that any fileset matches is in no list, or else adding or deleting it would need a sync. Every module that would list it, for
// its own fileset, as a file of its package, or as a part of a directory that it reads, gets a tf_glob instead. Which globs those are
// depends on the packages, and not on the files that exist.

// globPrefix begins the names of the tf_glob rules that sync owns.
const globPrefix = "tf_glob"

// glob is what one module needs of a tf_glob.
type glob struct {
	pkg     *directory
	name    string
	include patterns
}

// covers reports whether the glob provides a file. As the default of data does, it leaves out secrets and Finder's files.
func (g glob) covers(t *tree, name string) bool {
	rel, _ := below(g.pkg.path, name)
	isLeftOut := slices.ContainsFunc(strings.Split(rel, "/"), func(n string) bool { return config.IsSecretName(n) || config.IsFinderFile(n) })
	return !isLeftOut && t.owner(name) == g.pkg && matchesAny(g.include, rel)
}

// hasMatch reports whether the glob provides any file.
func (g glob) hasMatch(t *tree) bool {
	return slices.ContainsFunc(t.filesBelow(g.pkg, false), func(name string) bool { return g.covers(t, name) })
}

// isGlobbed reports whether a module gets a file through a glob.
func (d *directory) isGlobbed(t *tree, name string) bool {
	return slices.ContainsFunc(d.globs, func(g glob) bool { return g.covers(t, name) })
}

// allFilesets returns the patterns of the filesets in some modules.
func allFilesets(t *tree, modules []*directory) (all patterns) {
	for _, d := range modules {
		for _, p := range d.read.Paths {
			if dir, _ := p.Matches(); p.Glob != "" && !t.isAnywhere(p, dir) {
				for _, g := range t.globsBelow(dir, translate(p.Matches()), reachesSubpackages(d, p, dir)) {
					all = append(all, g.include.leave(g.pkg.path)...)
				}
			}
		}
	}
	return sorted(all)
}

// globsOf returns the globs that a module needs.
func (c dataCollector) globsOf(d *directory) (globs []glob) {
	isOwn := func(g glob) bool { return g.pkg == d }
	globs = c.tree.globsBelow(d.path, c.filesets, false)
	if !hasOwnList(d) {
		globs = slices.DeleteFunc(globs, isOwn)
	}
	for _, p := range c.ownPaths(d) {
		dir, wanted := p.Name, c.filesets
		if p.Glob != "" {
			dir, _ = p.Matches()
			wanted = translate(p.Matches())
		} else if p.IsPrefix || c.tree.dirs[p.Name] == nil {
			continue
		}
		if c.tree.isAnywhere(p, dir) {
			continue
		}
		elsewhere := c.tree.globsBelow(dir, wanted, reachesSubpackages(d, p, dir))
		globs = append(globs, slices.DeleteFunc(elsewhere, isOwn)...)
	}
	for _, call := range c.tree.ownCalls(d) {
		if _, hasTarget := c.tree.moduleLabel(d, call.Dir); !hasTarget && c.tree.dirs[call.Dir] != nil && c.tree.owner(call.Dir) != d {
			globs = append(globs, c.tree.globsBelow(call.Dir, c.filesets, false)...)
		}
	}
	return globs
}

// hasOwnList reports whether sync maintains the files of the module's package in its data.
func hasOwnList(d *directory) bool {
	if len(d.rules) == 0 {
		return true
	}
	head, _ := splitSum(d.rules[0].Attr("data"))
	return head == nil && !isKept(d.rules[0], "data")
}

// globsBelow returns a glob for each package that may have a match below a directory, which need not exist. Without subpackages,
// these are the directory's package and its fixtures.
func (t *tree) globsBelow(dir string, wanted patterns, subpackages bool) (globs []glob) {
	if !fs.ValidPath(dir) {
		return nil
	}
	add := func(pkg *directory, include patterns) {
		if name := groupName(globPrefix, pkg, dir); len(include) > 0 && (pkg.writable || pkg.hasTarget(name)) {
			globs = append(globs, glob{pkg, name, include})
		}
	}
	var visit func(d *directory, wanted patterns)
	visit = func(d *directory, wanted patterns) {
		for _, child := range d.children {
			inner := wanted.enter(path.Base(child.path))
			if len(inner) == 0 || child.isPackage && !subpackages && !settingsOf(child.config).isFixture(child.path) {
				continue
			}
			if child.isPackage {
				add(child, inner)
			}
			visit(child, inner)
		}
	}
	owner := t.owner(dir)
	rel, _ := below(owner.path, dir)
	wanted = wanted.enter(dir)
	add(owner, t.withoutSubpackages(owner, wanted.leave(rel)))
	if d := t.dirs[dir]; d != nil {
		visit(d, wanted)
	}
	return globs
}

// withoutSubpackages drops the patterns that begin with the name of another package, and so match nothing.
func (t *tree) withoutSubpackages(pkg *directory, include patterns) patterns {
	return slices.DeleteFunc(include, func(pattern string) bool { return t.owner(path.Join(pkg.path, path.Dir(pattern))) != pkg })
}

// useGlobs gives a module its globs. A check accepts what is right without them: the lists of a module that has none yet, and a new
// package without a match.
func (c dataCollector) useGlobs(d *directory) (ok bool) {
	globs := c.globsOf(d)
	isWritten := func(g glob) bool { return g.pkg.hasTarget(g.name) }
	if c.isCheck && len(d.rules) > 0 && !slices.ContainsFunc(globs, isWritten) {
		return false
	}
	for _, g := range globs {
		if c.isCheck && !isWritten(g) && !g.hasMatch(c.tree) {
			continue
		}
		if g.pkg.includes == nil {
			g.pkg.includes = map[string][]string{}
		}
		g.pkg.includes[g.name] = append(g.pkg.includes[g.name], g.include...)
		d.globs = append(d.globs, g)
		if g.pkg == d {
			d.data = append(d.data, ":"+g.name)
		} else {
			d.data = append(d.data, g.pkg.label(g.name))
		}
	}
	return true
}
