package fetch

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"github.com/klauspost/compress/flate"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/printable"
)

// Limits of a package, besides provider.MaxUnpacked.
const (
	maxEntries = 100_000
	maxName    = 1024 // the length of a path on macOS
)

// temporaryPrefix begins the names of directories that hold what is not a package yet. terraform, tofu and Bazel take
// such a name for nothing of theirs, wherever it stands in a mirror or cache.
const temporaryPrefix = ".tfmirror-"

// Unpack unpacks the package of a provider into the new directory target, whose parent must exist. The files are
// written into a directory beside it, which is renamed at the end. So a package is complete or absent, whatever is
// killed. If target exists by then, it stays and the error is fs.ErrExist.
//
// The files are those that terraform and tofu unpack, so that the directory has the same h1: hash. A symbolic link
// becomes a file that holds the link's target, and except on Windows a backslash is part of a file's name. Everybody may read all
// files, and execute the provider.
//
// The error is a *fact.Error of kind fact.WrongChecksum if the archive is at fault. Otherwise it is the cause of ctx's
// end, or one of the disk. Unpack does not check the hash of the zip.
func Unpack(ctx context.Context, zipPath, target, providerType string) error {
	return UnpackProgram(ctx, zipPath, target, ProviderPrefix+providerType)
}

// ProviderPrefix and a provider's type begin the name of its executable.
const ProviderPrefix = "terraform-provider-"

// UnpackProgram is Unpack for the package of any program, such as terraform.
func UnpackProgram(ctx context.Context, zipPath, target, program string) error {
	archive, err := zip.OpenReader(zipPath)
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) { // names are checked below
		if fsutil.IsDisk(err) {
			return err
		}
		return refuse("it is not a complete zip file: %w", err)
	}
	defer archive.Close()
	archive.RegisterDecompressor(zip.Deflate, flate.NewReader) // needs a quarter less time
	if err := checkEntries(archive.File, program); err != nil {
		return err
	}
	temporary, err := os.MkdirTemp(filepath.Dir(target), temporaryPrefix)
	if err != nil {
		return err
	}
	defer os.RemoveAll(temporary)
	if err := writeEntries(ctx, archive.File, temporary, program); err != nil {
		return err
	}
	err = os.Rename(temporary, target)
	if _, statErr := os.Lstat(target); err != nil && statErr == nil { // each system has its own error for this
		return &fs.PathError{Op: "unpack", Path: target, Err: fs.ErrExist}
	}
	return err
}

// refuse makes the error for an archive that is at fault.
func refuse(format string, args ...any) error {
	return fact.Errorf(fact.WrongChecksum, "the package cannot be unpacked: "+format+"\nReport this to the publisher", args...)
}

// checkEntries looks at names, kinds and sizes before anything is written. An entry cannot be longer than it says:
// package zip stops there.
func checkEntries(entries []*zip.File, program string) error {
	if len(entries) > maxEntries {
		return refuse("it has %d entries; the limit is %d", len(entries), maxEntries)
	}
	left, found := uint64(provider.MaxUnpacked), false
	for _, entry := range entries {
		name := printable.Quote(entry.Name, 100)
		if !isPlain(entry.Name) {
			return refuse("the entry %s is not a plain relative path of at most 1024 bytes", name)
		}
		if kind := entry.Mode().Type(); kind != 0 && kind != fs.ModeSymlink && !kind.IsDir() {
			return refuse("the entry %s is neither file, directory nor link", name)
		}
		if entry.UncompressedSize64 > left {
			return refuse("its unpacked size exceeds the limit of %d GiB", provider.MaxUnpacked>>30)
		}
		left -= entry.UncompressedSize64
		found = found || !entry.Mode().IsDir() && isProgram(entry.Name, program)
	}
	if !found {
		return refuse("it has no top-level file %s_…", program)
	}
	return nil
}

// isPlain reports whether a name leads to a file in the package, on every system. Windows takes a backslash for a separator.
func isPlain(name string) bool {
	name = strings.ReplaceAll(name, `\`, "/")
	return len(name) <= maxName && filepath.IsLocal(name) && !slices.Contains(strings.Split(name, "/"), "..") &&
		(len(name) < 2 || name[1] != ':') && // a drive
		!strings.ContainsFunc(name, unicode.IsControl) // the tools cannot hash a name with a line break
}

// isProgram reports whether the tools may start the file as the program.
func isProgram(name, program string) bool {
	rest, ok := strings.CutPrefix(path.Clean(name), program)
	return ok && !strings.Contains(rest, "/") && (rest == "" || rest[0] == '_' || rest[0] == '.')
}

// writeEntries unpacks into an empty directory.
func writeEntries(ctx context.Context, entries []*zip.File, dir, program string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	for _, entry := range entries {
		name := path.Clean(filepath.ToSlash(entry.Name))
		if entry.Mode().IsDir() {
			err = mkdirAll(root, name)
		} else if err = mkdirAll(root, path.Dir(name)); err == nil {
			executable := entry.Mode().IsRegular() && entry.Mode()&0o111 != 0 || isProgram(name, program)
			err = writeEntry(ctx, entry, root, name, executable)
		}
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err == nil:
		case errors.Is(err, fs.ErrExist): // also if the file system takes two names for one, such as README and readme
			return refuse("the entry %s has a duplicate name", printable.Quote(entry.Name, 100))
		case fsutil.IsDisk(err):
			return err
		default:
			if temporary := (*fs.PathError)(nil); errors.As(err, &temporary) {
				err = temporary.Err // without the path
			}
			return refuse("the entry %s is damaged: %w", printable.Quote(entry.Name, 100), err)
		}
	}
	return root.Chmod(".", 0o755)
}

// writeEntry flushes the file to the disk, because nobody hashes an unpacked package again.
func writeEntry(ctx context.Context, entry *zip.File, root *os.Root, name string, executable bool) error {
	mode := fs.FileMode(0o644)
	if executable {
		mode = 0o755
	}
	in, err := entry.Open()
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { out.Close() })() // ends the copying
	if _, err = io.Copy(out, in); err == nil {
		err = errors.Join(out.Chmod(mode), out.Sync())
	}
	return errors.Join(err, out.Close())
}

// mkdirAll makes a directory and its parents. Everybody may read them, whatever the umask is: a mirror is often shared.
func mkdirAll(root *os.Root, dir string) error {
	if dir == "." {
		return nil
	}
	if err := mkdirAll(root, filepath.Dir(dir)); err != nil {
		return err
	}
	err := root.Mkdir(dir, 0o755)
	if err == nil {
		return root.Chmod(dir, 0o755)
	}
	if info, statErr := root.Stat(dir); statErr != nil || !info.IsDir() {
		return fmt.Errorf("%s must be a directory: %w", filepath.Join(root.Name(), dir), err)
	}
	return nil
}
