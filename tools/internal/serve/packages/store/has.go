package store

import (
	"context"
	"slices"

	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

// HasPackage reports whether Packages needs no further archive. It reads an archive that is not unpacked yet.
func (s *Store) HasPackage(ctx context.Context, p stage.Package) bool {
	return s.has(ctx, s.packageEntry(p))
}

// HasProgram is HasPackage for FurtherProgram, or for the tool.
func (s *Store) HasProgram(ctx context.Context, p stage.Program) bool {
	return s.has(ctx, s.programEntry(p))
}

// HasModule is HasPackage for Module.
func (s *Store) HasModule(ctx context.Context, m stage.RemoteModule) bool {
	return s.has(ctx, s.moduleEntry(m))
}

func (s *Store) has(ctx context.Context, e entry) bool {
	return e.isIntact() || s.Archives.check(ctx, e, nil) == nil
}

// HasArchive reports whether some file claims a checksum. It reads none.
func (s *Store) HasArchive(sha256 string) bool { return len(s.Archives.find([]string{sha256})) > 0 }

// MissingArchives names the packages and programs whose checksums no file claims. It reads none.
func (s *Store) MissingArchives(mirror stage.Mirror, further []stage.Program) (names []string) {
	for _, e := range s.allEntries(mirror, further) {
		if len(s.Archives.find(e.checksums)) == 0 {
			names = append(names, e.name)
		}
	}
	return names
}

// TouchArchives is Archives.Touch for all packages and programs.
func (s *Store) TouchArchives(mirror stage.Mirror, further []stage.Program) {
	for _, e := range s.allEntries(mirror, further) {
		s.Archives.Touch(e.checksums...)
	}
}

// WithArchives returns a store that first looks in another directory.
func (s *Store) WithArchives(dir string) *Store {
	other := *s
	other.Archives = slices.Concat([]string{dir}, s.Archives)
	return &other
}
