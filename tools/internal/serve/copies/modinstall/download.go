package modinstall

import (
	"context"
	"maps"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
	"rules_tf_mirror/tools/internal/serve/copies/inplace"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// UnknownContent stands in a stamp for a file that may not be the package's. It matches no file, so a replacement sets that file aside.
const UnknownContent = "unknown"

// isDownload reports whether the tool has installed the copy of a call.
func (d *directory) isDownload(key string) bool {
	_, isRecorded := d.old[key]
	return isRecorded && d.stamps[key].Content == "" && fsutil.Exists(d.packageDir(key))
}

// withDownload returns the stamp of a copy that is about to be replaced. It adds the files of the tool's download, or fileset() would find
// a data file that the locked package lacks. After a change of the source or version, or without a record, that is every file: the tool
// would delete them all.
func (d *directory) withDownload(ctx context.Context, wanted config.ModuleEntry, pkg *stage.RemoteModule) moduleStamp {
	if found, isStamped := d.stamps[wanted.Key]; isStamped && !d.isDownload(wanted.Key) {
		return found
	}
	var names []string
	if old := d.old[wanted.Key]; old.Source != wanted.Source || old.Version != wanted.Version {
		names = fsutil.ListFiles(d.packageDir(wanted.Key))
	} else if pkg.Package.Commit != "" {
		names = d.committedFiles(ctx, wanted.Key, pkg)
	}
	files := inplace.Files{}
	for _, name := range names {
		files[name] = UnknownContent
	}
	maps.Copy(files, d.stamps[wanted.Key].Files)
	return moduleStamp{Files: files}
}

// committedFiles lists the commit that the tool has downloaded for a call. Of several calls of one package, only the first gets a .git.
func (d *directory) committedFiles(ctx context.Context, key string, pkg *stage.RemoteModule) (names []string) {
	if clone := inplace.ReadClone(ctx, d.packageDir(key)); clone != nil {
		return slices.Collect(maps.Keys(clone))
	}
	for _, other := range d.found {
		source, err := module.ParseSource(other.Source, d.locked.tool)
		if err == nil && source.Package == module.WithoutCommit(pkg.Source) && other.Version == pkg.Version {
			names = slices.AppendSeq(names, maps.Keys(inplace.ReadClone(ctx, d.packageDir(other.Key))))
		}
	}
	return names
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
