package fetch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"rules_tf_mirror/tools/internal/format/provider"
)

// Mirror is a folder of unpacked packages: a filesystem mirror, or a plugin cache (TF_PLUGIN_CACHE_DIR).
//
//	registry.acme.dev/acme/widget/1.4.0/linux_amd64/          the package
//	registry.acme.dev/acme/widget/1.4.0/linux_amd64.hashes    the zh: hash of its zip, and the h1: hash of its files
//	registry.acme.dev/acme/widget/1.4.0/linux_amd64.lock      locked by the run that brings it; tofu has the same lock
//	registry.acme.dev/acme/widget/1.4.0/.tfmirror-linux-amd64 the work directory of that run
//
// terraform and tofu skip everything but the package.
type Mirror struct {
	dir  string
	root *os.Root // dir; no symbolic link leads out of it
}

// OpenMirror returns a filesystem mirror or plugin cache. The directory is made if it is missing.
func OpenMirror(dir string) (*Mirror, error) {
	dir, err := openFolder(dir)
	if err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(dir)
	return &Mirror{dir, root}, err
}

func (m *Mirror) Close() error { return m.root.Close() }

func (m *Mirror) Path(p Package) string { return filepath.Join(m.dir, p.path()) }

// path returns where a package is in a mirror.
func (p Package) path() string {
	return filepath.Join(filepath.FromSlash(p.Source.String()), p.Version.String(), p.Platform.String())
}

// workPath returns where the run is at work that has the lock.
func (p Package) workPath() string {
	return filepath.Join(filepath.Dir(p.path()), temporaryPrefix+p.Platform.OS+"-"+p.Platform.Arch)
}

// Find hashes the package: terraform writes into a plugin cache without care. One that terraform has put there has no
// .hashes file, and can only be compared with another copy. That copy also overrules the file, which may describe damaged content.
func (m *Mirror) Find(p Package) bool {
	found, err := m.hash(p)
	if err != nil || p.unpacked != "" && found != p.h1 {
		return false
	}
	if note, err := m.root.ReadFile(p.path() + ".hashes"); err == nil {
		return string(note) == p.note(found)
	}
	_, err = m.root.Lstat(p.workPath()) // Lock removes what a killed run left
	return p.unpacked != "" && err != nil
}

// note returns the content of the .hashes file.
func (p Package) note(h1 provider.Hash) string {
	return fmt.Sprintf("%s\n%s\n", provider.ZipHash(p.SHA256), h1)
}

// hash returns the h1: hash of a package in its final folder. One with a link in it is an error, because a tool would
// write through it, and so is a provider that cannot be started.
func (m *Mirror) hash(p Package) (provider.Hash, error) {
	dir := m.Path(p)
	if info, err := os.Lstat(dir); err != nil || !info.IsDir() {
		return provider.Hash{}, cmp.Or(err, fmt.Errorf("%s is not a directory", dir))
	}
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		isProvider := filepath.Dir(path) == dir && isProgram(entry.Name(), ProviderPrefix+p.Source.Type)
		switch mode := info.Mode(); {
		case !mode.IsRegular():
			return fmt.Errorf("%s is not a regular file", path)
		case isProvider && mode&0o111 == 0 && runtime.GOOS != "windows":
			return fmt.Errorf("%s cannot be executed", path)
		}
		return nil
	})
	if err != nil {
		return provider.Hash{}, err
	}
	return provider.HashDir(dir)
}

// Lock waits until no other run has the package's lock, and removes what a killed one left.
func (m *Mirror) Lock(ctx context.Context, p Package, waiting func()) (work string, release func(), err error) {
	parent := filepath.Dir(p.path())
	if err := mkdirAll(m.root, parent); err != nil {
		return "", nil, err
	}
	// Never deleted: deleting it while somebody opens it would give two owners.
	lock, err := m.root.OpenFile(p.path()+".lock", os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return "", nil, err
	}
	_ = lock.Chmod(0o644) // whatever the umask is; it may be another user's
	if err := waitFor(ctx, lock, waiting); err != nil {
		return "", nil, errors.Join(err, lock.Close())
	}
	path := p.workPath()
	release = func() {
		_ = m.root.RemoveAll(path) // if something stays, the next run removes it
		_ = lock.Close()
	}
	if err = m.root.RemoveAll(path); err == nil {
		err = m.root.Mkdir(path, 0o755)
	}
	if err != nil {
		release()
	}
	return filepath.Join(m.dir, path), release, err
}

// waitFor locks a file. waiting is called once if that takes longer than people like to wait without a word.
func waitFor(ctx context.Context, f *os.File, waiting func()) error {
	notice := time.AfterFunc(5*time.Second, waiting)
	defer notice.Stop()
	for {
		if ok, err := tryLock(f); ok || err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// Add unpacks beside the download.
func (m *Mirror) Add(ctx context.Context, p Package, zip string) error {
	unpacked := zip + ".unpacked"
	if err := Unpack(ctx, zip, unpacked, p.Source.Type); err != nil {
		return err
	}
	return m.install(p, unpacked)
}

// install moves a complete package from the work directory to its final folder. If the same content is there, that
// stays, because it may be in use. The .hashes file is removed first and written last, so it exists only beside a
// complete package.
func (m *Mirror) install(p Package, complete string) error {
	h1, err := provider.HashDir(complete)
	if err != nil {
		return err
	}
	if complete, err = filepath.Rel(m.dir, complete); err != nil {
		return err
	}
	hashes := p.path() + ".hashes"
	if err := m.root.RemoveAll(hashes); err != nil {
		return err
	}
	if old, err := m.hash(p); err != nil || old != h1 {
		if err := m.root.Rename(p.path(), complete+".old"); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err := m.root.Rename(complete, p.path()); err != nil {
			return err
		}
	}
	if err := m.root.RemoveAll(filepath.Dir(complete)); err != nil {
		return err
	}
	if err := m.root.WriteFile(hashes, []byte(p.note(h1)), 0o644); err != nil {
		return err
	}
	return m.root.Chmod(hashes, 0o644) // whatever the umask is
}
