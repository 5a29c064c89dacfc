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

// Program returns the path at which Packages puts the default version of Terraform or OpenTofu. The file need not exist yet.
func (s *Store) Program() string {
	name := string(s.Tool)
	if strings.HasPrefix(s.Platform, "windows_") {
		name += ".exe"
	}
	return filepath.Join(s.toolEntry().dir, filesName, name)
}

// WithoutTool returns a copy of the store whose Packages does not unpack the default version of Terraform, for a command that runs another
// version. A nil store stays nil.
func (s *Store) WithoutTool() *Store {
	if s == nil {
		return nil
	}
	other := *s
	other.ToolSHA256 = ""
	return &other
}

// PathOf returns the path at which FurtherProgram puts the executable of a program. The file need not exist yet.
func (s *Store) PathOf(p stage.Program) string {
	return filepath.Join(s.programEntry(p).dir, filesName, p.File)
}

// FurtherProgram verifies and unpacks a locked program, such as another version of Terraform, unless the store has it intact. Like
// Packages, it downloads nothing, and may wait for a file lock, mark the entry as used, and evict others.
func (s *Store) FurtherProgram(ctx context.Context, p stage.Program, _ *printer.Printer) error {
	return s.fillAll(ctx, []entry{s.programEntry(p)})
}

// Stamp returns the path at which Packages puts the package.json of a provider. The file need not exist yet.
func (s *Store) Stamp(p stage.Package) string { return filepath.Join(s.packageEntry(p).dir, stampName) }

// Packages verifies and unpacks the providers, and the default version of Terraform if one is locked, in parallel. It omits what the store
// has intact. It downloads nothing, and returns ErrMissing or ErrMismatch for an unusable archive. It may wait for file locks, marks the
// entries as used, and evicts unused ones before it unpacks any. In an exported store, it only checks the sizes of the files.
func (s *Store) Packages(ctx context.Context, packages []stage.Package, _ *printer.Printer) error {
	return s.fillAll(ctx, s.withTool(packages))
}

// Module verifies a module's archive and copies it into the store, unless the store has it intact. It returns m with the path and the facts
// of that copy. The archive may be the server's or the one that the helper has packed, which have the same files. It downloads nothing, and
// returns ErrMissing or ErrMismatch for an unusable archive. Like Packages, it may wait for a file lock, mark the entry as used, and evict
// others. In an exported store, it writes nothing, and hashes the archive each time.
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

// KnownHash returns the h1: checksum that was computed when the provider was unpacked. It returns the zero value unless the entry is
// intact, or complete in an exported store. It never hashes the files.
func (s *Store) KnownHash(p stage.Package) (hash provider.Hash) {
	switch e := s.packageEntry(p); {
	case s.Exported.check(e) == nil:
		hash, _ = provider.ParseHash(s.Exported[filepath.Base(e.dir)].H1)
	case e.isIntact():
		hash, _ = provider.ParseHash(e.readStamp().H1)
	}
	return hash
}

// IsDueBehind reports whether providersDir, which is .terraform/providers, links the provider to its entry in this store, and that entry is
// not ready. Packages then has to unpack it again, mark it as used, or refuse it.
func (s *Store) IsDueBehind(providersDir string, p stage.Package) bool {
	e := s.packageEntry(p)
	installed := filepath.Join(providersDir, s.subdirOf(p))
	return fsutil.RealPath(installed) == fsutil.RealPath(filepath.Join(e.dir, filesName, s.subdirOf(p))) && !s.isReady(e)
}

// CheckArchives returns ErrMissing or ErrMismatch for each package of the mirror, and each available program, including the default version
// of Terraform, whose archive is missing or damaged. It accepts an archive unread if it has the size that sizes records for its SHA-256. A
// job needs few of the archives, so their checksums are left to the command that unpacks them.
//
// An exported store has no archives. There, it returns ErrIncomplete for a file that is missing or has another size, and for a program that
// cannot run.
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

// allEntries returns the entries of the default version of Terraform, the mirror's providers, the available further programs, and the
// mirror's modules.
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

// withTool returns the entries of the providers, preceded by the entry of Terraform's default version if one is locked.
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

// zipEntry returns the entry that unpacks the archive with the checksum sha256 into KEY/mirror/SUBDIR. KEY is a digest of the checksum and
// subdir. program is how the name of the executable begins.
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

// unzip unpacks a verified archive into dir, and returns its h1: checksum if the program is a provider, or else "". If the fast extraction
// fails for another reason than the disk, it tries unzipUnusual. It creates the directories above dir.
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

// unzipUnusual empties dir, and unpacks an archive with the general extraction, which is slower. For a provider, it then hashes the files.
func unzipUnusual(ctx context.Context, program, archive, dir string) (provider.Hash, error) {
	if err := os.RemoveAll(dir); err != nil {
		return provider.Hash{}, err
	}
	if err := fetch.UnpackProgram(ctx, archive, dir, program); err != nil || !fetch.IsProvider(program) {
		return provider.Hash{}, err
	}
	return provider.HashDir(dir)
}

// moduleEntry returns the entry of a module. That entry keeps the archive itself, of which each call unpacks its own copy. Filling it first
// compares the archive's files with the content hash, since that hash may be all that the check of the lock file has confirmed. Either
// archive of packings can fill it.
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
