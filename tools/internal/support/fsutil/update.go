package fsutil

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// newMode is the mode of a file that did not exist, whatever the umask is: lockfiles are shared.
const newMode fs.FileMode = 0o644

// Update makes data the content of the file at path and reports whether anything had to be written. An existing file
// keeps its mode. A symbolic link stays, and the file that it names is replaced.
func Update(path string, data []byte) (changed bool, err error) {
	if old, err := os.ReadFile(path); err == nil && bytes.Equal(old, data) {
		return false, nil
	}
	target, mode, err := findTarget(path)
	if err != nil {
		return false, err
	}
	temporary, err := writeBeside(target, data, mode)
	if err != nil {
		return false, fmt.Errorf("writing %s: %w", path, err)
	}
	if err := os.Rename(temporary, target); err != nil {
		return false, errors.Join(fmt.Errorf("replacing %s: %w", path, err), os.Remove(temporary))
	}
	return true, nil
}

// CheckWritable returns why Update would fail, as far as that can be told, and leaves nothing behind.
func CheckWritable(path string) error {
	target, mode, err := findTarget(path)
	if err != nil {
		return err
	}
	temporary, err := writeBeside(target, nil, mode)
	if err != nil {
		return fmt.Errorf("%s cannot be replaced: %w", path, err)
	}
	return os.Remove(temporary)
}

// findTarget returns the file that is to be replaced, and the mode of the new one. A read-only file is an error.
func findTarget(path string) (target string, mode fs.FileMode, err error) {
	if target, err = followLinks(path); err != nil {
		return "", 0, err
	}
	info, err := os.Stat(target)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return target, newMode, nil
	case err != nil:
		return "", 0, err
	case !info.Mode().IsRegular():
		return "", 0, fmt.Errorf("%s is a directory or a device, not a regular file", path)
	case info.Mode().Perm()&0o222 == 0:
		return "", 0, fmt.Errorf("%s is read-only; make it writable, for example check it out for edit", path)
	}
	return target, info.Mode().Perm(), nil
}

// followLinks returns the absolute path of the file that path names. The file need not exist, its folder must.
func followLinks(path string) (string, error) {
	target, err := filepath.EvalSymlinks(path)
	if errors.Is(err, fs.ErrNotExist) {
		if target, err = filepath.EvalSymlinks(filepath.Dir(path)); err == nil {
			target = filepath.Join(target, filepath.Base(path))
		}
	}
	if err != nil {
		return "", err
	}
	return filepath.Abs(target)
}

// temporaryName returns the pattern for names of what is to replace a file.
func temporaryName(target string) string { return "." + filepath.Base(target) + ".*.tmp" }

// RemoveLeftovers removes what a killed Update of some files in a directory has left. The caller keeps other runs from writing those files.
func RemoveLeftovers(dir string, names ...string) {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		for _, name := range names {
			if isTemporary, _ := filepath.Match(temporaryName(name), entry.Name()); isTemporary {
				_ = os.Remove(path) // what stays is in nobody's way
			} else if entry.Name() == name && entry.Type() == fs.ModeSymlink {
				if target, err := filepath.EvalSymlinks(path); err == nil {
					RemoveLeftovers(filepath.Split(target))
				}
			}
		}
	}
}

// writeBeside writes data into a new file in the folder of target. On an error no file is left.
func writeBeside(target string, data []byte, mode fs.FileMode) (name string, err error) {
	f, err := os.CreateTemp(filepath.Dir(target), temporaryName(target))
	if err != nil {
		return "", err
	}
	_, err = f.Write(data)
	if err = errors.Join(err, f.Chmod(mode), f.Sync(), f.Close()); err != nil {
		return "", errors.Join(err, os.Remove(f.Name()))
	}
	return f.Name(), nil
}
