package staleness

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Lockfile says which packages of a mirror MODULE.bazel.lock has now. The zero value has none.
type Lockfile struct {
	facts fact.Facts
	text  string // only of a file without facts: before 8.5, Bazel stores the generated repositories, whose attributes have the checksums
}

// ReadLockfile reads the extension's entries in the MODULE.bazel.lock of a checkout. If the file is missing, the result has no package, and
// there is no error. An unreadable or invalid file is an error. From a file without facts, as Bazel before 8.5 writes it, the result keeps
// the whole text.
func (r Baseline) ReadLockfile(checkout string) (Lockfile, error) {
	id, err := lockfile.ParseID(r.Extension)
	if err != nil {
		return Lockfile{}, err
	}
	path := filepath.Join(checkout, bazelLockfile)
	file, err := lockfile.ReadBazel(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return Lockfile{}, nil
	case err != nil:
		return Lockfile{}, err
	case !file.HasFacts() && file.HasRepositories(id):
		return Lockfile{text: fsutil.Load(path)}, nil
	}
	facts, err := file.Facts(id)
	return Lockfile{facts: facts}, err
}

// mentions reports whether a lock file without facts contains text. It is false for an empty text, and for a file with facts.
func (l Lockfile) mentions(text string) bool { return text != "" && strings.Contains(l.text, text) }

// HasProvider reports whether the lock file has the checksum of a provider's archive. It also accepts a package without an archive, which
// only the workspace itself can supply.
func (l Lockfile) HasProvider(p stage.Package) bool {
	return p.SHA256 == "" || l.facts.HasArchive(p.Source, p.Version, p.SHA256) || l.mentions(p.SHA256)
}

// HasModule reports whether the lock file has a module with the same content hash and subdirectory. It does not compare the archives, since
// the helper may have packed the same files into another one. Only in a lock file without facts does it look for the archive's checksum.
func (l Lockfile) HasModule(m stage.RemoteModule) bool {
	recorded, err := l.facts.ServedPackage(m.FactName())
	return err == nil && recorded.Content == m.Package.Content && recorded.Subdir == m.Package.Subdir || l.mentions(m.Package.SHA256)
}

// HasProgram reports whether the lock file has the checksum of a further program's archive. The program must be available, or it has no
// checksum.
func (l Lockfile) HasProgram(p stage.Program) bool {
	return l.facts.HasToolArchive(p.SHA256) || l.mentions(p.SHA256)
}

// HasRelease reports whether the lock file has this version of Terraform or OpenTofu. It is for the default version, whose checksum the
// settings may lack.
func (l Lockfile) HasRelease(tool provider.Tool, version string) bool {
	isSame := func(v provider.Version) bool { return v.String() == version }
	return slices.ContainsFunc(l.facts.ToolVersions(string(tool)), isSame) || l.mentions(string(tool)+"_"+version+"_") // its repository
}
