package locktarget

import (
	"maps"
	"path"
	"slices"
	"sync"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/lock/buildtree"
)

// skipsOverride returns a function for config.Options.SkipsOverride that reports whether Git ignores a file, or nil without a tree. An
// ignored override file must not affect the locked versions, because other checkouts lack it.
func (co checkout) skipsOverride(tree *buildtree.Tree) func(path string) bool {
	if tree == nil {
		return nil
	}
	return func(name string) bool { return tree.Ignored[co.relative(name)] }
}

// overrideWarnings returns a warning for each override file that Git ignores, and that changes which providers or modules are required.
func overrideWarnings(g gathered) (warnings []string) {
	if g.rules.tree == nil {
		return nil
	}
	const consequence = "It does not affect the locked versions. To lock what it requires, write that into a committed file"
	isRead := sync.OnceValue(func() map[string]bool {
		dirs := calledDirectories(g.checkout, g.scope.consumers)
		for dir := range directoriesOf(g.scope.consumers) {
			dirs[dir] = true
		}
		return dirs
	})
	for name := range g.rules.tree.Ignored {
		if filekind.IsOverride(path.Base(name), g.Verify.Request.Tool) && isRead()[path.Dir(name)] && changesRequirement(g.checkout, name) {
			warnings = append(warnings, name+" is ignored by Git, and changes which providers or modules are required. "+consequence)
		}
	}
	slices.Sort(warnings)
	return warnings
}

// changesRequirement reports whether the override file name changes the provider constraints or remote module calls of its directory.
func changesRequirement(co checkout, name string) bool {
	with := config.Job{Dir: co.abs(path.Dir(name)), Options: config.Options{
		Tool: co.Verify.Request.Tool, Base: co.dir, Install: config.InstallNothing, Staged: co.staged,
		Remote: func(config.RemoteCall) *config.Remote { return nil },
	}}
	without := with
	without.Options.SkipsOverride = func(file string) bool { return file == co.abs(name) }
	return !maps.Equal(requirementsOf(with), requirementsOf(without))
}

// requirementsOf reads a directory, and returns one map with the constraint of each provider, and the source and version of each remote
// call.
func requirementsOf(job config.Job) map[string]string {
	read := config.ReadAll([]config.Job{job})[0]
	required := map[string]string{}
	for a, constraint := range read.Constraints {
		required[a.String()] = constraint.Canonical()
	}
	for _, call := range read.Calls {
		required[call.Site] = call.Source + " " + call.Version
	}
	return required
}
