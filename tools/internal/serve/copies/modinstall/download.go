package modinstall

import (
	"context"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
	"rules_tf_mirror/tools/internal/serve/copies/inplace"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// UnknownContent stands in a stamp for a file that may not be the package's. It matches no file, so a replacement sets that file aside.
const UnknownContent = "unknown"

// isDownload reports whether the tool has installed the copy of a call.
func (d *directory) isDownload(key string) bool {
	_, isRecorded := d.old[key]
	return isRecorded && d.stamps[key].Content == "" && fsutil.Exists(d.packageDir(key))
}

// noteAdoption comes before a package replaces the copy of a call, whose version may be the user's choice and no guess of ours.
func (d *directory) noteAdoption(wanted config.ModuleEntry) {
	old, isUsers := d.old[wanted.Key], d.isDownload(wanted.Key) || d.stamps[wanted.Key].IsAdopted
	d.adopted[wanted.Key] = isUsers && old.Source == wanted.Source && old.Version == wanted.Version
	if d.adopted[wanted.Key] && d.locked.isJoining() {
		d.locked.Records.IsCovered(d.locked.dir) // the next lock is asked once, and modules.json lacks this call during the replacement
	}
}

// withDownload returns the stamp of a copy that is about to be replaced. It adds the files of the tool's download, or fileset() would find
// a data file that the locked package lacks. After a change of the source or version, or without a record, that is every file: the tool
// would delete them all.
//
// untouched says of those files whether nothing shows an edit. They are set aside all the same, but that they differ from another release
// is no reason for a warning.
func (d *directory) withDownload(
	ctx context.Context, wanted config.ModuleEntry, pkg *stage.RemoteModule,
) (_ moduleStamp, untouched inplace.Clone) {
	if found, isStamped := d.stamps[wanted.Key]; isStamped && !d.isDownload(wanted.Key) {
		return found, nil
	}
	old := d.old[wanted.Key]
	isOtherRelease := old.Source != wanted.Source || old.Version != wanted.Version
	if isOtherRelease {
		untouched = xslices.Set(fsutil.ListFiles(d.packageDir(wanted.Key)))
	} else if pkg.Package.Commit != "" {
		untouched = d.committedFiles(ctx, wanted.Key, pkg)
	}
	files := inplace.Files{}
	for name := range untouched {
		files[name] = UnknownContent
	}
	for name, content := range d.stamps[wanted.Key].Files {
		if files[name] = content; isOtherRelease { // its content is known, so it is set aside only after an edit. A clone tells by itself
			delete(untouched, name)
		}
	}
	return moduleStamp{Files: files}, untouched
}

// committedFiles reads the commit that the tool has downloaded for a call. Of several calls of one package, only one gets a .git.
// The others have copies of that clone, so their files are compared with its commit.
func (d *directory) committedFiles(ctx context.Context, key string, pkg *stage.RemoteModule) inplace.Clone {
	if clone := inplace.ReadClone(ctx, d.packageDir(key)); clone != nil {
		return clone
	}
	files := inplace.Clone{}
	for _, other := range d.found {
		source, err := module.ParseSource(other.Source, d.locked.tool)
		if err != nil || source.Package != module.WithoutCommit(pkg.Source) || other.Version != pkg.Version {
			continue
		}
		for name, isUnchanged := range inplace.ReadCopyOfClone(ctx, d.packageDir(other.Key), d.packageDir(key)) {
			files[name] = files[name] || isUnchanged
		}
	}
	return files
}

// noteTrial comes before a package replaces the copy of a call, which may be the tool's clone of another ref.
func (d *directory) noteTrial(ctx context.Context, key string, pkg *stage.RemoteModule) error {
	tried, _ := module.ParseSource(d.old[key].Source, d.locked.tool)
	if !d.isDownload(key) || !tried.IsGit() || tried.Package == module.WithoutCommit(pkg.Source) {
		return nil
	}
	return d.locked.Records.NoteTrial(ctx, filepath.Join(d.path, trialsFile), d.packageDir(key), *pkg)
}

// CheckTrials is records.Reader.CheckTrials for the copies of a TF_DATA_DIR.
func (l *Locked) CheckTrials(ctx context.Context, dataDir string, calls []records.Call) error {
	return l.Records.CheckTrials(ctx, fsutil.Absolute(l.place.Dir, filepath.Join(modulesDir(dataDir), trialsFile)), calls)
}

// satisfies reports whether the tool would keep the copy that a call has.
func (d *directory) satisfies(call config.Call, source module.Source) bool {
	old := d.old[call.Key]
	if old.Source != source.ForTool() || !fsutil.Exists(fsutil.Absolute(d.root, old.Dir)) {
		return false
	}
	return !source.IsRegistry() || pin.Requirement{Kind: pin.Module, Constraint: call.Version}.Allows(old.Version)
}
