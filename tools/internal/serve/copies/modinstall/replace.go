package modinstall

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/serve/copies/inplace"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// batch has the copies that are replaced together. A hundred calls may lead into one repository of modules, and each stamp lists all of
// its files. So a batch unpacks and hashes each package once, and writes the stamps once.
type batch struct {
	unpacked     map[fact.ModulePackage]inplace.Package
	failed       map[fact.ModulePackage]error // so that a silent server is awaited only once
	replacements []replacement
}

// replacement is a call whose copy is about to get a package.
type replacement struct {
	call     config.Call
	record   config.ModuleEntry
	pkg      fact.ModulePackage
	name     string      // of the package, for people
	previous moduleStamp // without its files

	untouched inplace.Clone // see withDownload

	// These are set only for a TargetRun.

	keepsData bool // edited data files stay
	omits     func(dir, name string) bool
}

// outcome is what serving a call has led to.
type outcome struct {
	record config.ModuleEntry
	err    error
}

// enqueue fetches, verifies and unpacks the package of a call, as unpackOnce does, and adds the call to a batch. It changes no copy, but
// removes a link that the call has, notes a trial or an adoption, and sets the call's stamp in memory to that of withDownload. It fails if
// the package lacks subdir. It returns inuse.ErrApplying if an apply is using the copy, unless the replacement would only restore missing
// files.
func (d *directory) enqueue(
	ctx context.Context, b *batch, call config.Call, record config.ModuleEntry, pkg *stage.RemoteModule, subdir string,
) error {
	fresh, err := d.unpackOnce(b, pkg)
	if err != nil {
		return err
	}
	if subdir, err = module.Folder(fresh.Dir, path.Join(pkg.Package.Subdir, subdir)); err != nil {
		return err
	}
	record.Dir = filepath.ToSlash(filepath.Join(d.spelled, record.Key, fsutil.Relative(fresh.Dir, subdir)))
	if err := d.unlink(record.Key); err != nil {
		return err
	}
	found, untouched := d.withDownload(ctx, record, pkg)
	if err := d.checkUnused(record.Key); err != nil && d.copyOf(record.Key).IsAlteredBy(found.Files, fresh) {
		return err
	}
	if err := d.noteTrial(ctx, record.Key, pkg); err != nil {
		return err
	}
	d.noteAdoption(record)
	d.stamps[record.Key] = found
	previous := moduleStamp{
		Source: d.old[record.Key].Source, Version: d.old[record.Key].Version, Commit: found.Commit, Content: found.Content,
		SetAside: found.SetAside,
	}
	b.replacements = append(b.replacements, replacement{
		call: call, record: record, pkg: pkg.Package, name: d.nameOf(pkg), previous: previous, untouched: untouched,
	})
	return nil
}

// nameOf returns the name of a package for messages: its source without credentials, and its version or the first 12 characters of its
// commit.
func (d *directory) nameOf(pkg *stage.RemoteModule) string {
	name := printable.Line(module.Shown(pin.Short(pkg.Source, d.locked.tool)))
	switch {
	case pkg.Version != "":
		return name + " v" + pkg.Version
	case pkg.Package.Commit != "":
		return fmt.Sprintf("%s (%.12s)", name, pkg.Package.Commit)
	}
	return name
}

// replaceAll gives each call of a batch its package, and returns the outcome of each. It first calls unrecord, and changes no copy if that
// fails. After that, one call's failure does not affect the others. The last call of a package takes the unpacked files, and the others
// copy them.
func (d *directory) replaceAll(b batch) map[config.Call]outcome {
	outcomes := map[config.Call]outcome{}
	if err := d.unrecord(b); err != nil {
		for _, r := range b.replacements {
			outcomes[r.call] = outcome{err: err}
		}
		return outcomes
	}
	last := map[fact.ModulePackage]int{}
	for i, r := range b.replacements {
		last[r.pkg] = i
	}
	// All new copies are written before the first is moved into place. By then their files are old enough for inplace to index them.
	packages, failures := make([]inplace.Package, len(b.replacements)), make([]error, len(b.replacements))
	for i, r := range b.replacements {
		packages[i] = b.unpacked[r.pkg]
		packages[i].IsShared = i < last[r.pkg]
		if packages[i].IsShared && !fsutil.Exists(d.packageDir(r.record.Key)) {
			packages[i], failures[i] = packages[i].Duplicate()
		}
	}
	for i, r := range b.replacements {
		if failures[i] == nil {
			failures[i] = d.replace(r, packages[i])
		}
		outcomes[r.call] = outcome{record: r.record, err: failures[i]}
	}
	return outcomes
}

// unrecord removes the calls of a batch from modules.json, and writes an interim stamp for each of their existing copies. It must precede
// any change of those copies, so that after a kill neither Terraform nor the wrapper takes one for a whole package. It updates d.old and
// d.stamps too, and writes modules.json only if that has one of the calls, and the stamps only if one of the copies exists.
func (d *directory) unrecord(b batch) error {
	records := maps.Clone(d.old)
	for _, r := range b.replacements {
		delete(records, r.record.Key)
	}
	if len(records) < len(d.old) {
		if err := d.writeRecords(records); err != nil {
			return err
		}
		d.old = records
	}
	hasCopies := false
	for _, r := range b.replacements {
		if key := r.record.Key; fsutil.Exists(d.packageDir(key)) { // otherwise one rename creates it
			d.stamps[key] = d.interimStamp(key, b.unpacked[r.pkg].Files)
			hasCopies = true
		}
	}
	if !hasCopies {
		return nil
	}
	return d.writeStamps()
}

// interimStamp returns the stamp that a copy has while it is being replaced. It vouches for no package, and lists the files of both the old
// package and fresh, since the command after a kill may want either, or a third. Where the two differ, Files has the old content, and Next
// the new. If a killed command has already put its own new content into a file, Files has that content as the old one.
func (d *directory) interimStamp(key string, fresh inplace.Files) moduleStamp {
	found := d.stamps[key]
	s := moduleStamp{Files: maps.Clone(fresh), Next: inplace.Files{}}
	maps.Copy(s.Files, found.Files)
	maps.Copy(s.Files, d.copyOf(key).Matching(found.Next)) // a killed command has already replaced these
	for name, content := range fresh {
		if s.Files[name] != content {
			s.Next[name] = content
		}
	}
	return s
}

// replace moves the package fresh into a call's copy, and updates the stamp in memory. The files that the module has written stay, and
// edited files are set aside with a warning. It adds a line to d.changes if the copy had another package, and otherwise the package's name
// to d.installed.
//
// For a root target, it keeps the edited data files that exceptionsOf names, and deletes the omitted files. If it keeps edited files in a
// copy that no stamp has vouched for, the new stamp vouches for no package either, and neither list gets a line.
func (d *directory) replace(r replacement, fresh inplace.Package) error {
	key := r.record.Key
	files, old := d.copyOf(key), maps.Clone(d.stamps[key].Files)
	kept, omitted := d.exceptionsOf(r, fresh.Files)
	files.IsOwn = func(name string) bool { return slices.Contains(kept, name) }
	maps.DeleteFunc(old, func(name, _ string) bool { return files.IsOwn(name) })
	result, err := files.Replace(old, fresh, d.asideDir(key))
	edited := xslices.Filter(result.SetAside, func(name string) bool { return !r.untouched[name] })
	if len(edited) > 0 {
		d.warn("%s differed from the locked module in %s. Those files are now in %s",
			d.show(files.Dir), printable.Few(edited), d.show(result.AsideDir))
	}
	if err != nil {
		return err
	}
	for _, name := range omitted {
		if err := os.Remove(filepath.Join(files.Dir, name)); err != nil {
			return err
		}
	}
	if len(kept) > 0 && r.previous.Content == "" { // they may have come with the tool's download, so nothing vouches for the copy
		d.stamps[key] = moduleStamp{Files: result.Files}
		return nil
	}
	current := moduleStamp{
		Source: r.record.Source, Version: r.record.Version, Commit: r.pkg.Commit, Content: r.pkg.Content,
		Files: result.Files, Executable: fresh.Executable, Clone: cloneOf(files.Dir), Stat: d.statOf(r.record),
		IsAdopted: d.adopted[key],
	}
	if r.omits != nil && len(kept) == 0 {
		current.Data = d.dataStatOf(key, result.Files, r.omits)
	}
	current.SetAside = d.withSetAside(r.previous, current, result)
	d.stamps[key] = current
	if hasMoved(r.previous, current, result) {
		change := fmt.Sprintf("%s: %s → %s", r.call.Address, r.previous.revision(), current.revision())
		if len(result.SetAside) > len(edited) { // nothing tells whether the user has edited these
			change += ". The former files are now in " + d.show(result.AsideDir)
		}
		d.changes = append(d.changes, change)
	} else if !slices.Contains(d.installed, r.name) {
		d.installed = append(d.installed, r.name)
	}
	return nil
}

// hasMoved reports whether a replacement has given a copy another package than it had: another version, content hash or commit. Terraform's
// own download has no content hash, so there it is true if the version differs, or if files were set aside or deleted.
func hasMoved(previous, current moduleStamp, result inplace.Result) bool {
	switch {
	case previous.Version != "" && previous.Version != current.Version:
		return true
	case previous.Content == "":
		return len(result.SetAside) > 0 || result.HasDeleted
	}
	return previous.Content != current.Content || previous.Commit != "" && previous.Commit != current.Commit
}

// unpackOnce unpacks a package only the first time that a batch needs it. Later calls get the same result, or the same error.
func (d *directory) unpackOnce(b *batch, pkg *stage.RemoteModule) (inplace.Package, error) {
	if fresh, isUnpacked := b.unpacked[pkg.Package]; isUnpacked || b.failed[pkg.Package] != nil {
		return fresh, b.failed[pkg.Package]
	}
	fresh, err := d.unpack(*pkg)
	if err != nil {
		b.failed[pkg.Package] = err
		return fresh, err
	}
	b.unpacked[pkg.Package] = fresh
	return fresh, nil
}

// unpack fetches a package if necessary, verifies it, and unpacks it into a new scratch directory beside the copies. It creates the modules
// directory, and waits for this command's turn there. The scratch directory stays until removeScratch, even after an error.
func (d *directory) unpack(pkg stage.RemoteModule) (fresh inplace.Package, err error) {
	if d.locked.Fetch != nil {
		if pkg, err = d.locked.Fetch(pkg); err != nil {
			return fresh, err
		}
	}
	if err := os.MkdirAll(d.path, 0o755); err != nil {
		return fresh, err
	}
	d.takeTurn()
	scratch, err := os.MkdirTemp(d.path, scratchPrefix)
	if err != nil {
		return fresh, err
	}
	dir := filepath.Join(scratch, "files")
	if err := module.Install(pkg.Archive, pkg.Package, dir); err != nil {
		return fresh, err
	}
	return inplace.Unpacked(dir), nil
}

// removeScratch deletes all scratch directories beside the copies, including those that a killed command has left. It first waits for this
// command's turn at the modules directory, because another command may be using its own. It ignores errors.
func (d *directory) removeScratch() {
	d.takeTurn()
	names, _ := fs.Glob(os.DirFS(d.path), scratchPrefix+"*")
	for _, name := range names {
		_ = os.RemoveAll(filepath.Join(d.path, name))
	}
}
