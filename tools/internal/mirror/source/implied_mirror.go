package source

import (
	"os"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// ImpliedMirrorDir is the filesystem mirror that the tools look for in a root module. They query no registry for the providers in it.
const ImpliedMirrorDir = "terraform.d/plugins"

// ImpliedMirror has the packages in the ImpliedMirrorDir of one root module. Locking takes none of them.
type ImpliedMirror struct {
	root     string
	packages map[provider.Address][]stored
}

// ReadImpliedMirror lists the packages of the root module in dir. Most have none.
func ReadImpliedMirror(dir string, tool provider.Tool) ImpliedMirror {
	root := filepath.Join(dir, filepath.FromSlash(ImpliedMirrorDir))
	packages, _ := scanMirror(os.DirFS(root), tool) // the tools pass over a directory that they cannot read, too
	return ImpliedMirror{root, packages}
}

// Versions returns the versions of a provider that have a package.
func (m ImpliedMirror) Versions(a provider.Address) (versions []string) {
	versions = xslices.Map(m.packages[a], func(s stored) string { return s.version.String() })
	return slices.Compact(slices.Sorted(slices.Values(versions)))
}

// HasLocked reports whether the mirror has a version, and for no platform another package than the facts have locked. An unpacked package
// can be compared only with a recorded h1: hash, or through a zip beside it.
func (m ImpliedMirror) HasLocked(a provider.Address, v provider.Version, facts fact.Facts) bool {
	verified, _ := facts.Verified(a, v) // locking reports a malformed fact
	hashes, _ := facts.Hashes(a, v)
	isSame := map[provider.Platform]bool{}
	for _, s := range m.packages[a] {
		if s.version != v || verified == nil || verified.ZH[s.platform] == "" {
			continue
		}
		name := filepath.Join(m.root, filepath.FromSlash(s.path))
		if s.packed {
			sum, _ := provider.FileSHA256(name) // an unreadable file matches nothing
			isSame[s.platform] = isSame[s.platform] || sum == verified.ZH[s.platform]
		} else {
			isSame[s.platform] = isSame[s.platform] || hasHash(name, hashes[s.platform])
		}
	}
	for _, same := range isSame {
		if !same {
			return false
		}
	}
	return slices.Contains(m.Versions(a), v.String())
}

func hasHash(dir, h1 string) bool {
	if h1 == "" {
		return false
	}
	hash, err := provider.HashDir(fsutil.RealPath(dir))
	return err == nil && hash.String() == h1
}
