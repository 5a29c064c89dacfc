package wrapper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"rules_tf_mirror/tools/internal/serve/locate"
	"rules_tf_mirror/tools/internal/serve/stage"
	"rules_tf_mirror/tools/internal/serve/tgcache"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/process"
)

// TerragruntDir is the variable in which the shim passes on Terragrunt's working directory, with the spelling that Terragrunt hashes.
// PWD does not do: the shell that starts the wrapper resets it.
const TerragruntDir = "TFMIRROR_TERRAGRUNT_DIR"

func callerDir(environ process.Env) string {
	return cmp.Or(environ.Get(TerragruntDir), environ.Get("PWD"))
}

// UnitCache returns what serves the sources of a checkout's Terragrunt units.
func (s Settings) UnitCache(ctx context.Context, checkout string, log io.Writer) tgcache.Cache {
	cache := tgcache.Cache{Tool: s.Tool, Checkout: checkout, Mirror: s.Mirror, Say: func(format string, args ...any) {
		fmt.Fprintln(log, "tfmirror: "+printable.Line(fmt.Sprintf(format, args...)))
	}}
	if s.OnDemand != nil {
		cache.Fetch = func(m stage.RemoteModule) (stage.RemoteModule, error) { return s.OnDemand.Module(ctx, m, log) }
	}
	return cache
}

// checkUnitSource stops a command in a copy of Terragrunt's that has other files than the locked source.
func checkUnitSource(ctx context.Context, c command, place locate.Place) error {
	if !c.ServesUnits || place.Copy == "" || c.line.Command == "output" { // for a dependency's output, Terragrunt prepares nothing
		return nil
	}
	err := c.UnitCache(ctx, place.Checkout, c.terminal.Stderr).Check(ctx, place.Unit, place.Copy)
	if errors.Is(err, tgcache.ErrNotLocked) {
		c.warn("%v", err)
		return nil
	}
	return err
}
