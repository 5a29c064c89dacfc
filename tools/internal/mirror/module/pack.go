package module

import (
	"archive/tar"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/client"
)

// packTop is the directory at the top of archives that pack makes. Those of git hosts have one too.
const packTop = "module"

// modes has the permissions of files, ModeSymlink for links, and ModeDir for directories that are to be kept, by their
// names with slashes. Other files have 0644.
type modes map[string]fs.FileMode

// packedAs returns the fact of a package whose archive is one that pack has made.
func packedAs(p fact.ModulePackage, sha256 string) fact.ModulePackage {
	p.Type, p.SHA256, p.StripPrefix = "tar", sha256, packTop
	return p
}

// packFetched makes an archive of a package's files.
func (f *fetcher) packFetched(ctx context.Context, p *fetched) (*client.File, error) {
	known, err := p.modes(ctx)
	if err != nil {
		return nil, err
	}
	return packFiles(p.files, known, f.work)
}

// usePacked makes the result of packFetched the archive of a package.
func (f *fetcher) usePacked(ctx context.Context, p *fetched) (err error) {
	if p.archive, err = f.packFetched(ctx, p); err == nil {
		p.ModulePackage = packedAs(p.ModulePackage, p.archive.SHA256)
	}
	return err
}

// packFiles makes an archive of some files, in work.
func packFiles(files tree, known modes, work string) (*client.File, error) {
	out, err := os.CreateTemp(work, "pack-")
	if err != nil {
		return nil, err
	}
	if err := errors.Join(pack(files, known, out), out.Close()); err != nil {
		return nil, err
	}
	hash, err := provider.FileSHA256(out.Name())
	return &client.File{Path: out.Name(), SHA256: hash}, err
}

// pack writes files as a tar archive. The same files always give the same bytes, whatever the machine:
// Bazel finds the archive by its hash.
func pack(files tree, known modes, out io.Writer) error {
	archive := tar.NewWriter(out)
	for _, name := range files.names() {
		if err := packFile(archive, files[name], packTop+"/"+name, known[name]); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(known)) {
		if !known[name].IsDir() {
			continue
		}
		header := &tar.Header{Typeflag: tar.TypeDir, Name: packTop + "/" + name + "/", Mode: 0o755, Format: tar.FormatPAX}
		if err := archive.WriteHeader(header); err != nil {
			return err
		}
	}
	return archive.Close()
}

func packFile(archive *tar.Writer, path, name string, mode fs.FileMode) error {
	info, err := os.Lstat(path)
	if err != nil {
		return err
	}
	header := &tar.Header{Name: name, Mode: int64(cmp.Or(mode.Perm(), 0o644)), Format: tar.FormatPAX}
	if mode&fs.ModeSymlink != 0 {
		target, err := os.Readlink(path)
		if err != nil { // git makes a file of it where there are no links
			text, errRead := os.ReadFile(path)
			target, err = string(text), errRead
		}
		header.Typeflag, header.Linkname = tar.TypeSymlink, filepath.ToSlash(target)
		return errors.Join(err, archive.WriteHeader(header))
	}
	if !info.Mode().IsRegular() {
		return fmt.Errorf("%s is not a regular file", name)
	}
	header.Size = info.Size()
	in, err := os.Open(path)
	if err != nil {
		return err
	}
	defer in.Close()
	if err := archive.WriteHeader(header); err != nil {
		return err
	}
	_, err = io.Copy(archive, in)
	return err
}

// diskModes returns the modes that the files of a directory have.
func diskModes(dir string) (modes, error) {
	found := modes{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		if entry.IsDir() && entry.Name() == ".git" {
			return fs.SkipDir
		}
		info, err := entry.Info()
		if err == nil {
			found[name] = cmp.Or(info.Mode().Type(), info.Mode().Perm())
		}
		return err
	})
	return found, err
}

// ofCheckout reduces modes to what version control knows, which does not depend on the umask.
func (m modes) ofCheckout() modes {
	reduced := modes{}
	for name, mode := range m {
		if mode&fs.ModeSymlink != 0 {
			reduced[name] = fs.ModeSymlink
		} else if mode&0o100 != 0 {
			reduced[name] = 0o755
		}
	}
	return reduced
}
