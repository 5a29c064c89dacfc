package wrapper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/fastplan"
	"rules_tf_mirror/tools/internal/serve/heldlog"
)

// initCommand is an init.
type initCommand struct{ command }

// run has these steps:
//
//  1. Install the modules, because their constraints on providers count too. Then leave out the versions that are not this directory's.
//  2. Give the lock file this platform's h1: checksums, where it lists the archives.
//  3. Link the large providers.
//  4. Run the tool, which does not see those.
//  5. If it succeeds, lock them. A failed init selects no version.
func (c initCommand) run(ctx context.Context) (code int, err error) {
	if c.command, err = c.withModules(ctx); err != nil {
		return 0, err
	}
	if c, err = c.withPins().withPackages(ctx); err != nil {
		return 0, err
	}
	if !c.line.Has("from-module") { // which needs an empty directory
		c.explain(c.completeLock(ctx))
	}
	if err := cmp.Or(c.checkFlags(), c.checkRepeatable()); err != nil { // such as -migrate-state, which writes a state
		return c.stepAside(ctx, err)
	}
	result, err := c.try(ctx)
	if err == nil && result.code != 0 {
		c, result, err = c.retryWithMissing(ctx, result)
	}
	if errors.Is(err, errDoubt) {
		return c.stepAside(ctx, err)
	}
	if err != nil {
		return 0, err
	}
	fmt.Fprint(c.terminal.Stderr, result.errors)
	if result.code != 0 {
		c.explainMissing(tfcli.Log(result.errors).UnresolvedProviders())
	}
	return result.code, nil
}

// checkRepeatable refuses an init that reads a pipe. A second attempt would find it empty, and could configure another backend.
func (c initCommand) checkRepeatable() error {
	for _, f := range c.line.Resolve(c.dir, c.dir).Only("backend-config", "var-file") {
		if fastplan.IsStream(f.Value) {
			return fmt.Errorf("-%s is not a regular file", f.Name)
		}
	}
	return nil
}

// errDoubt says that the tool has to run init by itself.
var errDoubt = errors.New("init runs without hidden providers")

// initResult is that of the tool's init. Its errors have not been printed.
type initResult struct {
	code   int
	errors string
}

func (c initCommand) try(ctx context.Context) (result initResult, err error) {
	scratch, err := os.MkdirTemp("", "tfmirror-")
	if err != nil {
		return result, fmt.Errorf("%w: %w", errDoubt, err)
	}
	defer os.RemoveAll(scratch)
	large, err := c.linkLarge(ctx)
	if ctx.Err() != nil {
		return result, ctx.Err()
	}
	c.explain(err)
	stderr, err := heldlog.Hold(scratch, c.terminal.Stderr, tfcli.FirstDiagnostic, "")
	if err != nil {
		return result, fmt.Errorf("%w: %w", errDoubt, err)
	}
	cmd := c.hiding(large.packages).child(context.WithoutCancel(ctx))
	cmd.Stderr = stderr.File
	result.code, err = c.terminal.RunProtected(cmd)
	result.errors = stderr.Finish()
	if err != nil {
		return result, c.cannotRun(err)
	}
	if result.code == 0 {
		if err := c.lockLarge(ctx, large); err != nil {
			return result, fmt.Errorf("%w: %w", errDoubt, err)
		}
	}
	return result, nil
}

func (c command) runGet(ctx context.Context) (int, error) {
	c, err := c.withModules(ctx)
	if err != nil {
		return 0, err
	}
	return c.stepAside(ctx, nil)
}
