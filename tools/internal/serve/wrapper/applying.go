package wrapper

import (
	"context"
	"path/filepath"

	"rules_tf_mirror/tools/internal/serve/copies/tgcache"
	"rules_tf_mirror/tools/internal/serve/inuse"
	"rules_tf_mirror/tools/internal/serve/packages/store"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// holdFiles keeps other commands from replacing what an apply, import, refresh or test reads, until release is called: the unit's source,
// the modules, and Terraform and the providers in Bazel's cache or in the store. For other commands it does nothing. Call it after this
// command's own replacements.
func holdFiles(ctx context.Context, c command, dir directory) (release func()) {
	if !c.line.RunsScripts() {
		return func() {}
	}
	programs := []string{c.Program}
	for _, entry := range dir.lock.Entries {
		version := filepath.Join(dir.providersDir(), entry.Provider.String(), entry.Version.String())
		for _, platform := range fsutil.Names(version) { // the tool reports a missing provider
			programs = append(programs, filepath.Join(version, platform))
		}
	}
	guards := []inuse.Guard{tgcache.Guard(dir.Copy), dir.locked.Guard(c.environ.Get("TF_DATA_DIR"))}
	for _, program := range programs {
		guards = append(guards, store.Keep(ctx, program))
	}
	return inuse.Hold(ctx, guards, programs)
}
