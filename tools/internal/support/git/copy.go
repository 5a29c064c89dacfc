package git

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// ErrTooLarge and ErrNotFetched say why CopyTo has checked out nothing.
var (
	ErrTooLarge   = errors.New("it is too large")
	ErrNotFetched = errors.New("this partial clone lacks some of its files")
)

// CopyTo makes an empty directory a repository without commits, which tracks the revision's files in and below the revision's directory.
//
// Unlike Export, it only borrows the objects of the user's repository, and uses none of the user's configuration. So it fetches nothing,
// runs no hook, and runs no filter, which could decrypt secrets.
func (r *Revision) CopyTo(ctx context.Context, dir string, maxFiles, maxBytes int) error {
	out, err := r.repo.Offline().Line(ctx, "rev-parse", "--show-object-format", r.Name+"^{commit}", "--git-path", "objects")
	if err != nil {
		return err
	}
	lines := strings.SplitN(out, "\n", 3)
	format, tree, objects := lines[0], lines[1]+":"+r.prefix, lines[2]
	if !filepath.IsAbs(objects) {
		objects = filepath.Join(r.repo.Dir, objects)
	}
	unconfigured := Runner{Dir: dir, Env: []string{
		"HOME=" + os.DevNull, "XDG_CONFIG_HOME=", "GIT_CONFIG_GLOBAL=" + os.DevNull, "GIT_CONFIG_NOSYSTEM=1", "GIT_CONFIG_COUNT=0",
		"GIT_CONFIG_PARAMETERS=", "GIT_DEFAULT_HASH=" + format,
	}}
	if _, err := unconfigured.Run(ctx, "init", "--template="); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, ".git", "objects", "info", "alternates"), []byte(objects+"\n"), 0o600); err != nil {
		return err
	}
	if err := unconfigured.checkSize(ctx, tree, maxFiles, maxBytes); err != nil {
		return err
	}
	_, err = unconfigured.Run(ctx, "read-tree", "-u", "--prefix="+r.prefix, tree)
	return err
}

func (r Runner) checkSize(ctx context.Context, tree string, maxFiles, maxBytes int) error {
	listing, err := r.Run(ctx, "ls-tree", "-r", "-z", "--long", tree)
	entries, total := SplitNul(listing), 0
	for _, entry := range entries {
		fields := strings.Fields(entry) // mode, type, id, size and name
		size, err := strconv.Atoi(fields[3])
		if err != nil && fields[0] != SubmoduleMode {
			return ErrNotFetched
		}
		total += size
	}
	if len(entries) > maxFiles || total > maxBytes {
		return fmt.Errorf("%w, with more than %d files or %d MiB", ErrTooLarge, maxFiles, maxBytes>>20)
	}
	return err
}
