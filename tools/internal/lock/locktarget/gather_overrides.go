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

// skipsOverride returns the config.Options.SkipsOverride of a run. An override file that Git ignores stays out of the lock, because
// other checkouts lack it.
func (co checkout) skipsOverride(tree *buildtree.Tree) func(path string) bool {
	if tree == nil {
		return nil
	}
	return func(name string) bool { return tree.Ignored[co.relative(name)] }
}

// overrideWarnings names the override files that Git ignores, and that change a requirement.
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
		if filekind.IsOverride(path.Base(name), g.Lock.Request.Tool) && isRead()[path.Dir(name)] && changesRequirement(g.checkout, name) {
			warnings = append(warnings, name+" is ignored by Git, and changes which providers or modules are required. "+consequence)
		}
	}
	slices.Sort(warnings)
	return warnings
}

// changesRequirement reads the directory of an override file with and without it.
func changesRequirement(co checkout, name string) bool {
	with := config.Job{Dir: co.abs(path.Dir(name)), Options: config.Options{
		Tool: co.Lock.Request.Tool, Base: co.dir, Install: config.InstallNothing, Remote: func(config.RemoteCall) *config.Remote { return nil },
	}}
	without := with
	without.Options.SkipsOverride = func(file string) bool { return file == co.abs(name) }
	return !maps.Equal(requirementsOf(with), requirementsOf(without))
}

// requirementsOf returns the constraints of a directory by provider, and its remote modules by call.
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
