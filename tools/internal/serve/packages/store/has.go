package store

import (
	"context"
	"slices"

	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

// HasPackage reports whether the store can supply a provider without a download: it is unpacked and intact, or an archive has its checksum.
// In the second case, HasPackage reads the whole archive.
func (s *Store) HasPackage(ctx context.Context, p stage.Package) bool {
	return s.has(ctx, s.packageEntry(p))
}

// HasProgram reports whether a program is unpacked and intact, or an archive has its checksum. In the second case, it reads the whole
// archive.
func (s *Store) HasProgram(ctx context.Context, p stage.Program) bool {
	return s.has(ctx, s.programEntry(p))
}

// HasModule reports whether a module is in the store and intact, or an archive has its checksum. In the second case, it reads the whole
// archive.
func (s *Store) HasModule(ctx context.Context, m stage.RemoteModule) bool {
	return s.has(ctx, s.moduleEntry(m))
}

func (s *Store) has(ctx context.Context, e entry) bool {
	return e.isIntact() || s.Archives.check(ctx, e, nil) == nil
}

// HasArchive reports whether a bundle or cache has a file that is named after the checksum. It does not verify that file.
func (s *Store) HasArchive(sha256 string) bool { return len(s.Archives.find([]string{sha256})) > 0 }

// MissingArchives returns the names of the packages and programs for which no bundle or cache has an archive, even if they are unpacked. It
// verifies no archive.
func (s *Store) MissingArchives(mirror stage.Mirror, further []stage.Program) (names []string) {
	for _, e := range s.allEntries(mirror, further) {
		if len(s.Archives.find(e.checksums)) == 0 {
			names = append(names, e.name)
		}
	}
	return names
}

// TouchArchives sets the modification time of the archives of all packages and programs to now; see Archives.Touch.
func (s *Store) TouchArchives(mirror stage.Mirror, further []stage.Program) {
	for _, e := range s.allEntries(mirror, further) {
		s.Archives.Touch(e.checksums...)
	}
}

// WithArchives returns a copy of the store that looks for archives in dir first.
func (s *Store) WithArchives(dir string) *Store {
	other := *s
	other.Archives = slices.Concat([]string{dir}, s.Archives)
	return &other
}
