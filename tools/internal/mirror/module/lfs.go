package module

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/support/printable"
)

// maxPointer is the size that a Git LFS pointer stays below.
const maxPointer = 1024

func isPointer(path string) bool {
	info, err := os.Lstat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() >= maxPointer {
		return false
	}
	text, _ := os.ReadFile(path)
	return bytes.HasPrefix(text, []byte("version http")) && bytes.Contains(text, []byte("\noid sha256:"))
}

// hasPointers reports whether a checkout has a file that looks like a Git LFS pointer.
func hasPointers(dir string) (bool, error) {
	names, err := listFiles(dir)
	return slices.ContainsFunc(names, func(name string) bool { return isPointer(filepath.Join(dir, name)) }), err
}

// fetchLFS replaces the Git LFS pointers of a checkout and its submodules with their files. That must not depend on the user's
// settings, since colleagues share the content hash.
func (m *remote) fetchLFS(ctx context.Context, dir string) error {
	_, repositories, err := m.fileModes(ctx, dir)
	if err != nil {
		return err
	}
	if err := m.setOrigin(ctx, dir); err != nil {
		return err
	}
	for _, repository := range repositories {
		if err := m.smudge(ctx, filepath.Join(dir, repository)); err != nil {
			return err
		}
	}
	return nil
}

// smudge checks out the pointers of one repository again, through git-lfs.
func (m *remote) smudge(ctx context.Context, dir string) error {
	tracked, err := m.run(ctx, dir, "ls-files", "-z", "--", ":(attr:filter=lfs)")
	if err != nil {
		return err
	}
	pointers := slices.DeleteFunc(strings.Split(tracked, "\x00"), func(name string) bool { return !isPointer(filepath.Join(dir, name)) })
	if len(pointers) == 0 {
		return nil
	}
	if _, err := m.run(ctx, dir, "lfs", "version"); err != nil {
		return fact.Errorf(fact.Local, "%s is stored in Git LFS, and git-lfs is not installed; install it", printable.Quote(pointers[0], 200))
	}
	for _, name := range pointers {
		if err := os.Remove(filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	_, err = m.with("GIT_LFS_SKIP_SMUDGE=0", "GIT_LFS_SKIP_DOWNLOAD_ERRORS=0").connect(ctx, dir,
		"-c", "filter.lfs.process=git lfs filter-process", "-c", "filter.lfs.required=true", "-c", "lfs.skipdownloaderrors=false",
		"checkout", "--quiet", "--", ".")
	if err != nil {
		return fmt.Errorf("files in Git LFS: %w", err)
	}
	return nil
}
