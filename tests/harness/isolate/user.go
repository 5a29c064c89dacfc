package isolate

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

// user has what it takes to find and download tools as the user would.
type user struct {
	environ  []string
	path     string
	cache    string
	errCache error
}

// original is the user before Enter, and nil in a process that has not isolated itself.
var original *user

func currentUser() *user {
	if original != nil {
		return original
	}
	cache, err := os.UserCacheDir()
	return &user{environ: os.Environ(), path: os.Getenv("PATH"), cache: cache, errCache: err}
}

// UserEnviron returns the environment before isolation, with the user's proxy, credentials and version managers. It is for commands that
// find or download tools and Go modules, and for a test binary that is to isolate itself.
func UserEnviron() []string { return slices.Clone(currentUser().environ) }

// UserCacheDir is os.UserCacheDir before isolation. Only downloaded tools belong there.
func UserCacheDir() (string, error) {
	u := currentUser()
	return u.cache, u.errCache
}

// UserLookPath is exec.LookPath before isolation. It may find the shim of a version manager, which runs only with UserEnviron.
func UserLookPath(name string) (string, error) {
	_ = os.Getenv("PATH") // makes a cached test result depend on it
	for _, dir := range filepath.SplitList(currentUser().path) {
		if path, err := exec.LookPath(filepath.Join(dir, name)); err == nil && filepath.IsAbs(dir) {
			return path, nil
		}
	}
	return "", &exec.Error{Name: name, Err: exec.ErrNotFound}
}

// ReplaceUser makes the variables that a test sets count as the user's, for a test of how tools are found. It must not be parallel.
func ReplaceUser(t interface{ Cleanup(func()) }) {
	replaced := original
	original = nil
	t.Cleanup(func() { original = replaced })
}
