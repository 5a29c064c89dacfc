package tgunits

import (
	"net/url"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/workspace/buildtree"
)

// Targets returns a target for the source of each Terragrunt unit under the directive. Its Dir is the path of the unit's file, which
// sets it apart from a module in the same directory, and leaves the unit's lock file to Terragrunt. recorded has the files that mirror_json
// names.
func Targets(t *buildtree.Tree, recorded map[string]bool, remote config.RemoteFunc, findings *buildtree.Findings) (targets []*pin.Target) {
	o := config.Options{
		Tool: t.Tool, Remote: remote, Install: config.InstallNothing, Built: t.Built.Versions, Base: t.Abs(path.Dir(t.MirrorJSON)),
	}
	var jobs []config.Job
	var invalid []*pin.Target
	var unread []string
	for _, d := range t.All {
		file, s := d.UnitFile(), d.Settings()
		if file == "" || s.Terragrunt != buildtree.On || d.IsFixture() {
			continue
		}
		target := &pin.Target{Dir: file, Gathered: true, IsGenerated: true}
		source, err := config.ReadUnitSource(t.Abs(file), t.Top)
		u, isFound := locateSource(t, d, source, findings)
		isOwnModule := err == nil && source.Line == 0 && len(d.Configuration) > 0
		switch {
		case err != nil && recorded[file]: // as in a merge conflict. Its versions stay. Other such files may be templates
			target.Config = &config.Directory{Errors: []string{err.Error()}}
			invalid = append(invalid, target)
		case isFound:
			targets = append(targets, target)
			jobs = append(jobs, config.Job{Unit: &u, Options: o})
		case isUnit(d) && !isOwnModule && !slices.Contains(d.Files, buildtree.DependencyLock):
			unread = append(unread, d.Path)
		}
	}
	for i, read := range config.ReadAll(jobs) {
		targets[i].Config = read
	}
	if len(unread) > 0 {
		findings.Warn("Terragrunt units whose source cannot be read: %d (%s). Their providers may be missing from the mirror. Commit a %s in "+
			"each, or write the source as a literal", len(unread), findings.List(unread), buildtree.DependencyLock)
	}
	return append(targets, invalid...)
}

// locateSource reads a source as Terragrunt does: tfr:// names a registry's module, and what is no URL or its shorthand is a path.
func locateSource(
	t *buildtree.Tree, d *buildtree.Directory, source config.UnitSource, findings *buildtree.Findings,
) (u config.Unit, isFound bool) {
	if source.Text == "" {
		return u, false
	}
	u = config.Unit{File: t.Abs(d.UnitFile()), Line: source.Line}
	if slices.Contains(d.Files, buildtree.DependencyLock) {
		if lock, err := lockfile.ReadDependencyLock(t.Abs(path.Join(d.Path, buildtree.DependencyLock)), t.Tool); err == nil { // findUnits reports
			u.Locked = lock.Versions()
		}
	}
	if address, err := url.Parse(source.Text); err == nil && address.Scheme == "tfr" {
		u.Source = strings.TrimPrefix(address.Host+address.Path, "/")
		u.Version = address.Query().Get("version")
		parsed, err := module.ParseSource(u.Source, t.Tool)
		return u, err == nil && parsed.IsRegistry()
	}
	if parsed, err := module.ParseSource(source.Text, t.Tool); err == nil && !parsed.IsRegistry() {
		u.Source = source.Text
		return u, true
	}
	written := path.Join(d.Path, filepath.ToSlash(source.Text))
	if spelling := t.OtherSpelling(written); spelling != "" {
		findings.Problem("%s:%d: the source is %s, but the directory is %s. Correct the case", d.UnitFile(), source.Line, written, spelling)
		written = spelling
	}
	dir := t.Real(written) // other checkouts lack what is outside the workspace
	if dir == "" || path.IsAbs(source.Text) {
		return u, false
	}
	u.Dir = t.Abs(dir)
	entries, _ := os.ReadDir(u.Dir) // it may be excluded from the tree
	return u, slices.ContainsFunc(entries, func(e os.DirEntry) bool { return config.IsConfiguration(e.Name(), t.Tool) })
}
