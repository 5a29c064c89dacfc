package git

import (
	"context"
	"errors"
	"os/exec"
	"strings"
)

// Ignored returns the paths among names that Git ignores, as they were given. Git ignores no tracked file.
func (r Runner) Ignored(ctx context.Context, names ...string) ([]string, error) {
	return r.checkIgnore(ctx, names)
}

// MatchedByIgnore is Ignored, but also returns tracked files, and directories with tracked files.
func (r Runner) MatchedByIgnore(ctx context.Context, names ...string) ([]string, error) {
	return r.checkIgnore(ctx, names, "--no-index")
}

func (r Runner) checkIgnore(ctx context.Context, names []string, flags ...string) ([]string, error) {
	if len(names) == 0 {
		return nil, nil
	}
	r.Input = strings.Join(names, "\x00") + "\x00"
	out, err := r.Run(ctx, append([]string{"check-ignore", "-z", "--stdin"}, flags...)...)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 1 { // none is ignored
		return nil, nil
	}
	return SplitNul(out), err
}

// Ignores reports whether Git ignores a path. It is false if Git cannot tell, as outside a repository.
func (r Runner) Ignores(ctx context.Context, name string) bool {
	ignored, _ := r.Ignored(ctx, name)
	return len(ignored) > 0
}
