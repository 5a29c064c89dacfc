package moduledata

import (
	"path"
	"slices"
	"strings"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/bmatcuk/doublestar/v4"

	"rules_tf_mirror/tools/internal/format/config/fileref"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

var notInGroupName = lazyregexp.New(`[^\w.-]+`)

// groupName returns the name of the rule that provides a package's files at or below origin.
func groupName(prefix string, pkg *buildtree.Directory, origin string) string {
	if part, ok := buildtree.Below(pkg.Path, origin); ok && part != "." {
		return prefix + "." + notInGroupName.ReplaceAllString(part, "_")
	}
	return prefix
}

// Data is the data of modules, and the rules that provide it.
type Data struct {
	Groups   map[*buildtree.Directory]map[string][]string // of a package: the files that other packages read, by filegroup
	Includes map[*buildtree.Directory]map[string][]string // of a package: patterns, by tf_glob

	tree   *buildtree.Tree
	listed map[*buildtree.Directory][]string // of a module: files and labels
	globs  map[*buildtree.Directory][]glob   // among them
}

// Collect finds the data of some valid modules. usedValues are the variable and backend files of roots.
func Collect(
	t *buildtree.Tree, modules []*buildtree.Directory, usedValues map[string]bool, isCheck bool, findings *buildtree.Findings,
) Data {
	data := Data{
		Groups: map[*buildtree.Directory]map[string][]string{}, Includes: map[*buildtree.Directory]map[string][]string{},
		tree: t, listed: map[*buildtree.Directory][]string{}, globs: map[*buildtree.Directory][]glob{},
	}
	c := dataCollector{Data: data, usedValues: usedValues, filesets: allFilesets(t, modules), isCheck: isCheck, findings: findings}
	for _, d := range modules {
		c.collect(d)
	}
	return data
}

// dataCollector finds the data of modules, and the filegroups that provide it.
type dataCollector struct {
	Data
	usedValues map[string]bool // the variable and backend files of roots
	filesets   patterns        // of all modules
	isCheck    bool
	findings   *buildtree.Findings
}

// collect finds the files that a module may read: those of its package, since many paths are computed, and those
// elsewhere that it refers to.
func (c dataCollector) collect(d *buildtree.Directory) {
	usesGlobs := c.useGlobs(d)
	isGlobbed := func(name string) bool { return c.isGlobbed(d, name) }
	own := packageFiles(c.tree, d)
	programs := newProgramFilter(c.tree, d, own)
	c.addData(d, d.Path, slices.DeleteFunc(own, func(name string) bool { return c.isUnread(d, name, programs) || isGlobbed(name) }))
	for _, name := range d.Files {
		if name = path.Join(d.Path, name); c.tree.IsLink(name) {
			if target := c.tree.Real(name); c.tree.HasFile(target) {
				c.addData(d, target, []string{target}) // so that queries see the dependency
			}
		}
	}
	for _, call := range c.tree.OwnCalls(d) {
		if _, ok := c.tree.ModuleLabel(d, call.Dir); ok {
			continue
		}
		if spelling := c.tree.OtherSpelling(call.Dir); spelling != "" {
			c.findings.Problem("%s:%d: %s calls %s, but the directory is %s. Correct the case in source",
				call.File, call.Line, call.Address, call.Dir, spelling)
		} else if called := c.tree.Dirs[call.Dir]; called == nil {
			c.findings.Warn("%s:%d: %s calls %s, which is excluded or outside the workspace", call.File, call.Line, call.Address, call.Dir)
		} else {
			c.addData(d, call.Dir, slices.DeleteFunc(packageFiles(c.tree, called), func(name string) bool {
				isLoaded := path.Dir(name) == call.Dir && slices.Contains(called.Configuration, path.Base(name))
				return isGlobbed(name) && !isLoaded
			}))
		}
	}
	for _, p := range c.ownPaths(d) {
		c.warnIfOutside(p)
		if spelling := c.tree.OtherSpelling(p.Name); spelling != "" {
			c.findings.Warn("%s:%d reads %s, but its name is %s. Tests and Linux cannot find it; correct the case",
				p.File, p.Line, p.Name, spelling)
		}
		files := slices.DeleteFunc(c.referredFiles(d, p), func(name string) bool {
			isUnrelated := p.Partial && c.isAside(d, name, programs) && !strings.HasSuffix(name, p.Extension)
			return isUnrelated || usesGlobs && !p.MayRead(name)
		})
		if i := slices.IndexFunc(files, func(name string) bool { return !buildtree.IsLabel(name) || buildtree.IsReserved(name) }); i >= 0 {
			c.findings.Warn("%s reads %q, which Bazel cannot provide to tests. Rename it: %s", p.File, files[i], buildtree.PathLimits)
		}
		c.addData(d, p.Name, slices.DeleteFunc(files, func(name string) bool { return name != p.Name && isGlobbed(name) }))
	}
}

// ownPaths returns the distinct paths of a module, without those that a dependency provides for.
func (c dataCollector) ownPaths(d *buildtree.Directory) (paths []fileref.Path) {
	seen := map[fileref.Path]bool{}
	for _, p := range d.Read.Paths {
		if p.IsState { // never data, and neither is the directory of one whose name is computed
			continue
		}
		reader := c.tree.Dirs[path.Dir(p.File)]
		isSame := func(other fileref.Path) bool {
			other.Glob, other.IsPrefix = p.Glob, p.IsPrefix // a caller may know more of them
			return other == p
		}
		inherited := reader != d && reader.IsValid() && !reader.IsCustom && slices.ContainsFunc(reader.Read.Paths, isSame)
		key := fileref.Path{Name: p.Name, Pattern: p.Pattern, Glob: p.Glob, IsPrefix: p.IsPrefix, Partial: p.Partial, Extension: p.Extension}
		if !inherited && !seen[key] {
			seen[key] = true
			paths = append(paths, p)
		}
	}
	return paths
}

// isUnread reports whether a file of a module's package is data only if an expression refers to it.
func (c dataCollector) isUnread(d *buildtree.Directory, name string, programs programFilter) bool {
	mayBeRead := slices.ContainsFunc(d.Read.UnknownPaths, func(extension string) bool { return strings.HasSuffix(name, extension) })
	return c.usedValues[name] || c.isAside(d, name, programs) && !mayBeRead
}

// isAside reports whether a file of a module's package is documentation, or part of a program.
func (c dataCollector) isAside(d *buildtree.Directory, name string, programs programFilter) bool {
	rel, _ := buildtree.Below(d.Path, name)
	return (documentation.MatchString(rel) || programs.isForeign(name)) && c.tree.Owner(name) == d
}

// warnIfOutside reports a file that no attribute can give to a test.
func (c dataCollector) warnIfOutside(p fileref.Path) {
	if strings.HasPrefix(p.Name, "../") && c.tree.IsRegular(p.Name) {
		c.findings.Warn("%s:%d reads %s, which is outside the workspace, so no test can see it. "+
			"Move the file in, or MODULE.bazel up, or add the checks that fail to skip of the tf_module", p.File, p.Line, p.Name)
	}
}

// referredFiles returns the files that a path in a module may mean.
func (c dataCollector) referredFiles(d *buildtree.Directory, p fileref.Path) []string {
	dir := c.tree.Dirs[p.Name]
	switch {
	case c.tree.HasFile(p.Name), c.tree.IsStray(p.Name) && c.tree.Real(p.Name) != "" && !c.tree.IsIgnored(p.Name):
		return c.tree.Expand(p.Name)
	case dir == nil, isAnywhere(c.tree, p, p.Name):
		return nil
	case !reachesSubpackages(d, p, p.Name):
		return packageFiles(c.tree, dir)
	}
	return slices.DeleteFunc(c.tree.FilesBelow(dir, true), func(name string) bool {
		rel, _ := buildtree.Below(p.Name, name)
		return p.Pattern != "" && !doublestar.MatchUnvalidated(p.Pattern, rel)
	})
}

// addData gives a module files. Those of another package go into a filegroup there, which is named after origin.
func (c dataCollector) addData(d *buildtree.Directory, origin string, files []string) {
	for _, name := range files {
		owner := c.tree.Owner(name)
		rel, _ := buildtree.Below(owner.Path, name)
		if owner == d && defaultSource.MatchString(rel) || filekind.IsNeverData(path.Base(name)) || name == c.tree.MirrorJSON ||
			c.tree.Ignored[name] || !buildtree.IsLabel(rel) || owner.HasTarget(rel) {
			continue
		}
		if strings.HasPrefix(rel, "@") {
			rel = ":" + rel
		}
		if owner == d {
			c.listed[d] = append(c.listed[d], rel)
			continue
		}
		group := groupName(buildtree.GroupPrefix, owner, origin)
		if !owner.IsWritable && !owner.HasTarget(group) {
			c.findings.Warn("%s reads %s, but sync cannot edit the BUILD file of //%s. Add the files to data", d.Path, origin, owner.Pkg())
			continue
		}
		if c.Groups[owner] == nil {
			c.Groups[owner] = map[string][]string{}
		}
		c.Groups[owner][group] = append(c.Groups[owner][group], rel)
		c.listed[d] = append(c.listed[d], owner.Label(group))
	}
}

// Of returns the data of a module's rule. Hand-written labels and files stay as long as they are valid.
// The backendFiles of its environments do not: sync listed them before there were environments.
func (m Data) Of(d *buildtree.Directory, old *rule.Rule, backendFiles []string) []string {
	t, data := m.tree, buildtree.Sorted(m.listed[d])
	var written []string
	for _, text := range buildtree.AttrStrings(old, "data") {
		if _, listed := slices.BinarySearch(data, strings.TrimPrefix(text, ":")); listed {
			continue
		}
		name := path.Join(d.Path, text)
		if _, target := t.LookUp(d, text); buildtree.IsGroup(target) || slices.Contains(backendFiles, name) {
			continue
		}
		if t.HasFile(name) && !d.HasTarget(text) && m.isGlobbed(d, name) {
			continue
		}
		if strings.Contains(text, ":") || strings.HasPrefix(text, "//") || strings.HasPrefix(text, "@") || d.HasTarget(text) ||
			t.Real(name) != "" && !t.IsIgnored(name) && !t.IsStray(name) && t.Owner(name) == d {
			written = append(written, text)
		}
	}
	return append(data, written...)
}
