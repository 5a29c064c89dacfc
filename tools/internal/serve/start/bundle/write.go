package bundle

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"

	"rules_tf_mirror/tools/internal/serve/onpath"
	"rules_tf_mirror/tools/internal/serve/packages/store"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// ErrOccupied says that an export would delete files of the user's.
var ErrOccupied = errors.New("a bundle replaces only an empty directory or an earlier bundle")

const refetchAdvice = "To fetch it again, run: bazel clean --expunge\nThen export the bundle again"

// write fills the new directory dir with a bundle: the helper, the archives or their unpacked files, and bundle.json. archives has their
// paths by SHA-256.
func write(ctx context.Context, dir string, m manifest, archives map[string]string, form Form) error {
	helper, err := onpath.Helper()
	if err != nil {
		return err
	}
	program := filepath.Join(dir, programName)
	if runtime.GOOS == "windows" {
		program += ".exe"
	}
	if err := fsutil.CopyFile(helper, program, 0o755); err != nil {
		return err
	}
	switch form {
	case Full:
		err = copyArchives(ctx, dir, archives)
	case Unpacked:
		s := m.storeIn(dir, nil)
		m.Unpacked, err = s.Export(ctx, archives, m.Settings.Mirror, m.Settings.Programs...)
	}
	if errors.Is(err, store.ErrMismatch) || errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w.\n%s", err, refetchAdvice)
	}
	if err != nil {
		return err
	}
	text, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return err
	}
	if err := fsutil.Write(filepath.Join(dir, manifestName), append(text, '\n'), 0o644); err != nil {
		return err
	}
	return openDirectories(dir)
}

// copyArchives copies each archive into dir, in the layout of a repository cache, and verifies it against the SHA-256 that is its key.
func copyArchives(ctx context.Context, dir string, archives map[string]string) error {
	for sum, archive := range archives {
		if err := store.CopyVerified(ctx, archive, store.ArchivePath(dir, sum), sum); err != nil {
			return err
		}
	}
	return nil
}

// openDirectories gives top and all directories below it the mode 0755. Every user can then read the tree, whatever the umask is, and its
// owner can delete it.
func openDirectories(top string) error {
	return filepath.WalkDir(top, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		return os.Chmod(path, 0o755)
	})
}

// replace calls fill to build a scratch directory beside dir, and then renames that to dir. It returns ErrOccupied unless dir is missing,
// empty or a bundle. It locks dir's parent, and calls waiting if it has to wait for that. The scratch names are fixed, so the next export
// removes what a killed one has left.
func replace(ctx context.Context, dir string, waiting func(parent string), fill func(scratch string) error) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	dir = fsutil.RealPath(dir)
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	// A container has the same scratch names, but another cache.
	release, err := fsutil.LockDir(ctx, filepath.Dir(dir), func() { waiting(filepath.Dir(dir)) })
	if err != nil {
		return err
	}
	defer release()
	if err := checkReplaceable(dir); err != nil {
		return fmt.Errorf("%w: %w.\nSpecify a new directory", ErrOccupied, err)
	}
	beside := filepath.Join(filepath.Dir(dir), ".tfmirror-"+filepath.Base(dir))
	next, previous := beside+".new", beside+".old"
	if err := removeAll(next, previous); err != nil {
		return err
	}
	defer removeAll(next, previous)
	if err := fill(next); err != nil {
		return fmt.Errorf("cannot write the bundle beside %s: %w", dir, err)
	}
	if err := os.Rename(dir, previous); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w.\nIf that directory is a mount point, specify a directory inside it", err)
	}
	if err := os.Rename(next, dir); err != nil {
		_ = os.Rename(previous, dir) // there may be none
		return err
	}
	return nil
}

// removeAll deletes dirs with their contents, even if they are read-only.
func removeAll(dirs ...string) error {
	for _, dir := range dirs {
		_ = openDirectories(dir) // an earlier bundle may have been made read-only
		if err := os.RemoveAll(dir); err != nil {
			return err
		}
	}
	return nil
}

// checkReplaceable returns an error unless dir is missing, empty, or has only the files of a bundle, which may be damaged or of any format.
// It needs both the helper and some data, because a repository cache has archives too.
func checkReplaceable(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	var hasProgram, hasData bool
	for _, entry := range entries {
		switch name := entry.Name(); {
		case isProgram(name) && entry.Type().IsRegular():
			hasProgram = true
		case name == manifestName, name == store.ArchivesDir, name == unpackedName:
			hasData = true
		case name != ".DS_Store":
			return fmt.Errorf("%s has %s", dir, name)
		}
	}
	if hasProgram != hasData {
		return fmt.Errorf("%s does not have both %s and %s", dir, programName, manifestName)
	}
	return nil
}
