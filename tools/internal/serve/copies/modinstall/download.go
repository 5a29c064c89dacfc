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

// isDownload reports whether a call has a copy that modules.json lists, but no stamp vouches for. Terraform has then downloaded it itself.
func (d *directory) isDownload(key string) bool {
	_, isRecorded := d.old[key]
	return isRecorded && d.stamps[key].Content == "" && fsutil.Exists(d.packageDir(key))
}

// noteAdoption must be called before a package replaces the copy of a call. It marks the new copy as adopted if the old one was Terraform's
// own download, or was adopted itself, and has the wanted source and version. That version may be the user's choice and no guess of ours,
// so the lock target keeps it when it first locks the directory.
//
// If it adopts a copy in a directory that has never been locked, it also has Records make and keep its slow forecast now, while
// modules.json still has the call.
func (d *directory) noteAdoption(wanted config.ModuleEntry) {
	old, isUsers := d.old[wanted.Key], d.isDownload(wanted.Key) || d.stamps[wanted.Key].IsAdopted
	d.adopted[wanted.Key] = isUsers && old.Source == wanted.Source && old.Version == wanted.Version
	if d.adopted[wanted.Key] && d.locked.isJoining() {
		d.locked.Records.IsCovered(d.locked.dir) // makes and keeps the forecast now, since modules.json lacks this call during the replacement
	}
}

// withDownload returns the stamp with which a copy is replaced. A served copy keeps its stamp. For Terraform's own download, the stamp
// lists the downloaded files, so that the replacement removes them. Otherwise fileset() would find a data file that the locked package
// lacks. The listed files are those of the clone's commit, for which withDownload runs Git, and any that the old stamp lists. After a
// change of the source or version, or without a record, they are all files, since Terraform would delete them all.
//
// untouched is true for those files in which nothing shows an edit. They are set aside all the same, but without a warning, since they only
// differ from another release. withDownload does not store the stamp.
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

// committedFiles returns the files of the commit that Terraform has downloaded for a call, and whether each is unchanged. Of several calls
// of one package, only one gets a .git. For the others, committedFiles compares their files with the commit of that clone. It runs Git, and
// the result is empty if there is no clone.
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

// noteTrial must be called before pkg replaces the copy of a call. If that copy is Terraform's own clone of another Git source, such as
// another ref, noteTrial passes it to records.Reader.NoteTrial, which may ask the server and write the file of trials. Otherwise it does
// nothing.
func (d *directory) noteTrial(ctx context.Context, key string, pkg *stage.RemoteModule) error {
	tried, _ := module.ParseSource(d.old[key].Source, d.locked.tool)
	if !d.isDownload(key) || !tried.IsGit() || tried.Package == module.WithoutCommit(pkg.Source) {
		return nil
	}
	return d.locked.Records.NoteTrial(ctx, filepath.Join(d.path, trialsFile), d.packageDir(key), *pkg)
}

// CheckTrials returns records.ErrBehindTrial if one of the calls has a locked commit that is older than the code which the copies in
// dataDir had from another ref.
func (l *Locked) CheckTrials(ctx context.Context, dataDir string, calls []records.Call) error {
	return l.Records.CheckTrials(ctx, fsutil.Absolute(l.place.Dir, filepath.Join(modulesDir(dataDir), trialsFile)), calls)
}

// satisfies reports whether Terraform would keep the copy that a call has: it exists, it was installed from the same source, and for a
// registry's module its version meets the call's constraint.
func (d *directory) satisfies(call config.Call, source module.Source) bool {
	old := d.old[call.Key]
	if old.Source != source.ForTool() || !fsutil.Exists(fsutil.Absolute(d.root, old.Dir)) {
		return false
	}
	return !source.IsRegistry() || pin.Requirement{Kind: pin.Module, Constraint: call.Version}.Allows(old.Version)
}
