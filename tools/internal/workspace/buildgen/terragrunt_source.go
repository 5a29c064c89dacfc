package buildgen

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
)

// unitFile returns the path of a directory's Terragrunt configuration, or "".
func (d *directory) unitFile() string {
	for _, name := range config.UnitFiles {
		if slices.Contains(d.files, name) {
			return path.Join(d.path, name)
		}
	}
	return ""
}

// UnitTargets returns a target for the source of each Terragrunt unit under the directive. Its Dir is the path of the unit's file, which
// sets it apart from a module in the same directory, and leaves the unit's lock file to Terragrunt. recorded has the files that mirror_json
// names.
func (w *Workspace) UnitTargets(recorded map[string]bool, remote config.RemoteFunc) (targets []*pin.Target) {
	o := config.Options{
		Tool: w.Tool, Remote: remote, Install: config.InstallNothing, Built: w.Built(), Base: w.tree.abs(path.Dir(w.MirrorJSON)),
	}
	var jobs []config.Job
	var invalid []*pin.Target
	var unread []string
	for _, d := range w.tree.all {
		file, s := d.unitFile(), settingsOf(d.config)
		if file == "" || s.terragrunt != on || s.isFixture(d.path) {
			continue
		}
		target := &pin.Target{Dir: file, Gathered: true, IsGenerated: true}
		source, err := config.ReadUnitSource(w.tree.abs(file), w.tree.top)
		u, isFound := w.locateSource(d, source)
		isOwnModule := err == nil && source.Line == 0 && len(d.configuration) > 0
		switch {
		case err != nil && recorded[file]: // as in a merge conflict. Its versions stay. Other such files may be templates
			target.Config = &config.Directory{Errors: []string{err.Error()}}
			invalid = append(invalid, target)
		case isFound:
			targets = append(targets, target)
			jobs = append(jobs, config.Job{Unit: &u, Options: o})
		case d.isUnit() && !isOwnModule && !slices.Contains(d.files, dependencyLock):
			unread = append(unread, d.path)
		}
	}
	for i, read := range config.ReadAll(jobs) {
		targets[i].Config = read
	}
	if len(unread) > 0 {
		w.warn("Terragrunt units whose source cannot be read: %d (%s). Their providers may be missing from the mirror. Commit a %s in "+
			"each, or write the source as a literal", len(unread), w.list(unread), dependencyLock)
	}
	return append(targets, invalid...)
}

// locateSource reads a source as Terragrunt does: tfr:// names a registry's module, and what is no URL or its shorthand is a path.
func (w *Workspace) locateSource(d *directory, source config.UnitSource) (u config.Unit, isFound bool) {
	if source.Text == "" {
		return u, false
	}
	u = config.Unit{File: w.tree.abs(d.unitFile()), Line: source.Line}
	if slices.Contains(d.files, dependencyLock) {
		if lock, err := lockfile.ReadDependencyLock(w.tree.abs(path.Join(d.path, dependencyLock)), w.Tool); err == nil { // findUnits reports
			u.Locked = lock.Versions()
		}
	}
	if address, err := url.Parse(source.Text); err == nil && address.Scheme == "tfr" {
		u.Source = strings.TrimPrefix(address.Host+address.Path, "/")
		u.Version = address.Query().Get("version")
		parsed, err := module.ParseSource(u.Source, w.Tool)
		return u, err == nil && parsed.IsRegistry()
	}
	if parsed, err := module.ParseSource(source.Text, w.Tool); err == nil && !parsed.IsRegistry() {
		u.Source = source.Text
		return u, true
	}
	written := path.Join(d.path, filepath.ToSlash(source.Text))
	if spelling := w.tree.otherSpelling(written); spelling != "" {
		w.problem("%s:%d: the source is %s, but the directory is %s. Correct the case", d.unitFile(), source.Line, written, spelling)
		written = spelling
	}
	dir := w.tree.real(written) // other checkouts lack what is outside the workspace
	if dir == "" || path.IsAbs(source.Text) {
		return u, false
	}
	u.Dir = w.tree.abs(dir)
	entries, _ := os.ReadDir(u.Dir) // it may be excluded from the tree
	return u, slices.ContainsFunc(entries, func(e os.DirEntry) bool { return config.IsConfiguration(e.Name(), w.Tool) })
}
