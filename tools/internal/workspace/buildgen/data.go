package buildgen

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/bazelbuild/bazel-gazelle/rule"
	"github.com/bmatcuk/doublestar/v4"

	"rules_tf_mirror/tools/internal/format/config"
)

// groupPrefix begins the names of the filegroups that sync owns.
const groupPrefix = "tf_data"

var notInGroupName = regexp.MustCompile(`[^\w.-]+`)

// isGroup reports whether a name is that of a filegroup or a tf_glob that sync owns.
func isGroup(name string) bool {
	prefix, _, _ := strings.Cut(name, ".")
	return prefix == groupPrefix || prefix == globPrefix
}

// groupName returns the name of the rule that provides a package's files at or below origin.
func groupName(prefix string, pkg *directory, origin string) string {
	if part, ok := below(pkg.path, origin); ok && part != "." {
		return prefix + "." + notInGroupName.ReplaceAllString(part, "_")
	}
	return prefix
}

// dataCollector finds the data of modules, and the filegroups that provide it.
type dataCollector struct {
	tree       *tree
	usedValues map[string]bool // the variable and backend files of roots
	filesets   patterns        // of all modules
	mirrorJSON string
	isCheck    bool
	findings   *Findings
}

// collect finds the files that a module may read: those of its package, since many paths are computed, and those
// elsewhere that it refers to.
func (c dataCollector) collect(d *directory) {
	usesGlobs := c.useGlobs(d)
	isGlobbed := func(name string) bool { return d.isGlobbed(c.tree, name) }
	own := c.tree.packageFiles(d)
	programs := newProgramFilter(c.tree, d, own)
	c.addData(d, d.path, slices.DeleteFunc(own, func(name string) bool { return c.isUnread(d, name, programs) || isGlobbed(name) }))
	for _, name := range d.files {
		if name = path.Join(d.path, name); c.tree.isLink(name) {
			if target := c.tree.real(name); c.tree.hasFile(target) {
				c.addData(d, target, []string{target}) // so that queries see the dependency
			}
		}
	}
	for _, call := range c.tree.ownCalls(d) {
		if _, ok := c.tree.moduleLabel(d, call.Dir); ok {
			continue
		}
		if spelling := c.tree.otherSpelling(call.Dir); spelling != "" {
			c.findings.problem("%s:%d: %s calls %s, but the directory is %s. Correct the case in source",
				call.File, call.Line, call.Address, call.Dir, spelling)
		} else if called := c.tree.dirs[call.Dir]; called == nil {
			c.findings.warn("%s:%d: %s calls %s, which is excluded or outside the workspace", call.File, call.Line, call.Address, call.Dir)
		} else {
			c.addData(d, call.Dir, slices.DeleteFunc(c.tree.packageFiles(called), func(name string) bool {
				isLoaded := path.Dir(name) == call.Dir && slices.Contains(called.configuration, path.Base(name))
				return isGlobbed(name) && !isLoaded
			}))
		}
	}
	for _, p := range c.ownPaths(d) {
		c.warnIfOutside(p)
		if spelling := c.tree.otherSpelling(p.Name); spelling != "" {
			c.findings.warn("%s:%d reads %s, but its name is %s. Tests and Linux cannot find it; correct the case",
				p.File, p.Line, p.Name, spelling)
		}
		files := slices.DeleteFunc(c.referredFiles(d, p), func(name string) bool {
			isUnrelated := p.Partial && c.isAside(d, name, programs) && !strings.HasSuffix(name, p.Extension)
			return isUnrelated || usesGlobs && !p.MayRead(name)
		})
		if i := slices.IndexFunc(files, func(name string) bool { return !isLabel(name) || isReserved(name) }); i >= 0 {
			c.findings.warn("%s reads %q, which Bazel cannot provide to tests. Rename it: %s", p.File, files[i], pathLimits)
		}
		c.addData(d, p.Name, slices.DeleteFunc(files, func(name string) bool { return name != p.Name && isGlobbed(name) }))
	}
}

// ownPaths returns the distinct paths of a module, without those that a dependency provides for.
func (c dataCollector) ownPaths(d *directory) (paths []config.Path) {
	seen := map[config.Path]bool{}
	for _, p := range d.read.Paths {
		if p.IsState { // never data, and neither is the directory of one whose name is computed
			continue
		}
		reader := c.tree.dirs[path.Dir(p.File)]
		isSame := func(other config.Path) bool {
			other.Glob, other.IsPrefix = p.Glob, p.IsPrefix // a caller may know more of them
			return other == p
		}
		inherited := reader != d && reader.isValid() && !reader.custom && slices.ContainsFunc(reader.read.Paths, isSame)
		key := config.Path{Name: p.Name, Pattern: p.Pattern, Glob: p.Glob, IsPrefix: p.IsPrefix, Partial: p.Partial, Extension: p.Extension}
		if !inherited && !seen[key] {
			seen[key] = true
			paths = append(paths, p)
		}
	}
	return paths
}

// isUnread reports whether a file of a module's package is data only if an expression refers to it.
func (c dataCollector) isUnread(d *directory, name string, programs programFilter) bool {
	mayBeRead := slices.ContainsFunc(d.read.UnknownPaths, func(extension string) bool { return strings.HasSuffix(name, extension) })
	return c.usedValues[name] || c.isAside(d, name, programs) && !mayBeRead
}

// isAside reports whether a file of a module's package is documentation, or part of a program.
func (c dataCollector) isAside(d *directory, name string, programs programFilter) bool {
	rel, _ := below(d.path, name)
	return (documentation.MatchString(rel) || programs.isForeign(name)) && c.tree.owner(name) == d
}

// warnIfOutside reports a file that no attribute can give to a test.
func (c dataCollector) warnIfOutside(p config.Path) {
	if strings.HasPrefix(p.Name, "../") && c.tree.isRegular(p.Name) {
		c.findings.warn("%s:%d reads %s, which is outside the workspace, so no test can see it. "+
			"Move the file in, or MODULE.bazel up, or add the checks that fail to skip of the tf_module", p.File, p.Line, p.Name)
	}
}

// referredFiles returns the files that a path in a module may mean.
func (c dataCollector) referredFiles(d *directory, p config.Path) []string {
	dir := c.tree.dirs[p.Name]
	switch {
	case c.tree.hasFile(p.Name), c.tree.isStray(p.Name) && c.tree.real(p.Name) != "" && !c.tree.isIgnored(p.Name):
		return c.tree.expand(p.Name)
	case dir == nil, c.tree.isAnywhere(p, p.Name):
		return nil
	case !reachesSubpackages(d, p, p.Name):
		return c.tree.packageFiles(dir)
	}
	return slices.DeleteFunc(c.tree.filesBelow(dir, true), func(name string) bool {
		rel, _ := below(p.Name, name)
		return p.Pattern != "" && !doublestar.MatchUnvalidated(p.Pattern, rel)
	})
}

// isAnywhere reports whether a computed path below a directory could be anywhere in the repository.
func (t *tree) isAnywhere(p config.Path, dir string) bool {
	return p.Partial && dir == "." && t.dirs["."].name == ""
}

// reachesSubpackages reports whether a module's path below a directory may mean files of the packages there. For a computed path above
// the module, those would be all its neighbors.
func reachesSubpackages(d *directory, p config.Path, dir string) bool {
	_, isAbove := below(dir, d.path)
	return !p.Partial || !isAbove
}

// packageFiles returns the files below a directory, without project files and subpackages other than fixtures.
func (t *tree) packageFiles(d *directory) []string {
	return slices.DeleteFunc(t.filesBelow(d, false), func(name string) bool {
		rel, _ := below(d.path, name)
		return projectFile.MatchString(rel) || isReserved(name) && !isReserved(d.path)
	})
}

func (t *tree) filesBelow(d *directory, subpackages bool) (files []string) {
	for _, name := range d.files {
		if !config.IsSecretName(name) {
			files = append(files, t.expand(path.Join(d.path, name))...)
		}
	}
	for _, child := range d.children {
		if subpackages || !child.isPackage || settingsOf(child.config).isFixture(child.path) {
			files = append(files, t.filesBelow(child, subpackages)...)
		}
	}
	return files
}

// expand returns the regular files that a directory entry stands for: itself, or those behind a link to a directory.
func (t *tree) expand(name string) (files []string) {
	if t.isRegular(name) {
		return []string{name}
	}
	var visit func(d *directory, link string)
	visit = func(d *directory, link string) {
		if d == nil || d.isPackage {
			return
		}
		for _, base := range d.files {
			if name := path.Join(link, base); !config.IsSecretName(base) && t.isRegular(name) {
				files = append(files, name)
			}
		}
		for _, child := range d.children {
			visit(child, path.Join(link, path.Base(child.path)))
		}
	}
	visit(t.dirs[t.real(name)], name)
	return files
}

// addData gives a module files. Those of another package go into a filegroup there, which is named after origin.
func (c dataCollector) addData(d *directory, origin string, files []string) {
	for _, name := range files {
		owner := c.tree.owner(name)
		rel, _ := below(owner.path, name)
		if owner == d && defaultSource.MatchString(rel) || config.IsNeverData(path.Base(name)) || name == c.mirrorJSON ||
			c.tree.ignored[name] || !isLabel(rel) || owner.hasTarget(rel) {
			continue
		}
		if strings.HasPrefix(rel, "@") {
			rel = ":" + rel
		}
		if owner == d {
			d.data = append(d.data, rel)
			continue
		}
		group := groupName(groupPrefix, owner, origin)
		if !owner.writable && !owner.hasTarget(group) {
			c.findings.warn("%s reads %s, but sync cannot edit the BUILD file of //%s. Add the files to data", d.path, origin, owner.pkg())
			continue
		}
		if owner.groups == nil {
			owner.groups = map[string][]string{}
		}
		owner.groups[group] = append(owner.groups[group], rel)
		d.data = append(d.data, owner.label(group))
	}
}

// dataOf returns the data of a module's rule. Hand-written labels and files stay as long as they are valid.
func dataOf(t *tree, d *directory, old *rule.Rule) []string {
	data := sorted(d.data)
	var written []string
	for _, text := range attrStrings(old, "data") {
		if _, listed := slices.BinarySearch(data, strings.TrimPrefix(text, ":")); listed {
			continue
		}
		name := path.Join(d.path, text)
		if _, target := t.lookUp(d, text); isGroup(target) || d.isEnvironmentBackend(name) {
			continue
		}
		if t.hasFile(name) && !d.hasTarget(text) && d.isGlobbed(t, name) {
			continue
		}
		if strings.Contains(text, ":") || strings.HasPrefix(text, "//") || strings.HasPrefix(text, "@") || d.hasTarget(text) ||
			t.real(name) != "" && !t.isIgnored(name) && !t.isStray(name) && t.owner(name) == d {
			written = append(written, text)
		}
	}
	return append(data, written...)
}

// isEnvironmentBackend reports whether a file is a backend file of an environment. Sync listed it before there was one.
func (d *directory) isEnvironmentBackend(file string) bool {
	return slices.ContainsFunc(d.roots, func(r *root) bool {
		return r.environment != nil && slices.Contains(r.environment.BackendFiles, file)
	})
}
