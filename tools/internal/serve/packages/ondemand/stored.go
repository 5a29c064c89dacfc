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

// Packages unpacks the providers, and the default version of Terraform, into the store. Bazel first downloads any archive that the store
// lacks.
func (s Stored) Packages(ctx context.Context, packages []stage.Package, out *printer.Printer) error {
	needed := s.ofPackages(ctx, packages)
	if s.Store.ToolSHA256 != "" {
		needed = append(needed, s.ofProgram(ctx, s.Bazel.Tool))
	}
	return s.unpack(ctx, needed, out, func(from *store.Store) error { return from.Packages(ctx, packages, out) })
}

// FurtherProgram unpacks a locked program into the store. Bazel first downloads its archive if the store lacks it.
func (s Stored) FurtherProgram(ctx context.Context, p stage.Program, out *printer.Printer) error {
	needed := []repository{s.ofProgram(ctx, p)}
	return s.unpack(ctx, needed, out, func(from *store.Store) error { return from.FurtherProgram(ctx, p, out) })
}

// Module returns m with the path of its archive in the store, for which Bazel downloads it if necessary. If the store cannot use any
// archive, but Bazel's repository has the module, Module returns the archive in that repository.
func (s Stored) Module(ctx context.Context, m stage.RemoteModule, out *printer.Printer) (served stage.RemoteModule, err error) {
	err = s.unpack(ctx, []repository{s.ofModule(ctx, m)}, out, func(from *store.Store) (err error) {
		served, err = from.Module(ctx, m, out)
		return err
	})
	if inRepository, isFetched := s.Bazel.fetchedModule(m); isFetched && lacksArchive(err) { // an older fact lacks the helper's checksum
		return inRepository, nil
	}
	return served, err
}

// lacksArchive reports whether the store has failed because an archive is missing or has another checksum.
func lacksArchive(err error) bool {
	return errors.Is(err, store.ErrMissing) || errors.Is(err, store.ErrMismatch)
}

// unpack calls fill, which unpacks archives into the store. If an archive is missing or damaged, unpack has Bazel fetch the needed
// repositories, and calls fill again with their files. It forces a new download for a repository that Bazel had before, but whose archive
// is not in a cache. That repairs the cache, so it happens even if the repository's own file has served, and its failure is ignored. If an
// archive is still unusable, the error advises `bazel fetch --force`.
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

// fillFromRepositories calls fill with a store that first looks for archives in the needed repositories of Bazel's output base. Bazel may
// have no repository cache, or one that we do not know. It links to those archives from a temporary directory, which it removes afterwards.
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

// ofPackages returns the repository with the archive of each provider; see ofZip.
func (s Stored) ofPackages(ctx context.Context, packages []stage.Package) (all []repository) {
	for _, p := range packages {
		all = append(all, s.ofZip(p.Source+" "+p.Version, p.Repository, p.SHA256, func() bool { return s.Store.HasPackage(ctx, p) }))
	}
	return all
}

// ofProgram returns the repository with the archive of a program; see ofZip.
func (s Stored) ofProgram(ctx context.Context, p stage.Program) repository {
	return s.ofZip(p.Name+" "+p.Version, p.Repository, p.SHA256, func() bool { return s.Store.HasProgram(ctx, p) })
}

// ofZip returns the repository NAME_zip, which has only the archive of a provider or program. It is current if its stamp has sha256, or if
// isStored is true.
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

// share replaces the archive in each fetched repository with a hard link to the same archive in the repository cache. Otherwise a download
// would take its space twice. It skips modules, and the repositories that Bazel has unpacked itself. If the output base is unknown, it runs
// `bazel info`, but does not wait for a busy Bazel. It ignores failures.
func (f *Fetcher) share(ctx context.Context, fetched []repository) {
	fetched = slices.DeleteFunc(slices.Clone(fetched), func(r repository) bool { return r.share == nil })
	if len(fetched) > 0 {
		f.findExternal(ctx, withoutWaiting) // a second copy is better than a wait for another build
	}
	for _, r := range fetched {
		r.share(ctx)
	}
}

// ofModule returns the repository of a module. It is current if it has the module's archive, or if the store has the module.
func (s Stored) ofModule(ctx context.Context, m stage.RemoteModule) repository {
	r := s.Bazel.ofModule(m)
	r.stamp = ""
	r.archive = func() (string, string) {
		fetched, _ := s.Bazel.fetchedModule(m)
		return fetched.Archive, fetched.Package.SHA256
	}
	return r.unless(func() bool { return s.Store.HasModule(ctx, m) })
}

// unless returns r with a new rule for isCurrent: r need not be fetched if it has its archive, or if isStored says that the store can do
// without it.
func (r repository) unless(isStored func() bool) repository {
	r.isStored = isStored
	r.isCurrent = func() bool {
		file, _ := r.archive()
		return file != "" || isStored()
	}
	return r
}
