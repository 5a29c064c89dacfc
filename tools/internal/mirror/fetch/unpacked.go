package fetch

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/checkpoint"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/parallel"
)

// ArchiveTail is the file in a package's repository with the table of contents of the archive that Bazel has verified.
const ArchiveTail = "package.zip.tail"

const refetchAdvice = "To fetch the providers again, run: bazel fetch --force "

// UnpackInRepository is UnpackProgram for an archive that Bazel would read in another way than the tools do. It writes the ArchiveTail
// beside the archive as a zip without content, because the end of a zip64 file cannot be read by itself.
func UnpackInRepository(ctx context.Context, program, zipPath, dir string) error {
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	if err := UnpackProgram(ctx, zipPath, dir, program); err != nil {
		return err
	}
	archive, err := zip.OpenReader(zipPath)
	if err != nil {
		return err
	}
	defer archive.Close()
	var contents bytes.Buffer
	w := zip.NewWriter(&contents)
	for _, entry := range archive.File {
		if entry.Mode().IsDir() {
			continue
		}
		header := zip.FileHeader{Name: entry.Name, CRC32: entry.CRC32, UncompressedSize64: entry.UncompressedSize64}
		if _, err := w.CreateRaw(&header); err != nil {
			return err
		}
	}
	if err := w.Close(); err != nil {
		return err
	}
	return fsutil.Write(filepath.Join(filepath.Dir(zipPath), ArchiveTail), contents.Bytes(), 0o644)
}

// HashUnpacked returns the h1: hash of a package that Bazel has unpacked into dir, below the pluginDir of its repository. It fails
// with provider.ErrModified if the files have changed since.
func HashUnpacked(ctx context.Context, pluginDir, dir string) (provider.Hash, error) {
	tail := filepath.Join(filepath.Dir(pluginDir), ArchiveTail)
	if !fsutil.Exists(tail) { // on Windows
		return provider.HashDir(dir)
	}
	return provider.HashChecked(dir, tail, func(path string, seen io.Writer) ([]byte, error) {
		sum, _, err := checkpoint.Copy(ctx, seen, path)
		return sum, err
	})
}

// Copy brings packages that Bazel has downloaded, verified and unpacked to a mirror or plugin cache. stamps are the
// files package.json of their repositories. A package that has changed there fails. The options need no Request, Source or Target.
func Copy(ctx context.Context, stamps []string, m *Mirror, o Options) (*Report, error) {
	report := &Report{}
	for _, stamp := range stamps {
		p, err := readStamp(stamp)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", stamp, err)
		}
		report.Rows = append(report.Rows, &Row{
			Source: p.Source.String(), Version: p.Version.String(), Platform: p.Platform.String(), SHA256: p.SHA256, pkg: p,
		})
	}
	o.Target = m
	return report, o.bring(ctx, checkUnpacked(ctx, report.Rows, o.Jobs), func(_ context.Context, row *Row, work string) error {
		return m.copy(row.pkg, filepath.Join(work, "package"))
	})
}

// checkUnpacked hashes the packages in their repositories, and returns the rows of the intact ones. The others have failed.
func checkUnpacked(ctx context.Context, rows []*Row, jobs int) []*Row {
	parallel.Each(jobs, rows, func(row *Row) {
		p := &row.pkg
		var err error
		if p.h1, err = HashUnpacked(ctx, p.pluginDir, p.unpacked); err != nil {
			row.Status, row.Error = Failed, p.describe(fmt.Errorf("%w.\n%s", err, refetchAdvice+hub.Label("mirror")))
		}
	})
	return slices.DeleteFunc(slices.Clone(rows), func(row *Row) bool { return row.Error != nil })
}

// readStamp returns the package of a repository.
func readStamp(stamp string) (p Package, err error) {
	if stamp, err = filepath.EvalSymlinks(stamp); err != nil {
		return p, err
	}
	var content struct{ SHA256 string }
	if err := fsutil.ReadJSON(stamp, &content); err != nil {
		return p, err
	}
	root := filepath.Join(filepath.Dir(stamp), "mirror")
	found, err := filepath.Glob(filepath.Join(root, "*/*/*/*/*"))
	if err != nil || len(found) != 1 {
		return p, errors.Join(err, fmt.Errorf("found %d packages next to it, expected one", len(found)))
	}
	p.pluginDir, p.unpacked, p.SHA256 = root, found[0], content.SHA256
	version := filepath.Dir(p.unpacked)
	source, err := filepath.Rel(root, filepath.Dir(version))
	if err != nil {
		return p, err
	}
	var errs [3]error
	p.Source, errs[0] = provider.ParseAddress(filepath.ToSlash(source), provider.Terraform)
	p.Version, errs[1] = provider.ParseVersion(filepath.Base(version))
	p.Platform, errs[2] = provider.ParsePlatform(filepath.Base(p.unpacked))
	return p, errors.Join(errs[:]...)
}

// copy adds a package from its directory. Files share their blocks on the disk where the file system can do that. They
// are never hard links: the tools write through those.
func (m *Mirror) copy(p Package, work string) error {
	if err := os.CopyFS(work, os.DirFS(p.unpacked)); err != nil {
		return err
	}
	err := filepath.WalkDir(work, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		mode := fs.FileMode(0o644)
		if entry.IsDir() || info.Mode()&0o100 != 0 {
			mode = 0o755
		}
		if err := os.Chmod(path, mode); err != nil || entry.IsDir() { // whatever the umask is
			return err
		}
		f, err := os.OpenFile(path, os.O_RDWR, 0)
		if err != nil {
			return err
		}
		return errors.Join(f.Sync(), f.Close())
	})
	if err != nil {
		return err
	}
	return m.install(p, work)
}
