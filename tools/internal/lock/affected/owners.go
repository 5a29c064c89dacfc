package affected

import (
	"iter"
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/lock/affected/changeset"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// kind is what a changed file is to a plan.
type kind int

const (
	data          kind = iota
	configuration      // Terraform or Terragrunt loads it from its own directory
	documentation      // or one of Terraform's tests. It counts only if an expression reads it
	lockData           // it counts only through the records and the packages
	leftover           // an untracked cache of a tool
)

func (k kind) String() string {
	return [...]string{"data", "configuration", "documentation", "locked versions", "leftover"}[k]
}

// isInCache reports whether a path is or lies in what Terraform or Terragrunt writes by itself.
func (w *workspace) isInCache(name string) bool {
	return slices.ContainsFunc(strings.Split(w.relative(name), "/"), func(element string) bool {
		return slices.Contains(filekind.ToolDirectories, element) || element == terragrunt.StackDir || element == buildtree.DependencyLock
	})
}

func (w *workspace) kindOf(file string) kind {
	name := path.Base(file)
	switch {
	case w.changes.IsUntracked(file) && w.isInCache(file):
		return leftover
	case w.changes.IsCompared(file), name == tfversions.FileName:
		return lockData
	case definesDirectory(name), name == buildtree.DependencyLock:
		return configuration
	case documentationName.MatchString(name), filekind.IsTest(name, provider.OpenTofu):
		return documentation
	}
	return data
}

var documentationName = lazyregexp.New(`\.(md|rst|adoc|tfmock\.hcl)$|^(LICENSE.*|CODEOWNERS|\.gitignore)$`)

// definesDirectory reports whether a file with a base name makes its directory a module, a unit or a stack.
func definesDirectory(name string) bool {
	return filekind.MayBeTerraform(name) && filekind.IsConfiguration(name, provider.OpenTofu) || filekind.IsUnitFile(name) ||
		name == filekind.StackFile
}

// owners tells which directory a file belongs to: the nearest one with a configuration, now or at the revision.
type owners struct {
	isConfigured map[string]bool
	configured   []string // the same, sorted

	isDeployed       map[string]bool
	hasDeployedBelow map[string]bool
	isFragment       map[string]bool // others link to its configuration, and it is not deployed
}

func newOwners(w *workspace) owners {
	o := owners{isConfigured: map[string]bool{}, isDeployed: map[string]bool{}, hasDeployedBelow: map[string]bool{}}
	for _, d := range w.Tree.All {
		if slices.ContainsFunc(d.Files, definesDirectory) {
			o.isConfigured[w.path(d.Path)] = true
		}
	}
	if w.changes != nil { // which also has the directories that are excluded, deleted or outside the workspace
		for _, file := range slices.Concat(w.changes.Tracked, w.changes.Changed) {
			if definesDirectory(path.Base(file)) && w.kindOf(file) != leftover {
				o.isConfigured[path.Dir(file)] = true
			}
		}
	}
	o.configured = slices.Sorted(maps.Keys(o.isConfigured))
	return o
}

// noteDeployed completes the owners. isLinked has the configuration files that others link to, relative to the workspace.
func (o *owners) noteDeployed(w *workspace, isLinked map[string]bool) {
	for _, d := range w.deployed {
		o.isDeployed[w.path(d.name)] = true
		for dir := range parents(w.path(d.name)) {
			o.hasDeployedBelow[dir] = true
		}
	}
	o.isFragment = map[string]bool{}
	for name := range isLinked {
		dir := w.path(path.Dir(name))
		o.isFragment[dir] = !o.isDeployed[dir]
	}
}

// parents yields the directories above a path, nearest first.
func parents(name string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for dir := path.Dir(name); dir != name && yield(dir); name, dir = dir, path.Dir(dir) {
		}
	}
}

// withParents returns a directory and those above it, nearest first.
func withParents(dir string) []string { return slices.AppendSeq([]string{dir}, parents(dir)) }

// nearest returns the nearest directory with a configuration above a file, or "".
func (o owners) nearest(file string) string {
	for dir := range parents(file) {
		if o.isConfigured[dir] {
			return dir
		}
	}
	return ""
}

// of returns the owner of a file, or "". A directory with deployed ones below it owns only its configuration, because a script may pass
// live/common.tfvars to all of those. So does a fragment, for the directories that link to it.
func (o owners) of(file string) string {
	dir, name := o.nearest(file), path.Base(file)
	isLoaded := definesDirectory(name) || name == buildtree.DependencyLock || o.isDeployed[dir] && filekind.IsAutoLoaded(name)
	if isShared := o.hasDeployedBelow[dir] || o.isFragment[dir]; isShared && (path.Dir(file) != dir || !isLoaded) {
		return ""
	}
	return dir
}

// modulesBelow returns the directories with a configuration below one, except in and below those that are deployed themselves.
func (o owners) modulesBelow(top string) (dirs []string) {
	for _, dir := range changeset.Below(o.configured, top) {
		nearest := dir
		for nearest != top && nearest != "" && !o.isDeployed[nearest] {
			nearest = o.nearest(nearest)
		}
		if !o.isDeployed[nearest] || nearest == top {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// isInDeployedBelow reports whether a file lies in a deployed directory below top.
func (o owners) isInDeployedBelow(top, file string) bool {
	return xslices.Any(parents(file), func(dir string) bool { return o.isDeployed[dir] && dir != top && isWithin(top, dir) })
}
