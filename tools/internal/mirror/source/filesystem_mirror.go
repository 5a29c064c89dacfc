package source

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"unicode"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/shell"
)

// filesystemMirror is a directory with packages, packed or unpacked:
//
//	HOST/NAMESPACE/TYPE/terraform-provider-TYPE_VERSION_OS_ARCH.zip
//	HOST/NAMESPACE/TYPE/VERSION/OS_ARCH/
//
// A packed package is recorded as its path below the root and the SHA-256 of the zip. An unpacked one has no zip, so
// there is nothing that Bazel could check: it is refused, not passed over, because the tools would use it. If both are
// there, the tools take the unpacked one, and this takes the packed one.
type filesystemMirror struct {
	name    string // in messages
	root    string
	private bool // the CLI configuration names it, so other machines do not have it
	tool    provider.Tool
	scan    func() (map[provider.Address][]stored, error) // reads the directory once
}

// stored is one package in a filesystem mirror.
type stored struct {
	version  provider.Version
	platform provider.Platform // zero for one that no registry could have; the tools count such a package too
	path     string            // below the root, with slashes
	packed   bool
}

func newFilesystemMirror(root string, private bool, tool provider.Tool) *filesystemMirror {
	m := &filesystemMirror{name: "the filesystem mirror " + root, root: root, private: private, tool: tool}
	m.scan = sync.OnceValues(func() (map[provider.Address][]stored, error) {
		found, err := scanMirror(os.DirFS(root), tool)
		if err != nil {
			return nil, fact.Errorf(fact.BadConfig,
				"%s cannot be read: %w\nCorrect its path, or remove it from the sources", m.name, err)
		}
		return found, nil
	})
	return m
}

func (m *filesystemMirror) versions(_ context.Context, a provider.Address) (*Listing, error) {
	found, err := m.scan()
	if err != nil {
		return nil, err
	}
	if len(found[a]) == 0 {
		return nil, fact.Errorf(fact.NotFound, "%s has no %s\n%s", m.name, a, m.howToAdd(a))
	}
	listing := &Listing{}
	for _, s := range found[a] {
		listing.Versions = append(listing.Versions, s.version.String())
	}
	return listing, nil
}

func (m *filesystemMirror) howToAdd(a provider.Address) string {
	return fmt.Sprintf("To add it, run this in a module that requires it: %s providers mirror -platform=OS_ARCH %s\n"+
		"If no registry has it, put its zip at %s/terraform-provider-%s_VERSION_OS_ARCH.zip in that directory, or declare its program "+
		"with tf_provider", m.tool, m.root, a, a.Type)
}

// howToPack needs no registry: an unpacked package is often an in-house provider.
func (m *filesystemMirror) howToPack(q question, dir string) string {
	inShell := func(name string) string { return shell.Word(filepath.Join(m.root, filepath.FromSlash(name))) }
	program := "terraform-provider-" + q.address.Type
	if names, _ := fs.Glob(os.DirFS(filepath.Join(m.root, filepath.FromSlash(dir))), program+"*"); len(names) > 0 {
		program = names[0]
	}
	return fmt.Sprintf("To create the zip:\n    (cd %s && zip -qr - .) > %s\n"+
		"Or use the program as it is, on that platform only. Add this to the BUILD file of the mirror's directory, and run sync:\n"+
		"    load(\"@rules_tf_mirror//tf:defs.bzl\", \"tf_provider\")\n"+
		"    tf_provider(name = %q, binary = %q, source = %q, version = %q)",
		inShell(dir), inShell(path.Join(dir, "../..", q.filename())),
		q.address.Type+"_provider", path.Join(dir, program), q.address.String(), q.version.String())
}

func (m *filesystemMirror) locate(_ context.Context, q question) (*Package, error) {
	found, err := m.scan()
	if err != nil {
		return nil, err
	}
	var chosen *stored
	for i, s := range found[q.address] {
		if s.version == q.version && s.platform == q.platform && (chosen == nil || s.packed && !chosen.packed) {
			chosen = &found[q.address][i]
		}
	}
	switch {
	case chosen == nil:
		return nil, fact.Errorf(fact.NoPackage, "%s has no package of %s\n%s", m.name, q, m.howToAdd(q.address))
	case m.private:
		return nil, fact.Errorf(fact.BadConfig, "%s has %s, but MODULE.bazel.lock cannot record a machine-local path\n"+
			"Move the directory into the repository, and replace installation = \"config\" of tf.download with a tf.source tag for "+
			"each source, such as tf.source(filesystem_mirror = ...). Or exclude the provider in provider_installation", m.name, q)
	case !chosen.packed:
		return nil, fact.Errorf(fact.BadConfig, "%s has %s only unpacked, but a zip is required\nfound:    %s\n"+
			"expected: %s next to the version directory\n%s", m.name, q, chosen.path, q.filename(), m.howToPack(q, chosen.path))
	case printable.Line(chosen.path) != chosen.path || strings.Contains(chosen.path, `\`):
		return nil, fact.Errorf(fact.BadConfig, "%s has %s in a file whose name cannot be recorded\nfound:    %q\n"+
			"expected: %s", m.name, q, chosen.path, q.filename())
	}
	zip := filepath.Join(m.root, filepath.FromSlash(chosen.path))
	sha256, err := provider.FileSHA256(zip)
	if err != nil {
		return nil, fact.Errorf(fact.BadConfig, "%s: %s cannot be read: %w", m.name, q, err)
	}
	return &Package{
		question: q, Fact: fact.Package{Mirror: chosen.path, SHA256: sha256}, Mirror: m.name,
		fetch: copyFrom(zip, func(context.Context) (io.ReadCloser, error) { return os.Open(zip) }),
	}, nil
}

// scanMirror returns the packages of a mirror by provider, in the order in which the tools meet them. An error means
// that the root cannot be read. What cannot be read below it, or is no package, is passed over. Only a package itself
// may be a link.
func scanMirror(root fs.FS, tool provider.Tool) (map[provider.Address][]stored, error) {
	found := map[provider.Address][]stored{}
	err := fs.WalkDir(root, ".", func(path string, entry fs.DirEntry, err error) error {
		parts := strings.Split(path, "/")
		if path == "." || len(parts) < 4 {
			if path == "." {
				return errors.Unwrap(err) // without the path, which would be "."
			}
			return nil
		}
		a, addressErr := provider.ParseAddress(strings.Join(parts[:3], "/"), tool)
		var s stored
		ok := false
		switch {
		case len(parts) == 4 && !entry.IsDir():
			s, ok = parsePacked(parts[3], a.Type)
		case len(parts) == 5 && !entry.Type().IsRegular():
			s, ok = parseUnpacked(parts[3], parts[4])
		}
		if ok && addressErr == nil && !strings.ContainsFunc(path, unicode.IsSpace) {
			s.path = path
			found[a] = append(found[a], s)
		}
		if len(parts) == 5 && entry.IsDir() {
			return fs.SkipDir
		}
		return nil
	})
	return found, err
}

// parsePacked reads the name of a zip. Its case does not count, and neither does what follows the platform.
func parsePacked(name, typeName string) (stored, bool) {
	rest, prefix := strings.CutPrefix(strings.ToLower(name), "terraform-provider-"+typeName+"_")
	rest, suffix := strings.CutSuffix(rest, ".zip")
	fields := strings.Split(rest, "_")
	if !prefix || !suffix || len(fields) < 3 {
		return stored{}, false
	}
	version, err := provider.ParseVersion(fields[0])
	platform, _ := provider.ParsePlatform(fields[1] + "_" + fields[2])
	return stored{version: version, platform: platform, packed: true}, err == nil
}

// parseUnpacked reads the names of the two folders of an unpacked package.
func parseUnpacked(versionName, platformName string) (stored, bool) {
	version, err := provider.ParseVersion(versionName)
	platform, _ := provider.ParsePlatform(platformName)
	return stored{version: version, platform: platform}, err == nil && strings.Count(platformName, "_") == 1
}
