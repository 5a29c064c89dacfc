package module

import (
	"archive/tar"
	"archive/zip"
	"compress/bzip2"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/ulikunitz/xz"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/printable"
)

// Limits of a package, so that nobody can fill a disk. The largest that is known has some MiB.
const (
	maxFiles = 100_000
	maxBytes = 1 << 30
)

var (
	errTooManyFiles = fmt.Errorf("the archive exceeds the limit of %d files", maxFiles)
	errTooLarge     = fmt.Errorf("the archive exceeds the unpacked size limit of %d MiB", maxBytes>>20)
)

// unpack unpacks an archive into a folder.
func unpack(archive, kind, dir string) error { return (&unpacker{}).unpack(archive, kind, dir) }

// Install unpacks a package into dir, which must not exist. Files get the modes that `terraform init` gives them: those
// of the archive, or for a git repository those of a checkout.
func Install(archive string, p fact.ModulePackage, dir string) error {
	sum, err := provider.FileSHA256(archive)
	if err != nil {
		return err
	}
	if sum != p.SHA256 {
		return fmt.Errorf("checksum mismatch: %s has SHA-256 %s, expected %s.\nRun `bazel fetch --force //...` to fetch it again",
			archive, sum, p.SHA256)
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	scratch, err := os.MkdirTemp(filepath.Dir(dir), ".tfmirror-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	u := &unpacker{verbatim: p.Commit == "", prefix: p.StripPrefix}
	if err := errors.Join(u.unpack(archive, p.Type, scratch), os.Chmod(scratch, 0o755)); err != nil {
		return err
	}
	return os.Rename(scratch, dir)
}

// Extract is Install for an archive that is used for the first time, and also compares the files with the content hash.
// A check may have confirmed only that hash, so the SHA-256, type and prefix of the fact do not vouch for the files.
func Extract(archive string, p fact.ModulePackage, dir string) error {
	if err := Install(archive, p, dir); err != nil {
		return err
	}
	content, err := contentHash(dir)
	if err == nil && content != p.Content {
		err = fact.Errorf(fact.WrongChecksum, "checksum mismatch: the files of the recorded archive have %s, expected %s.\n"+
			"MODULE.bazel.lock was edited; restore this module's entry from version control", content, p.Content)
	}
	if err != nil {
		return errors.Join(err, os.RemoveAll(dir))
	}
	return nil
}

func (u *unpacker) unpack(archive, kind, dir string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	u.root, u.left = root, maxBytes
	in, err := os.Open(archive)
	if err != nil {
		return err
	}
	defer in.Close()
	if kind == "zip" {
		err = u.zip(in)
	} else if stream, errStream := decompress(in, kind); errStream != nil {
		err = damaged(errStream)
	} else {
		err = u.tar(stream)
	}
	return errors.Join(err, u.checkLinks())
}

func damaged(err error) error { return fmt.Errorf("it cannot be unpacked: %w", err) }

func decompress(in io.Reader, kind string) (io.Reader, error) {
	switch kind {
	case "tar":
		return in, nil
	case "tar.gz":
		return gzip.NewReader(in)
	case "tar.bz2":
		return bzip2.NewReader(in), nil
	case "tar.xz":
		return xz.NewReader(in)
	}
	return nil, fmt.Errorf("unsupported archive format %s", printable.Quote(kind, 20))
}

type unpacker struct {
	verbatim bool   // keep the archive's modes and empty directories
	prefix   string // top-level directory to strip

	root  *os.Root
	files int
	left  int64
	links []string
}

func (u *unpacker) tar(in io.Reader) error {
	for archive := tar.NewReader(in); ; {
		header, err := archive.Next()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil && !errors.Is(err, tar.ErrInsecurePath): // names are checked below
			return damaged(err)
		case header.Size > u.left:
			return errTooLarge
		case header.Typeflag == tar.TypeReg:
			err = u.write(header.Name, header.FileInfo().Mode(), archive)
		case header.Typeflag == tar.TypeSymlink:
			err = u.link(header.Name, header.Linkname)
		case header.Typeflag == tar.TypeDir:
			err = u.directory(header.Name)
		default:
			err = nil
		}
		if err != nil {
			return err
		}
	}
}

func (u *unpacker) zip(in *os.File) error {
	info, err := in.Stat()
	if err != nil {
		return err
	}
	archive, err := zip.NewReader(in, info.Size())
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return damaged(err)
	}
	if err := checkDirectory(archive.File); err != nil {
		return err
	}
	for _, entry := range archive.File {
		if entry.Mode().IsDir() {
			if err := u.directory(entry.Name); err != nil {
				return err
			}
			continue
		}
		content, err := entry.Open()
		if err != nil {
			return damaged(err)
		}
		if entry.Mode()&fs.ModeSymlink != 0 {
			target, _ := io.ReadAll(io.LimitReader(content, 4096))
			err = u.link(entry.Name, string(target))
		} else {
			err = u.write(entry.Name, entry.Mode(), content)
		}
		if err := errors.Join(err, content.Close()); err != nil {
			return err
		}
	}
	return nil
}

// checkDirectory applies the limits to a zip's central directory, before anything is written.
func checkDirectory(entries []*zip.File) error {
	var files, size uint64
	for _, entry := range entries {
		if entry.Mode().IsDir() {
			continue
		}
		if files++; files > maxFiles {
			return errTooManyFiles
		}
		if size += min(entry.UncompressedSize64, maxBytes+1); size > maxBytes {
			return errTooLarge
		}
	}
	return nil
}

// prepareEntry returns where an entry is to be, and makes its folder.
func (u *unpacker) prepareEntry(name string) (string, error) {
	clean := path.Clean(name)
	if !filepath.IsLocal(clean) || strings.Contains(name, `\`) {
		return "", fmt.Errorf("the entry %s does not have a plain relative path", printable.Quote(name, 100))
	}
	if u.files++; u.files > maxFiles {
		return "", errTooManyFiles
	}
	clean = strings.TrimPrefix(clean, u.prefix+"/")
	return clean, u.root.MkdirAll(path.Dir(clean), 0o755)
}

func (u *unpacker) directory(name string) error {
	if name = path.Clean(name); !u.verbatim || name == u.prefix || !filepath.IsLocal(name) {
		return nil
	}
	name, err := u.prepareEntry(name)
	if err != nil {
		return err
	}
	return u.root.MkdirAll(name, 0o755)
}

func (u *unpacker) write(name string, mode fs.FileMode, content io.Reader) error {
	name, err := u.prepareEntry(name)
	if err != nil {
		return err
	}
	permissions := fs.FileMode(0o666) // less the umask, as with git
	if mode&0o111 != 0 {
		permissions = 0o777
	}
	out, err := u.root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, permissions)
	if err != nil {
		return err
	}
	n, err := io.Copy(out, io.LimitReader(content, u.left+1))
	if u.left -= n; u.left < 0 {
		err = errTooLarge
	}
	if u.verbatim {
		err = errors.Join(err, out.Chmod(mode.Perm()|0o400))
	}
	return errors.Join(err, out.Close())
}

// link makes a symbolic link, which checkLinks looks at when all files are there.
func (u *unpacker) link(name, target string) error {
	name, err := u.prepareEntry(name)
	if err != nil {
		return err
	}
	u.links = append(u.links, name)
	return u.root.Symlink(target, name)
}

// checkLinks makes links that lead out of the package files that hold their target, so that no file of this machine is
// taken for one of the module.
func (u *unpacker) checkLinks() error {
	for _, name := range u.links {
		if _, err := u.root.Stat(name); err == nil || errors.Is(err, fs.ErrNotExist) {
			continue
		}
		target, err := u.root.Readlink(name)
		if err = errors.Join(err, u.root.Remove(name)); err == nil {
			err = u.root.WriteFile(name, []byte(target), 0o666)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
