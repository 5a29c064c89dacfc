package modinstall

import (
	"context"
	"os"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/serve/copies/inplace"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// BeginDownloads must be called before an init or get in which Terraform downloads modules itself, and finish afterwards. finish records
// the fingerprints of each newly downloaded copy in a stamp that vouches for no package. When such a call is locked later, those tell the
// user's edits from the downloaded files. finish waits for this command's turn at the modules directory. It ignores errors, and writes
// nothing if ctx has ended.
func (l *Locked) BeginDownloads(ctx context.Context, dataDir string) (finish func()) {
	before, stats := openDirectory(l, dataDir), map[string]string{}
	for key := range before.old {
		for _, file := range entriesOf(before.packageDir(key)) {
			stats[file] = digest.Stat(file)
		}
	}
	// The tool deletes a copy before it downloads another. One that has stayed may have a key of the module's by now.
	isOld := func(file string) bool { return stats[file] != "" && stats[file] == digest.Stat(file) }
	return func() {
		takeTurn, endTurn := turnAt(ctx, before.path)
		defer endTurn()
		takeTurn()
		d, isChanged := openDirectory(l, dataDir), false
		for key := range d.old {
			dir := d.packageDir(key)
			info, err := os.Lstat(dir)
			if isCopy := key != "" && err == nil && info.IsDir() && fsutil.IsWithin(d.path, dir); !isCopy {
				continue
			}
			if d.isDownload(key) && !slices.ContainsFunc(entriesOf(dir), isOld) {
				d.stamps[key] = moduleStamp{Files: inplace.Fingerprint(dir)}
				isChanged = true
			}
		}
		if isChanged && ctx.Err() == nil {
			_ = d.writeStamps() // without the record, all files of a download are set aside
		}
	}
}

// entriesOf returns the paths of the files and directories directly in dir.
func entriesOf(dir string) (files []string) {
	return xslices.Map(fsutil.Names(dir), func(name string) string { return filepath.Join(dir, name) })
}
