//go:build unix

package fetch

import (
	"io/fs"
	"path/filepath"
	"syscall"
	"testing"
)

// TestUmask: a mirror is often shared, so everybody may read its packages. The test is not parallel, because the umask
// belongs to the process.
func TestUmask(t *testing.T) {
	zip := writeZip(t, entry{name: "docs/a", content: "x"}, entry{name: executable, content: "x"})
	dir := filepath.Join(t.TempDir(), "mirror")
	old := syscall.Umask(0o077)
	defer syscall.Umask(old)
	mirror := openTarget(t, openMirror, dir)
	if err := add(t, mirror, widget(t, zip), zip); err != nil {
		t.Fatal(err)
	}
	if err := mirror.Close(); err != nil {
		t.Fatal(err)
	}
	_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, _ error) error {
		info, err := d.Info()
		if err != nil {
			t.Error(err)
		} else if mode := info.Mode().Perm(); mode != 0o755 && (d.IsDir() || mode != 0o644) {
			t.Errorf("%s has mode %o", path, mode)
		}
		return nil
	})
}
