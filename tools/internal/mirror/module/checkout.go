package module

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
)

// checkout brings the files of a commit into an empty directory, submodules too, and returns the commit in full. Without a
// commit it resolves the ref in a clone.
func (m *remote) checkout(ctx context.Context, commit, dir string) (string, error) {
	if err := m.fetchObjects(ctx, commit, dir); err != nil {
		return "", err
	}
	at := cmp.Or(commit, m.ref)
	full, err := m.run(ctx, dir, "rev-list", "--ignore-missing", "--max-count=1", at+"^{commit}", "--")
	if err != nil {
		return "", err
	}
	if full = strings.TrimSpace(full); !commitPattern.MatchString(full) {
		return "", fact.Errorf(fact.NotFound, "commit %s was not found in the repository.\n"+
			"Choose another ref, or contact the publisher", at)
	}
	if _, err := m.run(ctx, dir, "checkout", "--quiet", "--detach", full, "--"); err != nil {
		return "", fact.Errorf(fact.Local, "%w", err)
	}
	if _, err := os.Stat(filepath.Join(dir, ".gitmodules")); err != nil {
		return full, nil
	}
	if err := m.setOrigin(ctx, dir); err != nil {
		return "", err
	}
	if err := m.updateSubmodules(ctx, dir); err != nil {
		return "", fmt.Errorf("submodules: %w", err)
	}
	return full, nil
}

// updateSubmodules checks out the submodules of a repository, and theirs. If the user's settings may depend on the URL, each has a
// command of its own, so that no host gets the login of another.
func (m *remote) updateSubmodules(ctx context.Context, dir string) error {
	if !m.hasConditions {
		_, err := m.connect(ctx, dir, "submodule", "update", "--progress", "--init", "--recursive", "--force")
		return err
	}
	list, err := m.run(ctx, dir, "ls-files", "-z", "--stage")
	for entry := range strings.SplitSeq(list, "\x00") {
		if about, name, _ := strings.Cut(entry, "\t"); strings.HasPrefix(about, "160000 ") {
			if err := m.updateSubmodule(ctx, dir, name); err != nil {
				return err
			}
		}
	}
	return err
}

// updateSubmodule takes the URL that git registers, since .gitmodules may have a relative one, or several for one path.
func (m *remote) updateSubmodule(ctx context.Context, dir, name string) error {
	registered := func() string {
		urls, _ := m.run(ctx, dir, "config", "-z", "--local", "--get-regexp", `^submodule\..*\.url$`) // fails if there is none
		return strings.TrimSuffix(urls, "\x00")
	}
	pathspec := ":(literal)" + name
	before := registered()
	if _, err := m.run(ctx, dir, "submodule", "init", "--", pathspec); err != nil {
		return err
	}
	_, url, _ := strings.Cut(strings.TrimPrefix(registered(), before), "\n")
	submodule, err := m.withLogin(ctx, url)
	if err != nil {
		return err
	}
	_, err = submodule.connect(ctx, dir, "submodule", "update", "--progress", "--force", "--", pathspec)
	if err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(dir, name, ".git")); err != nil { // it has `update = none`
		return nil
	}
	return submodule.updateSubmodules(ctx, filepath.Join(dir, name))
}

// fetchObjects makes dir a repository that has a commit. Most servers give a single one. Of others the whole history is
// cloned. With --progress a server is not silent while it packs.
func (m *remote) fetchObjects(ctx context.Context, commit, dir string) error {
	if commit != "" {
		err := m.fetchCommit(ctx, commit, dir)
		_, isTransient := errors.AsType[*transientError](err)
		if err == nil || isTransient || fact.KindOf(err) == fact.Unauthorized {
			return err
		}
	}
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	_, err := m.connect(ctx, filepath.Dir(dir), "clone", "--progress", "--no-checkout", "--origin", "origin", "--", m.url, dir)
	return err
}

// initFor makes dir an empty repository that can hold a commit.
func (m *remote) initFor(ctx context.Context, commit, dir string) error {
	format := "sha1" // of the server, whatever the user's default is
	if len(commit) > 40 {
		format = "sha256"
	}
	_, err := m.with("GIT_DEFAULT_HASH="+format).run(ctx, dir, "init", "--quiet")
	return err
}

func (m *remote) fetchCommit(ctx context.Context, commit, dir string) error {
	if err := m.initFor(ctx, commit, dir); err != nil {
		return err
	}
	_, err := m.connect(ctx, dir, "fetch", "--progress", "--no-tags", "--depth", "1", "--", m.url, commit)
	return err
}

// setOrigin records the repository's URL, from which those of submodules and of the LFS server follow.
func (m *remote) setOrigin(ctx context.Context, dir string) error {
	_, err := m.run(ctx, dir, "config", "remote.origin.url", m.url)
	return err
}

// fileModes returns the modes that git knows for a checkout, which the file system of Windows would not have, and the
// directories of the repository and its submodules.
func (m *remote) fileModes(ctx context.Context, dir string) (modes, []string, error) {
	found, repositories := modes{}, []string{"."}
	for i := 0; i < len(repositories); i++ {
		list, err := m.run(ctx, filepath.Join(dir, repositories[i]), "ls-tree", "-r", "-z", "--full-tree", "HEAD")
		if err != nil {
			return nil, nil, err
		}
		for entry := range strings.SplitSeq(list, "\x00") {
			about, name, _ := strings.Cut(entry, "\t")
			name = path.Join(repositories[i], name)
			switch mode, _, _ := strings.Cut(about, " "); mode {
			case "100644":
				found[name] = 0o644
			case "100755":
				found[name] = 0o755
			case "120000":
				found[name] = os.ModeSymlink
			case "160000": // in one that is not checked out, git would take the repository around it
				if _, err := os.Stat(filepath.Join(dir, name, ".git")); err == nil {
					repositories = append(repositories, name)
				}
			}
		}
	}
	return found, repositories, nil
}
