// Package store unpacks the packages for the short commands and for bundles. It finds an archive on the disk, verifies it, and unpacks it
// into a directory of the user's cache, which all checkouts share. It never uses the network.
//
// An entry of the store has the layout of a provider's repository:
//
//	KEY/mirror/       the provider below HOST/NAMESPACE/TYPE/VERSION/PLATFORM, or the tool, or the archive of a module
//	KEY/package.json  the SHA-256 of the archive, the identity of those files, and a provider's h1: checksum
//	KEY/used          as old as the last use, to the hour
//	KEY.used          the same, from a user who cannot write to the entry
//	KEY.lock          held to unpack, mark or evict the entry
//
// CI jobs restore all of ~/.cache, and no checksum in the lock covers unpacked files. So an entry counts only while its files are the very
// ones that were unpacked. Otherwise it is unpacked again, so NFS clients may replace each other's entries. The store in an unpacked
// bundle has other rules: see Exported.
package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/fetch"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/serve/printer"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Store has the packages of one platform. Its paths are absolute.
type Store struct {
	Dir        string        `json:"dir"` // without symbolic links
	Archives   Archives      `json:"archives"`
	Platform   string        `json:"platform"`
	Tool       provider.Tool `json:"tool"`
	ToolSHA256 string        `json:"tool_sha256"` // empty under tf.local

	Exported Exported `json:"exported,omitempty"` // nil unless Dir is part of an unpacked bundle
}

// Program returns where Packages puts the tool.
func (s *Store) Program() string {
	name := string(s.Tool)
	if strings.HasPrefix(s.Platform, "windows_") {
		name += ".exe"
	}
	return filepath.Join(s.toolEntry().dir, filesName, name)
}

// WithoutTool returns the store for a command that runs another version of the tool. A nil store stays nil.
func (s *Store) WithoutTool() *Store {
	if s == nil {
		return nil
	}
	other := *s
	other.ToolSHA256 = ""
	return &other
}

// PathOf returns where FurtherProgram puts a program.
func (s *Store) PathOf(p stage.Program) string {
	return filepath.Join(s.programEntry(p).dir, filesName, p.File)
}

// FurtherProgram unpacks a program.
func (s *Store) FurtherProgram(ctx context.Context, p stage.Program, _ *printer.Printer) error {
	return s.fillAll(ctx, []entry{s.programEntry(p)})
}

// Stamp returns where Packages puts the stamp of a package.
func (s *Store) Stamp(p stage.Package) string { return filepath.Join(s.packageEntry(p).dir, stampName) }

// Packages unpacks packages and the tool, in parallel.
func (s *Store) Packages(ctx context.Context, packages []stage.Package, _ *printer.Printer) error {
	return s.fillAll(ctx, s.withTool(packages))
}

// Module returns a module of the mirror with its archive. That may be another one than the lock names, with the same files.
func (s *Store) Module(ctx context.Context, m stage.RemoteModule, _ *printer.Printer) (stage.RemoteModule, error) {
	e := s.moduleEntry(m)
	if err := s.fillAll(ctx, []entry{e}); err != nil {
		return m, err
	}
	m.Archive = filepath.Join(e.dir, filesName, archiveName)
	sha256 := e.readStamp().SHA256
	if s.Exported != nil {
		var err error
		if sha256, err = e.identifyExported(m.Archive); err != nil {
			return m, err
		}
	}
	m.Package = packings(m.Package)[sha256]
	return m, nil
}

// KnownHash returns the h1: checksum that was computed while a package was unpacked, if it still holds, or else the zero value.
func (s *Store) KnownHash(p stage.Package) (hash provider.Hash) {
	switch e := s.packageEntry(p); {
	case s.Exported.check(e) == nil:
		hash, _ = provider.ParseHash(s.Exported[filepath.Base(e.dir)].H1)
	case e.isIntact():
		hash, _ = provider.ParseHash(e.readStamp().H1)
	}
	return hash
}

// IsDueBehind reports whether .terraform/providers links to an entry that Packages has to unpack again, mark as used, or refuse.
func (s *Store) IsDueBehind(providersDir string, p stage.Package) bool {
	e := s.packageEntry(p)
	installed := filepath.Join(providersDir, s.subdirOf(p))
	return fsutil.RealPath(installed) == fsutil.RealPath(filepath.Join(e.dir, filesName, s.subdirOf(p))) && !s.isReady(e)
}

// CheckArchives returns ErrMissing or ErrMismatch for each archive of a mirror, or of a program, that is not there or has another size.
// sizes is by SHA-256. A job needs few of the archives, so their checksums are left to the command that unpacks them.
// An exported store has no archives, and returns ErrIncomplete for such a file, or for a program that cannot run.
func (s *Store) CheckArchives(ctx context.Context, mirror stage.Mirror, sizes map[string]int64, further ...stage.Program) error {
	entries := s.allEntries(mirror, further)
	if s.Exported != nil {
		return cmp.Or(s.Exported.check(entries...), s.Exported.checkPrograms(entries))
	}
	var problems []error
	for _, e := range entries {
		problems = append(problems, s.Archives.check(ctx, e, sizes))
	}
	if err := errors.Join(problems...); err != nil {
		return fmt.Errorf("%w.\n%s", err, s.Archives.howToRefill())
	}
	return nil
}

func (s *Store) allEntries(mirror stage.Mirror, further []stage.Program) []entry {
	entries := s.withTool(mirror.Packages)
	for _, p := range further {
		if p.Missing == "" {
			entries = append(entries, s.programEntry(p))
		}
	}
	for _, m := range mirror.Modules {
		entries = append(entries, s.moduleEntry(m))
	}
	return entries
}

func (s *Store) withTool(packages []stage.Package) (entries []entry) {
	if s.ToolSHA256 != "" {
		entries = append(entries, s.toolEntry())
	}
	for _, p := range packages {
		entries = append(entries, s.packageEntry(p))
	}
	return entries
}

func (s *Store) subdirOf(p stage.Package) string {
	return filepath.Join(p.Source, p.Version, s.Platform)
}

func (s *Store) toolEntry() entry {
	return s.zipEntry(string(s.Tool), s.ToolSHA256, string(s.Tool), ".")
}

func (s *Store) programEntry(p stage.Program) entry {
	return s.zipEntry(p.Name+" "+p.Version, p.SHA256, strings.TrimSuffix(p.File, ".exe"), ".")
}

func (s *Store) packageEntry(p stage.Package) entry {
	return s.zipEntry(p.Source+" "+p.Version, p.SHA256, fetch.ProviderPrefix+filepath.Base(p.Source), s.subdirOf(p))
}

func (s *Store) zipEntry(name, sha256, program, subdir string) entry {
	return entry{
		name: name, dir: filepath.Join(s.Dir, digest.Of(sha256, subdir)), checksums: []string{sha256}, program: program,
		unpack: func(ctx context.Context, archive, _, files string) (string, error) {
			return unzip(ctx, program, archive, filepath.Join(files, subdir))
		},
		unpackOnce: func(ctx context.Context, archive candidate, files string) (string, error) {
			hash, err := extractOnce(ctx, program, archive, filepath.Join(files, subdir))
			if err != nil || !fetch.IsProvider(program) {
				return "", err
			}
			return hash.String(), nil
		},
	}
}

func unzip(ctx context.Context, program, archive, dir string) (h1 string, err error) {
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return "", err
	}
	hash, err := fetch.Extract(program, archive, dir)
	if err != nil && !fsutil.IsDisk(err) {
		hash, err = unzipUnusual(ctx, program, archive, dir)
	}
	if err != nil || !fetch.IsProvider(program) {
		return "", err
	}
	return hash.String(), nil
}

func unzipUnusual(ctx context.Context, program, archive, dir string) (provider.Hash, error) {
	if err := os.RemoveAll(dir); err != nil {
		return provider.Hash{}, err
	}
	if err := fetch.UnpackProgram(ctx, archive, dir, program); err != nil || !fetch.IsProvider(program) {
		return provider.Hash{}, err
	}
	return provider.HashDir(dir)
}

// moduleEntry keeps the archive, of which each call unpacks its own copy. It first compares the files with the content hash, since that
// may be all that the check of the lock has confirmed.
func (s *Store) moduleEntry(m stage.RemoteModule) entry {
	facts := packings(m.Package)
	return entry{
		name: strings.TrimSpace(m.Source + " " + m.Version), dir: filepath.Join(s.Dir, digest.Of(m.Package)),
		checksums: slices.Sorted(maps.Keys(facts)),
		unpack: func(_ context.Context, archive, sha256, files string) (string, error) {
			if err := module.Extract(archive, facts[sha256], archive+".files"); err != nil {
				return "", err
			}
			if err := os.MkdirAll(files, 0o755); err != nil {
				return "", err
			}
			return "", os.Rename(archive, filepath.Join(files, archiveName))
		},
	}
}

// packings returns the facts of the archives that have a module's files, by their SHA-256: the server's, and the helper's own.
func packings(p fact.ModulePackage) map[string]fact.ModulePackage {
	facts := map[string]fact.ModulePackage{}
	if p.PackedSHA256 != "" {
		facts[p.PackedSHA256] = module.Packed(p)
	}
	facts[p.SHA256] = p
	return facts
}
