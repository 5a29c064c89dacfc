package registry

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"
)

// Files are the files of a module by path. A path may end with a mark of "ls -F": "run.sh*" is executable, "latest@" is
// a symbolic link to what the text names, and "vendor/x/" is a submodule at the commit that the text names, which is
// an empty folder in archives.
type Files map[string]string

// list are the files in the order of their paths, without the marks.
func (f Files) list() []File {
	out := make([]File, 0, len(f))
	for _, path := range slices.Sorted(maps.Keys(f)) {
		file := File{Name: strings.TrimRight(path, "*@"), Content: []byte(f[path])}
		switch path[len(path)-1:] {
		case "*":
			file.Mode = 0o755
		case "@":
			file.Mode = fs.ModeSymlink | 0o777
		case "/":
			file.Content = nil
		}
		out = append(out, file)
	}
	return out
}

// TarGz is a .tar.gz with the files. Equal files give equal bytes.
func (f Files) TarGz() []byte {
	data, err := tarball(f.list())
	if err != nil {
		panic(err) // a path that no archive can hold: a mistake of the test
	}
	return preferFrozen(data)
}

// TarGzWith is a .tar.gz with the texts of the files, and one more entry of some type, such as tar.TypeCont.
func (f Files) TarGzWith(typeflag byte, name, text string) []byte {
	var out bytes.Buffer
	compressed := gzip.NewWriter(&out)
	archive := tar.NewWriter(compressed)
	add := func(typeflag byte, name string, content []byte) error {
		err := archive.WriteHeader(&tar.Header{Typeflag: typeflag, Name: name, Mode: 0o644, Size: int64(len(content))})
		if err == nil {
			_, err = archive.Write(content)
		}
		return err
	}
	var errs []error
	for _, file := range f.list() {
		errs = append(errs, add(tar.TypeReg, file.Name, file.Content))
	}
	errs = append(errs, add(typeflag, name, []byte(text)), archive.Close(), compressed.Close())
	if err := errors.Join(errs...); err != nil {
		panic(err) // a path that no archive can hold: a mistake of the test
	}
	return out.Bytes()
}

// Zip is a .zip with the files. Equal files give equal bytes.
func (f Files) Zip() []byte {
	var out bytes.Buffer
	if err := writeZip(&out, zipSpec{Files: f.list()}); err != nil {
		panic(err) // a path that no archive can hold: a mistake of the test
	}
	return out.Bytes()
}

// File serves data at a path that begins with a slash, such as the archive of an http source, and is its URL.
func (h *Host) File(path string, data []byte) string {
	h.registry.mu.Lock()
	defer h.registry.mu.Unlock()
	h.files[path] = data
	return "https://" + h.Name() + path
}
