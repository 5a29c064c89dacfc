package git

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Statuses, as git prints them.
const (
	Added   = "A"
	Deleted = "D"
)

// Modes of tree entries.
const (
	SymlinkMode   = "120000"
	SubmoduleMode = "160000"
)

// Change is how a tracked file differs from a revision's.
type Change struct{ Status, OldMode string }

func (r *Revision) workTree() Runner {
	runner := r.repo.WorkTree(filepath.Join(r.repo.Dir, filepath.FromSlash(r.prefix)))
	runner.Env = r.objects().Env
	return runner
}

// Changes returns the tracked files in and below the directory that differ from the revision's. It compares ids: `git diff` would read
// the old content, which a blobless clone lacks, and which a CI job often has no credentials to fetch.
func (r *Revision) Changes(ctx context.Context) (map[string]Change, error) {
	out, err := r.workTree().Run(ctx, "diff-index", "-z", "--raw", "--no-abbrev", "--no-renames", "--ignore-submodules=none", "--relative",
		r.Name, "--")
	if err != nil {
		return nil, err
	}
	changes := map[string]Change{}
	touched := map[string]string{} // the old ids of files of which git knows only that their timestamps have changed
	for pair := range slices.Chunk(SplitNul(out), 2) {
		var oldMode, mode, oldID, id, status string
		if _, err := fmt.Sscanf(pair[0], ":%s %s %s %s %s", &oldMode, &mode, &oldID, &id, &status); err != nil {
			return nil, fmt.Errorf("invalid output of git diff-index: %w", err)
		}
		changes[pair[1]] = Change{Status: status, OldMode: oldMode}
		isUnhashed := strings.Trim(id, "0") == ""
		if isUnhashed && mode == oldMode && mode != SubmoduleMode {
			touched[pair[1]] = oldID
		}
	}
	ids, err := r.hash(ctx, touched)
	for name, id := range ids {
		if id == touched[name] {
			delete(changes, name)
		}
	}
	return changes, err
}

// hash returns the ids that git would give to files of the working tree.
func (r *Revision) hash(ctx context.Context, files map[string]string) (map[string]string, error) {
	runner := r.repo.WorkTree(r.repo.Dir)
	ids := map[string]string{}
	var regular []string
	var input strings.Builder
	quote := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`)
	for name := range files {
		target, err := os.Readlink(filepath.Join(r.repo.Dir, r.prefix, name))
		if err != nil {
			regular = append(regular, name)
			input.WriteString(`"` + quote.Replace(r.Path(name)) + "\"\n")
			continue
		}
		runner.Input = filepath.ToSlash(target)
		if ids[name], err = runner.Line(ctx, "hash-object", "--no-filters", "--stdin"); err != nil {
			return nil, err
		}
	}
	if len(regular) == 0 {
		return ids, nil
	}
	runner.Input = input.String()
	out, err := runner.Run(ctx, "hash-object", "--stdin-paths")
	for i, id := range strings.Fields(out) {
		ids[regular[i]] = id
	}
	return ids, err
}

// Untracked returns the files in and below the directory that Git neither tracks nor ignores.
func (r *Revision) Untracked(ctx context.Context) ([]string, error) {
	out, err := r.workTree().Run(ctx, "ls-files", "-z", "--others", "--exclude-standard")
	return SplitNul(out), err
}

// Prefetch has a partial clone fetch the old content of changed files in one request, instead of one for each. If that fails, the
// revision is offline from then on.
func (r *Revision) Prefetch(ctx context.Context, pathspecs ...string) {
	if !r.repo.IsPartial(ctx) {
		return
	}
	if _, err := r.workTree().Run(ctx, slices.Concat([]string{"diff-index", "--shortstat", r.Name, "--"}, pathspecs)...); err != nil {
		r.IsOffline = true
	}
}

// Export writes the revision's files in and below the directory to dir/tree.
func (r *Revision) Export(ctx context.Context, dir string) error {
	r.Prefetch(ctx)
	runner := r.workTree()
	runner.Env = append(slices.Clip(runner.Env), "GIT_INDEX_FILE="+filepath.Join(dir, "index"), "GIT_LFS_SKIP_SMUDGE=1")
	_, err := runner.Run(ctx, "read-tree", "--no-recurse-submodules", r.Name)
	if err == nil {
		_, err = runner.Run(ctx, "checkout-index", "--all", "--prefix="+filepath.ToSlash(dir)+"/tree/")
	}
	return err
}

// CopyTo makes an empty directory a repository without commits, which tracks the revision's files in and below the revision's directory.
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
	listing, err := unconfigured.Run(ctx, "ls-tree", "-r", "-z", "--long", tree)
	if err != nil || strings.Contains(listing, " BAD\t") { // in place of a size
		return errors.New("this partial clone lacks some of its files")
	}
	entries, total := SplitNul(listing), 0
	for _, entry := range entries {
		size, _ := strconv.Atoi(strings.Fields(entry)[3]) // a submodule has none
		total += size
	}
	if len(entries) > maxFiles || total > maxBytes {
		return fmt.Errorf("it has more than %d files or %d MiB", maxFiles, maxBytes>>20)
	}
	_, err = unconfigured.Run(ctx, "read-tree", "-u", "--prefix="+r.prefix, tree)
	return err
}
