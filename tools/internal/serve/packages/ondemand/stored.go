package ondemand

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/serve/packages/store"
	"rules_tf_mirror/tools/internal/serve/printer"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
)

// The repository that has a provider's or a tool's archive, and that file; see tf/private/repositories/package_repo.bzl.
const (
	archiveSuffix = "_zip"
	archiveName   = "package.zip"
)

// Stored serves a short command from a store, so that all checkouts share one unpacked copy. Bazel only downloads the archives that are
// missing or damaged, which also puts them into its repository cache.
type Stored struct {
	Bazel *Fetcher
	Store *store.Store
}

// Packages unpacks packages and the tool.
func (s Stored) Packages(ctx context.Context, packages []stage.Package, out *printer.Printer) error {
	needed := s.ofPackages(ctx, packages)
	if s.Store.ToolSHA256 != "" {
		needed = append(needed, s.ofProgram(ctx, s.Bazel.Tool))
	}
	return s.unpack(ctx, needed, out, func(from *store.Store) error { return from.Packages(ctx, packages, out) })
}

// FurtherProgram unpacks a program.
func (s Stored) FurtherProgram(ctx context.Context, p stage.Program, out *printer.Printer) error {
	needed := []repository{s.ofProgram(ctx, p)}
	return s.unpack(ctx, needed, out, func(from *store.Store) error { return from.FurtherProgram(ctx, p, out) })
}

// Module returns a module of the mirror with its archive.
func (s Stored) Module(ctx context.Context, m stage.RemoteModule, out *printer.Printer) (served stage.RemoteModule, err error) {
	err = s.unpack(ctx, []repository{s.ofModule(ctx, m)}, out, func(from *store.Store) (err error) {
		served, err = from.Module(ctx, m, out)
		return err
	})
	if inRepository, isFetched := s.Bazel.fetchedModule(m); isFetched && lacksArchive(err) { // an older fact lacks the helper's packing
		return inRepository, nil
	}
	return served, err
}

func lacksArchive(err error) bool {
	return errors.Is(err, store.ErrMissing) || errors.Is(err, store.ErrMismatch)
}

// unpack calls fill once more after Bazel has downloaded what it lacks.
func (s Stored) unpack(ctx context.Context, needed []repository, out *printer.Printer, fill func(*store.Store) error) error {
	if err := fill(s.Store); !lacksArchive(err) {
		return err
	}
	expected := func(modules []stage.RemoteModule, packages []stage.Package) []repository {
		all := s.ofPackages(ctx, packages)
		for _, m := range modules {
			all = append(all, s.ofModule(ctx, m))
		}
		return all
	}
	began := time.Now()
	if err := s.Bazel.fetch(ctx, needed, expected, out); err != nil {
		return err
	}

	// Bazel neither fills nor repairs its cache for a repository that it has already, whose own file may be damaged too.
	var earlier []repository
	for _, r := range needed {
		if info, err := os.Stat(s.Bazel.stampOf(r.name)); err == nil && info.ModTime().Before(began) && !r.isStored() {
			earlier = append(earlier, r)
		}
	}
	err := s.fillFromRepositories(needed, fill)
	if len(earlier) > 0 && s.Bazel.refetch(ctx, earlier, out) == nil {
		s.Bazel.share(ctx, earlier)
		if lacksArchive(err) {
			err = s.fillFromRepositories(needed, fill)
		}
	}
	if lacksArchive(err) { // the store's own advice is for a bundle
		return fmt.Errorf("%w.\nTo download it again, run: bazel fetch --force %s", errors.Unwrap(err), hub.Label("bundle"))
	}
	return err
}

// fillFromRepositories also offers the files in Bazel's output base, because Bazel may have no cache, or one that we do not know.
func (s Stored) fillFromRepositories(needed []repository, fill func(*store.Store) error) error {
	links, err := fsutil.ScratchDir("archives")
	if err != nil {
		return err
	}
	defer os.RemoveAll(links)
	for _, r := range needed {
		if file, sha256 := r.archive(); file != "" {
			link := store.ArchivePath(links, sha256)
			if err := errors.Join(os.MkdirAll(filepath.Dir(link), 0o755), os.Symlink(file, link)); err != nil && !fsutil.Exists(link) {
				return err
			}
		}
	}
	return fill(s.Store.WithArchives(links))
}

func (s Stored) ofPackages(ctx context.Context, packages []stage.Package) (all []repository) {
	for _, p := range packages {
		all = append(all, s.ofZip(p.Source+" "+p.Version, p.Repository, p.SHA256, func() bool { return s.Store.HasPackage(ctx, p) }))
	}
	return all
}

func (s Stored) ofProgram(ctx context.Context, p stage.Program) repository {
	return s.ofZip(p.Name+" "+p.Version, p.Repository, p.SHA256, func() bool { return s.Store.HasProgram(ctx, p) })
}

func (s Stored) ofZip(title, name, sha256 string, isStored func() bool) repository {
	r := repository{title: title, name: name + archiveSuffix, target: stampName}
	r.archive = func() (string, string) {
		if stamp := s.Bazel.stampOf(r.name); hasChecksum(stamp, sha256)() {
			return filepath.Join(filepath.Dir(stamp), archiveName), sha256
		}
		return "", ""
	}
	r.share = func(ctx context.Context) {
		if file, _ := r.archive(); file != "" {
			s.Store.Archives.Share(ctx, file, sha256)
		}
	}
	return r.unless(isStored)
}

// share keeps a download from taking its space twice: Bazel leaves one copy in the repository, and another in its cache.
func (f *Fetcher) share(ctx context.Context, fetched []repository) {
	fetched = slices.DeleteFunc(slices.Clone(fetched), func(r repository) bool { return r.share == nil })
	if len(fetched) > 0 {
		f.findExternal(ctx, withoutWaiting) // a second copy is better than a wait for another build
	}
	for _, r := range fetched {
		r.share(ctx)
	}
}

func (s Stored) ofModule(ctx context.Context, m stage.RemoteModule) repository {
	r := s.Bazel.ofModule(m)
	r.stamp = ""
	r.archive = func() (string, string) {
		fetched, _ := s.Bazel.fetchedModule(m)
		return fetched.Archive, fetched.Package.SHA256
	}
	return r.unless(func() bool { return s.Store.HasModule(ctx, m) })
}

// unless returns a repository that need not be fetched while it has its archive, or the store can do without.
func (r repository) unless(isStored func() bool) repository {
	r.isStored = isStored
	r.isCurrent = func() bool {
		file, _ := r.archive()
		return file != "" || isStored()
	}
	return r
}
