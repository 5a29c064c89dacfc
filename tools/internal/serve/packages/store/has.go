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

// WithArchives returns a store that first looks in another directory.
func (s *Store) WithArchives(dir string) *Store {
	other := *s
	other.Archives = slices.Concat([]string{dir}, s.Archives)
	return &other
}
