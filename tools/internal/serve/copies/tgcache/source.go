// Package tgcache serves the remote sources of Terragrunt's units, by filling the cache in which Terragrunt looks before it downloads.
//
// Terragrunt runs a unit in DOWNLOAD_DIR/H(the unit's path)/H(the URL without query and subdirectory), and downloads nothing if the
// version file there holds H(the query). That scheme is private, so there are two steps:
//
//  1. Fill runs before Terragrunt, and gives the copies that its command needs their locked packages.
//  2. Check runs before terraform or tofu, in whichever copy Terragrunt has used. So a Terragrunt that was started past the shim, or
//     that hashes a unit's remote source differently, runs no unlocked source silently. But package locate must recognize the copy: it is
//     two levels below .terragrunt-cache, or its last two names look like hashes. In any other layout, the source may go unchecked.
//
// A copy may hold a local state, and is therefore only ever changed in place. states.go protects that state if Fill misreads a unit.
package tgcache

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/serve/checkout/locate"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
	"rules_tf_mirror/tools/internal/serve/copies/planmark"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/serve/printer"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/printable"
)

// ErrNotLocked says that Terragrunt runs a source that is not locked. It fails a command only under --locked.
var ErrNotLocked = errors.New("the source is not locked")

// errNoCommit says that a unit's locked.tfversions is invalid, or that the mirror lacks its commit. It fails only a command that loads
// modules.
var errNoCommit = errors.New("cannot serve the locked commit")

// Cache serves the units of one checkout.
type Cache struct {
	Tool       provider.Tool
	Checkout   string
	Mirror     stage.Mirror
	Records    *records.Reader
	Fetch      func(stage.RemoteModule) (stage.RemoteModule, error) // nil if the mirror has all archives
	Expect     func(modules func() []stage.RemoteModule)            // tells Fetch what follows; nil if that saves nothing
	Stale      error                                                // why Mirror is outdated, so that Fill changes no copy
	OnlyLocked bool                                                 // with_mirror has --locked
	Local      string                                               // from LocalDir; its stacks are not evaluated for each unit
	Printer    *printer.Printer

	UsesStore         func(isFromGit bool) bool // whether the Terragrunt of Fill would download through its store; nil means no
	MergesAutoinclude func() bool               // whether the Terragrunt of Fill does; nil means yes
	Line              tfcli.CommandLine         // for Check: the tool's own, which may be Terragrunt's automatic init or a hook's
	Planned           planmark.Package          // for Check: the source in the mark of the plan that Line applies

	stored map[string]storedSources // by the real path of a generated unit, since two packages can have the same commit
}

// source is the locked source of a unit.
type source struct {
	pkg         stage.RemoteModule
	urlHash     string   // the name of the copy
	queryHashes []string // the texts that its version file may have, the likeliest first
	subdir      string
	root        string // the directory of the package that a cas:: source stands for; empty for any other source
	commit      []byte // the Git object of a cas:: source
}

// sourceOf returns the locked source of a unit. It returns ErrNotLocked if the source is local, cannot be evaluated, is invalid or
// ambiguous, or is not in the mirror, and otherwise any error of packageOf. If only the package is unavailable, the result still has the
// names of the copy. The error does not repeat the source, since an unlocked one may have credentials. For a cas:: source, it returns the
// result of storedSourceOf.
func (c Cache) sourceOf(unit terragrunt.Unit) (source, error) {
	address, version, isRemote := unit.RemoteSource()
	switch {
	case unit.Source.Unknown.IsSet():
		return source{}, notLocked("it depends on " + unit.Source.Unknown.Text)
	case !isRemote:
		return source{}, notLocked("the unit's files specify no remote source that can be locked")
	case unit.IsStored():
		return c.storedSourceOf(unit)
	case unit.Ambiguity(c.Tool) != "":
		return source{}, notLocked(unit.Ambiguity(c.Tool))
	}
	parsed, err := module.ParseUnitSource(address, c.Tool)
	if err != nil {
		return source{}, notLocked(err.Error())
	}
	canonical := parsed.String()
	if parsed.IsRegistry() {
		canonical = unit.Source.Text
	}
	name, query, err := terragrunt.CopyName(canonical)
	if err != nil {
		return source{}, notLocked("it is not a valid URL")
	}
	pkg, err := c.packageOf(records.Call{Dir: c.show(filepath.Dir(unit.File)), Source: parsed, IsInUnit: true}, version)
	queryHashes := []string{locate.Hash(query.Encode())}
	if parsed.IsRegistry() && !query.Has("version") {
		queryHashes = hashesWithVersion(query, version, pkg.Version)
	}
	if errors.Is(err, ErrNotLocked) && strings.Contains(unit.File, terragrunt.StackDir) {
		err = fmt.Errorf("%w\nIf the stack file has changed since this unit was generated, run `terragrunt stack generate` first.\n"+
			"If that file no longer has the unit, this directory is left over. Delete it, unless it holds a local state", err)
	}
	return source{pkg: pkg, urlHash: name, queryHashes: queryHashes, subdir: path.Clean(parsed.Subdir)}, err
}

// hashesWithVersion returns the query hashes for a unit with a version attribute. Terragrunt adds the release to the query as the registry
// lists it, with or without a v, and the lock does not say which. So both stand for the locked source. If Fill has written the wrong one,
// Terragrunt downloads once, and Check verifies that download. The spelling with the v comes first only if the attribute has a v. query
// stays as it is.
func hashesWithVersion(query url.Values, attribute, release string) (hashes []string) {
	spellings := []string{release, "v" + release}
	if strings.HasPrefix(strings.Trim(attribute, "= "), "v") {
		slices.Reverse(spellings)
	}
	query = maps.Clone(query)
	for _, spelling := range spellings {
		query.Set("version", spelling)
		hashes = append(hashes, locate.Hash(query.Encode()))
	}
	return hashes
}

// packageOf returns the mirror's package for the source of a unit or a template: for a registry's module, the mirror's first release that
// version allows, and otherwise the package that the directory's record selects. It returns errNoCommit if that record cannot be served.
// Without a package, it returns the reason for its refusal, or ErrNotLocked.
func (c Cache) packageOf(call records.Call, version string) (stage.RemoteModule, error) {
	s, exact := call.Source, pin.Requirement{Kind: pin.Module, Constraint: version}
	if s.IsRegistry() {
		isExact := func(pkg stage.RemoteModule) bool { return pkg.Source == s.Package && exact.Allows(pkg.Version) }
		if i := slices.IndexFunc(c.Mirror.Modules, isExact); i >= 0 {
			return c.Mirror.Modules[i], nil
		}
	} else if pkg, err := c.Records.Package(call); err != nil {
		return stage.RemoteModule{}, fmt.Errorf("%w: %w", errNoCommit, err)
	} else if pkg != nil {
		return *pkg, nil
	}
	refusal := stage.ModuleRefusal(c.Mirror.RefusedModules, s, version, c.Tool)
	return stage.RemoteModule{}, cmp.Or(refusal,
		notLocked("the mirror lacks it. Unless a directive excludes the unit, run: "+hub.LockCommand()))
}

func notLocked(reason string) error { return fmt.Errorf("%w, because %s", ErrNotLocked, reason) }

// String returns the source with its version, or with the first 12 characters of its commit or content hash.
func (s source) String() string {
	if s.pkg.Version != "" {
		return s.pkg.Source + " " + s.pkg.Version
	}
	return fmt.Sprintf("%s (%.12s)", module.WithoutCommit(s.pkg.Source), cmp.Or(s.pkg.Package.Commit, s.pkg.Package.Content))
}

// unpack fetches a package if necessary, verifies it, and unpacks it below scratch. It returns the directory with what Terragrunt would
// have downloaded, which is only the subdirectory if a registry names one. That subdirectory is a copy, with files in place of symbolic
// links.
func (c Cache) unpack(pkg stage.RemoteModule, scratch string) (dir string, err error) {
	if c.Fetch != nil {
		if pkg, err = c.Fetch(pkg); err != nil {
			return "", err
		}
	}
	dir = filepath.Join(scratch, "package")
	if err := module.Install(pkg.Archive, pkg.Package, dir); err != nil || pkg.Package.Subdir == "" {
		return dir, err
	}
	// If a registry names a subdirectory, Terragrunt keeps only that, with files in place of links.
	part, err := module.Folder(dir, pkg.Package.Subdir)
	if err != nil {
		return "", err
	}
	dir = filepath.Join(scratch, "part")
	return dir, fsutil.Copy(part, dir)
}

// say prints a message as one line without control characters, since it may name any file of a download.
func (c Cache) say(severity printer.Severity, format string, args ...any) {
	c.Printer.Print(severity, "%s", printable.Line(fmt.Sprintf(format, args...)))
}

// show returns the path of a unit relative to the checkout, with symbolic links resolved. Messages and records use that name.
func (c Cache) show(dir string) string {
	return fsutil.Relative(fsutil.RealPath(c.Checkout), fsutil.RealPath(dir))
}
