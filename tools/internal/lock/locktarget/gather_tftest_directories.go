package locktarget

import (
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// readTestDirectories returns a consumer for each test directory, such as net/tests/unit, that belongs to a matched module, calls a remote
// module, and is read only with -test-directory.
//
// The directory is a separate consumer because the module's plain init does not read it. Its constraints must not change a deployed
// version, and `init -lockfile=readonly` would reject its providers in the module's .terraform.lock.hcl.
func readTestDirectories(co checkout, r rules, matched []*buildtree.Directory) (consumers []*pin.Consumer) {
	if co.isHandWritten() || len(matched) == 0 {
		return nil
	}
	var jobs []config.Job
	for _, d := range r.tree.All {
		tested := moduleUnderTest(r.tree, d)
		if tested == nil || !slices.Contains(matched, tested) {
			continue
		}
		jobs = append(jobs, config.Job{Dir: co.abs(d.Path), Options: config.Options{
			Tool: co.Verify.Request.Tool, Base: co.abs(path.Dir(co.mirror.name)), TestsOf: co.abs(tested.Path),
			Remote: co.remote(), Built: r.built(), Install: config.InstallNothing, Staged: co.staged,
		}})
	}
	for i, read := range config.ReadAll(jobs) {
		if len(read.Calls) == 0 {
			continue
		}
		dir := co.relative(jobs[i].Dir)
		isIgnored := r.tree.IsIgnored(path.Join(dir, lockFile))
		lock := pin.DependencyLock{IsIgnored: isIgnored, IsUntracked: isIgnored}
		consumers = append(consumers, pin.NewDirectory(dir, read, pin.Rule{}, r.scopeOf(co, dir, "", read, byPattern), lock))
	}
	return consumers
}

// moduleUnderTest returns the nearest module above d, if d has test files and no configuration. It returns nil for any other directory, and
// for a module's default directory "tests", which is read with the module.
func moduleUnderTest(tree *buildtree.Tree, d *buildtree.Directory) *buildtree.Directory {
	if !d.HasTestFiles || len(d.Configuration) > 0 || d.IsFixture() {
		return nil
	}
	for dir := d.Path; dir != "."; {
		dir = path.Dir(dir)
		if above := tree.Dirs[dir]; len(above.Configuration) > 0 {
			if d.Path == path.Join(dir, "tests") {
				return nil
			}
			return above
		}
	}
	return nil
}
