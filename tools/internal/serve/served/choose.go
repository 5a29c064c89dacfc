package served

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/wantedby"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/model/deployment"
	"rules_tf_mirror/tools/internal/model/inventory"
	"rules_tf_mirror/tools/internal/serve/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

var errNotLocked = errors.New("the module is not locked")

// ErrPinConflict says that the roots of a directory use different versions of a module, and a plain command does not tell which it is for.
var ErrPinConflict = errors.New("the roots of this directory pin different versions")

// chooser selects packages for the calls and the providers of one directory.
type chooser struct {
	*Modules
	dir   string                      // relative to the workspace; empty if it is outside
	roots func() map[string]pin.Lists // the pins of the directory's roots, by label

	isCopy bool // the command runs in Terragrunt's cache, and dir is that of the unit
}

// choice is the package for a call.
type choice struct {
	pkg *stage.RemoteModule
	// upgradedFrom is the version that the lock gives the call, if an upgrade flag has selected another.
	upgradedFrom string
}

func (m *Modules) chooserFor(dir string) chooser {
	c := chooser{Modules: m, roots: func() map[string]pin.Lists { return nil }}
	if workspace := fsutil.RealPath(m.Workspace); m.Workspace != "" && fsutil.IsWithin(workspace, dir) {
		unit, _, isCopy := strings.Cut("/"+fsutil.Relative(workspace, dir), "/.terragrunt-cache/")
		c.dir = path.Join(".", unit)
		c.isCopy = isCopy
		c.roots = sync.OnceValue(func() map[string]pin.Lists { return rootsOf(workspace, c.dir) })
	}
	return c
}

// rootsOf finds the roots whose module is a directory. The inventory knows those in other packages; the BUILD file is more recent.
func rootsOf(workspace, dir string) map[string]pin.Lists {
	roots := map[string]pin.Lists{}
	recorded, _, _ := inventory.Read(workspace) // sync and the roots report a damaged file
	for _, e := range recorded.Roots {
		if e.Module == dir {
			roots[e.Label] = pin.Lists{Providers: e.Providers, Modules: e.Modules}
		}
	}
	for _, root := range deployment.OfPackage(workspace, dir) {
		if root.Module == dir {
			roots[root.Label] = pin.Lists{Providers: root.Providers, Modules: root.RemoteModules}
		}
	}
	return roots
}

// choose returns the package for a call. previous is the stamp of the copy that the call has.
func (c chooser) choose(call config.Call, source module.Source, isUpgrade bool, previous stamp) (choice, error) {
	r := pin.Requirement{Kind: pin.Module, Source: source.Package, Constraint: strings.TrimSpace(call.Version)}
	packages := map[string]*stage.RemoteModule{}
	for i, pkg := range c.Mirror.Modules {
		if pkg.Source == source.Package {
			packages[pkg.Version] = &c.Mirror.Modules[i]
		}
	}
	if pkg := packages[""]; pkg != nil { // outside registries, the source says it all
		return choice{pkg: pkg}, nil
	}
	refusal := stage.ModuleRefusal(c.Mirror.RefusedModules, source, r.Constraint, c.Tool)
	newest := r.Newest(slices.Sorted(maps.Keys(packages)))
	if newest == "" {
		return choice{}, cmp.Or(refusal, errNotLocked)
	}
	version, err := c.lockedVersion(r, call.Site, packages)
	switch {
	case isUpgrade:
		return choice{pkg: packages[newest], upgradedFrom: version}, nil
	case err != nil:
		return choice{}, err
	case previous.UpgradedFrom == version && r.Allows(previous.Version) && packages[previous.Version] != nil:
		return choice{pkg: packages[previous.Version], upgradedFrom: version}, nil // as the tool, keep an upgrade until the lock moves
	}
	return choice{pkg: packages[version]}, nil
}

// lockedVersion returns the version that all roots of the directory use for a call, or that the directory itself has.
func (c chooser) lockedVersion(r pin.Requirement, site string, packages map[string]*stage.RemoteModule) (string, error) {
	all := slices.Sorted(maps.Keys(packages))
	among := func(versions []string, holder string) string {
		candidates := pin.Candidates{Pinned: c.pinned(r, holder, site), Workspace: versions}
		candidates.Pinned = slices.DeleteFunc(candidates.Pinned, func(v string) bool { return packages[v] == nil })
		for _, v := range versions {
			if packages[v] != nil && slices.Contains(packages[v].Constraints, r.Constraint) {
				candidates.Entries = append(candidates.Entries, pin.Entry{Requirement: r, Version: v})
			}
		}
		version, _ := pin.Choose(r, candidates)
		return version
	}
	ofDirectory := among(all, c.dir)
	if len(all) == 1 {
		return ofDirectory, nil
	}
	var versions, lines []string
	roots := c.roots()
	labels := slices.Sorted(maps.Keys(roots))
	for _, label := range labels {
		listed, _ := roots[label].Versions(r, c.Tool)
		version := among(listed, label)
		if packages[version] == nil { // the root lists no version that fits
			version = ofDirectory
		}
		versions = append(versions, version)
		lines = append(lines, fmt.Sprintf("\n    %s: %s", label, version))
	}
	switch versions = slices.Compact(versions); len(versions) {
	case 0:
		return ofDirectory, nil
	case 1:
		return versions[0], nil
	}
	name := pin.Short(r.Source, c.Tool)
	return "", fmt.Errorf("%w of %s:%s\nRun one of these targets instead. To give them one version, run:\n"+
		"    bazel run //:providers_lock -- --upgrade=%s:%s --root=%s", ErrPinConflict, name, strings.Join(lines, ""),
		name, r.Newest(versions), strings.Join(labels, " --root="))
}

// pinned returns the versions that mirror_json records for a provider or one call of a root, a directory or the source of a unit.
func (c chooser) pinned(r pin.Requirement, holder, site string) (versions []string) {
	records := []wantedby.Reason{{Kind: wantedby.Pin, Place: holder, Detail: site}}
	if c.isCopy {
		if r.Kind == pin.Module {
			site = config.UnitSite(r.Constraint)
		}
		for _, file := range config.UnitFiles {
			records = append(records, wantedby.Reason{Kind: wantedby.Pin, Place: path.Join(holder, file), Detail: site})
		}
	}
	isRecord := func(reason wantedby.Reason) bool { return slices.Contains(records, reason) }
	for _, p := range c.Mirror.Pins {
		if p.Source == r.Source && slices.ContainsFunc(p.WantedBy, isRecord) {
			versions = append(versions, p.Version)
		}
	}
	return versions
}
