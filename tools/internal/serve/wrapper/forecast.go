package wrapper

import (
	"context"
	"path/filepath"
	"sync"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

// moduleFetch returns the function that fetches a module's archive, for modinstall.Locked.Fetch. Its first call also announces the
// directory's other packages (see forecast), so that one Bazel command fetches them all.
func moduleFetch(ctx context.Context, c command, dir directory) func(stage.RemoteModule) (stage.RemoteModule, error) {
	expect := sync.OnceFunc(func() {
		if !c.line.Use().NeedsPlan() { // a saved plan may need other packages than the configuration
			c.OnDemand.Expect(func() ([]stage.RemoteModule, []stage.Package) { return forecast(c, dir) })
		}
	})
	return func(m stage.RemoteModule) (stage.RemoteModule, error) {
		expect()
		return c.Fetcher().Module(ctx, m, c.printer())
	}
}

// forecast predicts the packages that a command will need: the directory's remote modules, and for init its providers. A provider may be
// large, so none is returned unless the whole configuration is known.
func forecast(c command, dir directory) (_ []stage.RemoteModule, packages []stage.Package) {
	f := dir.locked.Forecast(forModules(c), readFacts(c))
	dir = dir.withLockRead(c.Tool).withConfigRead(f.Options(c.options())) // init may have renewed Terragrunt's copy of the lock file
	if isComplete := dir.config().doubt == nil; isComplete && c.line.Command == "init" {
		packages = chosenPackages(selectProviders(c, dir))
	}
	return f.Modules, packages
}

// readFacts returns the extension's facts in MODULE.bazel.lock, or nil if that file cannot be read. Nested modules are then fetched one by
// one.
func readFacts(c command) fact.Facts {
	id, _ := lockfile.ParseID(c.Shell.Extension)
	file, err := lockfile.ReadBazel(filepath.Join(c.OnDemand.Workspace, "MODULE.bazel.lock"))
	if err != nil {
		return nil
	}
	facts, _ := file.Facts(id)
	return facts
}
