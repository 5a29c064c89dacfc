package changed

import (
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/support/git"
)

// Modes of tree entries.
const (
	symlinkMode   = "120000"
	submoduleMode = "160000"
)

func splitNul(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == 0 })
}

// compareTracked notes the status of the tracked files. It compares ids: `git diff` would read the old content, which a blobless clone
// lacks, and which a CI job often has no credentials to fetch.
func (d *diff) compareTracked(ctx context.Context) error {
	out, err := d.git(ctx, nil, "diff-index", "-z", "--raw", "--no-abbrev", "--no-renames", "--ignore-submodules=none", d.base, "--")
	if err != nil {
		return err
	}
	var touched, oldIDs []string // files of which git knows only that their timestamps have changed
	for pair := range slices.Chunk(splitNul(out), 2) {
		var oldMode, mode, oldID, id, status string
		if _, err := fmt.Sscanf(pair[0], ":%s %s %s %s %s", &oldMode, &mode, &oldID, &id, &status); err != nil {
			return fmt.Errorf("invalid output of git diff-index: %w", err)
		}
		file := path.Join(d.top, pair[1])
		d.status[file] = status
		d.wasNoFile[file] = oldMode == symlinkMode || oldMode == submoduleMode
		isUnhashed := strings.Trim(id, "0") == ""
		if isUnhashed && mode == oldMode && mode != submoduleMode {
			touched = append(touched, file)
			oldIDs = append(oldIDs, oldID)
		}
	}
	ids, err := d.hash(ctx, touched)
	if err != nil {
		return err
	}
	for i, file := range touched {
		if ids[file] == oldIDs[i] {
			delete(d.status, file)
		}
	}
	return nil
}

// hash returns the ids that git would give to files.
func (d *diff) hash(ctx context.Context, files []string) (map[string]string, error) {
	ids := map[string]string{}
	var regular []string
	var input strings.Builder
	quote := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`)
	for _, file := range files {
		target, err := os.Readlink(file)
		if err != nil {
			regular = append(regular, file)
			input.WriteString(`"` + quote.Replace(relative(d.top, file)) + "\"\n")
			continue
		}
		runner := git.Runner{Dir: d.top, Input: filepath.ToSlash(target)}
		if ids[file], err = runner.Line(ctx, "hash-object", "--no-filters", "--stdin"); err != nil {
			return nil, err
		}
	}
	if len(regular) == 0 {
		return ids, nil
	}
	out, err := git.Runner{Dir: d.top, Input: input.String()}.Run(ctx, "hash-object", "--stdin-paths")
	for i, id := range strings.Fields(out) {
		ids[regular[i]] = id
	}
	return ids, err
}

// listTracked notes the files and links of a working tree and its submodules. Before 2.36, git gives no modes for the latter.
func (d *diff) listTracked(ctx context.Context, dir string) error {
	out, err := git.Runner{Dir: dir}.Run(ctx, "ls-files", "-z", "--stage")
	if err != nil {
		return err
	}
	for _, entry := range splitNul(out) {
		about, name, _ := strings.Cut(entry, "\t")
		file := path.Join(dir, name)
		d.tracked = append(d.tracked, file)
		switch mode, _, _ := strings.Cut(about, " "); {
		case mode == symlinkMode:
			d.addLink(file)
		case mode == submoduleMode && isCheckout(file):
			if err := d.listTracked(ctx, file); err != nil {
				return err
			}
		}
	}
	return nil
}

func isCheckout(dir string) bool {
	_, err := os.Stat(path.Join(dir, ".git"))
	return err == nil
}

// definitionFiles match the files whose old content is likely to be read.
var definitionFiles = []string{"*BUILD", "*.bazel", "*.bazel.lock", "*.bzl", "*.tf", "*.tofu", "*.tfvars", "*.tfbackend", "*.hcl"}

// prefetch has a partial clone fetch the old content of changed files in one request, instead of one for each. If that fails, no
// further attempt is made.
func (d *diff) prefetch(ctx context.Context, pathspecs ...string) {
	const settings = `^(extensions\.partialclone|remote\..*\.promisor)$`
	if _, err := d.git(ctx, nil, "config", "--get-regexp", settings); err != nil {
		return
	}
	_, err := d.git(ctx, nil, slices.Concat([]string{"diff-index", "--shortstat", d.base, "--"}, pathspecs)...)
	d.isOffline = err != nil
}

// noteUnread remembers the first file whose old content is unavailable.
func (d *diff) noteUnread(file string, err error) {
	if d.unread == nil {
		d.unread = fmt.Errorf("cannot read %s at %s: %w\nA partial clone needs access to its remote; "+
			"otherwise clone without --filter", relative(d.top, file), d.base, err)
	}
}
