package modinstall

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

func (d *directory) recordsFile() string {
	return filepath.Join(d.path, filepath.Base(stage.ModulesFile))
}

// save writes the stamps, and adds the records of the followed calls to modules.json, which it writes only if that changes it. Like
// Terraform, it keeps the records of other calls, unless a module above them has another source or version now. If modules.json stays as it
// is, a failure to write the stamps is no error, so that a read-only directory keeps working. The records below an adopted copy always
// stay.
func (d *directory) save(followed []config.ModuleEntry) error {
	all := maps.Clone(d.old)
	for _, r := range d.asToolRecords(followed) {
		// An adopted copy has kept its version. The records below it may be all that a first lock can learn their versions from.
		if old := d.old[r.Key]; (old.Source != r.Source || old.Version != r.Version) && !d.adopted[r.Key] {
			maps.DeleteFunc(all, func(key string, _ config.ModuleEntry) bool { return strings.HasPrefix(key, r.Key+".") })
		}
		all[r.Key] = r
	}
	if maps.Equal(all, d.old) {
		_ = d.writeStamps() // only the times of files can be new, and a read-only directory must keep working
		return nil
	}
	if err := d.writeStamps(); err != nil {
		return err
	}
	return d.writeRecords(all)
}

// writeRecords replaces modules.json with the given records and the entry of the root module.
func (d *directory) writeRecords(byKey map[string]config.ModuleEntry) error {
	called := slices.DeleteFunc(slices.Collect(maps.Values(byKey)), func(r config.ModuleEntry) bool { return r.Key == "" })
	return fsutil.Write(d.recordsFile(), stage.FormatRecords(called), 0o644)
}

// asToolRecords returns a copy of the records in which each local call has the Dir and the Source that Terraform would write. The record of
// a module must precede those of its calls.
func (d *directory) asToolRecords(followed []config.ModuleEntry) []config.ModuleEntry {
	all := slices.Clone(followed)
	for i, r := range all {
		if config.IsLocal(r.Source) {
			parent := parentDir(r.Key, all[:i])
			all[i].Dir = d.localDir(parent, r.Source)
			all[i].Source = d.localSource(parent, all[i])
		}
	}
	return all
}

// SourceForm says how a release records a local source within a remote module.
type SourceForm int

// The values of SourceForm.
const (
	UnknownForm  SourceForm = iota // as under tf.local
	WrittenForm                    // as the module has it
	ResolvedForm                   // with the links in its path resolved
)

// SourceFormOf returns the SourceForm of a release. An unknown version is empty. Only four releases of OpenTofu are known to resolve links,
// and a later 1.12 may or may not. The result is UnknownForm for 1.12.17 and later patches, and for an unknown version of OpenTofu.
// Terraform always has WrittenForm.
func SourceFormOf(tool provider.Tool, version string) SourceForm {
	isIn := func(constraint string) bool {
		return pin.Requirement{Kind: pin.Provider, Constraint: constraint}.Allows(version)
	}
	switch {
	case tool != provider.OpenTofu:
		return WrittenForm
	case isIn(">= 1.12.15, <= 1.12.16"), isIn(">= 1.13.13, <= 1.13.14"):
		return ResolvedForm
	case version == "", isIn("~> 1.12.17"):
		return UnknownForm
	}
	return WrittenForm
}

// localSource returns the Source that modules.json must have for the local call r, in the module at parent. That is r.Source, except under
// OpenTofu if the call is inside an installed module and r.Dir is absolute, as behind an absolute TF_DATA_DIR.
//
// There, a release with ResolvedForm expects the relative path from parent to r.Dir. With any other Source, plan fails, and init downloads
// the modules below the call. With that form or UnknownForm, a resolved Source that modules.json already has for the same Dir stays.
// Otherwise UnknownForm gives r.Source, as WrittenForm always does.
func (d *directory) localSource(parent string, r config.ModuleEntry) string {
	isInInstalled := filepath.IsAbs(parent) == filepath.IsAbs(d.spelled) && fsutil.IsWithin(d.spelled, parent)
	if d.locked.tool != provider.OpenTofu || d.locked.SourceForm == WrittenForm || !filepath.IsAbs(r.Dir) || !isInInstalled {
		return r.Source
	}
	isRewritten := func(old config.ModuleEntry) bool {
		return old.Key == r.Key && old.Dir == r.Dir && old.Source != r.Source && config.IsLocal(old.Source)
	}
	if i := slices.IndexFunc(d.found, isRewritten); i >= 0 {
		return d.found[i].Source
	}
	if d.locked.SourceForm == UnknownForm {
		return r.Source
	}
	return config.CleanLocal(fsutil.Relative(fsutil.Absolute(d.root, parent), r.Dir))
}

// parentDir returns the Dir of the module that contains the call with this key, given the records before it, or "." for the root module. It
// searches the records, because the key of a test's call has dots of its own.
func parentDir(key string, earlier []config.ModuleEntry) string {
	for _, r := range slices.Backward(earlier) {
		if name, isBelow := strings.CutPrefix(key, r.Key+"."); isBelow && !strings.Contains(name, ".") {
			return r.Dir
		}
	}
	return "."
}

// localDir returns the Dir of the local module at source in parent, which is its path.module. Terraform resolves symbolic links, so the
// result is absolute if parent is, or if a link on the way has an absolute target. Otherwise it is relative to the root module.
func (d *directory) localDir(parent, source string) string {
	dir := filepath.Join(parent, source)
	real := fsutil.RealPath(fsutil.Absolute(d.root, dir))
	if filepath.IsAbs(dir) {
		return filepath.ToSlash(real)
	}
	for part := dir; part != "."; part = filepath.Dir(part) {
		if target, _ := os.Readlink(filepath.Join(d.root, part)); filepath.IsAbs(target) {
			return filepath.ToSlash(real)
		}
	}
	if real == filepath.Join(d.root, dir) {
		return filepath.ToSlash(dir) // ../live/net stays so in live
	}
	return fsutil.Relative(d.root, real)
}
