package modinstall

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/serve/copies/inplace"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/printable"
)

// Names beside the copies. No key begins with a dot. Inside a copy, fileset() and archive_file would see them.
const (
	stampsFile    = config.StampsFile
	trialsFile    = ".tfmirror-trials.json"
	replacedDir   = ".tfmirror-replaced"
	scratchPrefix = ".tfmirror-new-"
)

// moduleStamp says which package a copy was served from.
type moduleStamp struct {
	Source  string        `json:"source"`
	Version string        `json:"version,omitempty"`
	Commit  string        `json:"commit,omitempty"`
	Content string        `json:"content"` // empty while the copy is being replaced
	Files   inplace.Files `json:"files,omitzero"`
	Clone   string        `json:"clone,omitempty"` // see cloneOf
	Stat    string        `json:"stat,omitempty"`  // see statOf and timesDir
	Data    string        `json:"data,omitempty"`  // the sizes and times of the data files, as a root target has checked or written them

	Executable []string `json:"executable,omitzero"` // the names of those files; nil if an earlier release has not listed them

	// IsAdopted says that the copy has replaced the tool's download of the same source and version. A first lock keeps that version.
	IsAdopted bool `json:"adopted,omitempty"`

	SetAside []asideFile `json:"set_aside,omitempty"` // from this package and from earlier ones

	// Next is set while the copy is being replaced. It has the new content of the files that both packages have, where that differs.
	Next inplace.Files `json:"next,omitempty"`
}

// revision names the package for people.
func (s moduleStamp) revision() string {
	return cmp.Or(s.Version, fmt.Sprintf("%.12s", cmp.Or(s.Commit, s.Content)), "unverified")
}

// isOf also compares the commit, because the content hash has no modes. Early stamps have no commit.
func (s moduleStamp) isOf(p fact.ModulePackage) bool {
	return s.Content == p.Content && (s.Commit == "" || s.Commit == p.Commit)
}

// directory is the modules directory of one configuration.
type directory struct {
	locked  *Locked
	root    string // of the configuration
	path    string // absolute
	spelled string // as modules.json has it

	takeTurn func() // see turnAt; only a walk has it

	found     []config.ModuleEntry          // as the command has found modules.json
	old       map[string]config.ModuleEntry // by key, without those whose copies are being replaced
	stamps    map[string]moduleStamp        // by key
	adopted   map[string]bool               // the keys of the copies that this command gives moduleStamp.IsAdopted
	changes   []string
	installed []string
	warnings  []string
}

func modulesDir(dataDir string) string {
	return filepath.Join(cmp.Or(dataDir, stage.DataFolder), "modules")
}

func openDirectory(l *Locked, dataDir string) *directory {
	d := &directory{locked: l, root: l.place.Dir, old: map[string]config.ModuleEntry{}, adopted: map[string]bool{}}
	d.spelled = modulesDir(dataDir)
	d.path = fsutil.Absolute(d.root, d.spelled)
	d.found, _ = config.ReadRecords(d.recordsFile()) // a damaged file is replaced
	for _, r := range d.found {
		d.old[r.Key] = r
	}
	d.readStamps()
	d.noticeDownloads()
	return d
}

// noticeDownloads voids the stamps of the copies that the bare tool or a root has replaced, which is no edit. The tool clones a package
// for one call, which may be a new one, and gives its other calls the same files without .git.
func (d *directory) noticeDownloads() {
	newClones := map[string]string{} // their directories, by packageOf
	for key, record := range d.old {
		if clone := cloneOf(d.packageDir(key)); clone != "" && clone != d.stamps[key].Clone {
			newClones[d.packageOf(record)] = d.packageDir(key)
		}
	}
	for key, s := range d.stamps {
		old := d.old[key]
		isReplaced := old.Source != s.Source || old.Version != s.Version || cloneOf(d.packageDir(key)) != s.Clone
		if clone := newClones[d.packageOf(old)]; !isReplaced && clone != "" && !d.isUntouched(old, s) {
			isReplaced = len(d.copyOf(key).Compare(inplace.Fingerprint(clone)).Names()) == 0
		}
		if isReplaced {
			d.stamps[key] = moduleStamp{Files: s.Files, Next: s.Next}
		}
	}
}

// packageOf returns what the calls that share a download have in common.
func (d *directory) packageOf(record config.ModuleEntry) string {
	source, _ := module.ParseSource(record.Source, d.locked.tool)
	return source.Package + " " + record.Version
}

func (d *directory) packageDir(key string) string { return filepath.Join(d.path, key) }

func (d *directory) asideDir(key string) string { return filepath.Join(d.path, replacedDir, key) }

// cloneOf tells the tool's clones of a Git repository apart. It is empty for a copy that is none.
func cloneOf(dir string) string { return digest.Stat(filepath.Join(dir, ".git", "config")) }

func (d *directory) isConfiguration(name string) bool {
	return filekind.IsConfiguration(path.Base(name), d.locked.tool)
}

func (d *directory) copyOf(key string) inplace.Copy {
	return inplace.Copy{Dir: d.packageDir(key), IsConfiguration: d.isConfiguration, Executable: d.stamps[key].Executable}
}

// versionOf returns the version that is installed for a call, unless the call has had another source.
func (d *directory) versionOf(key string, source module.Source) string {
	if d.old[key].Source != source.ForTool() {
		return ""
	}
	return d.old[key].Version
}

// isServed reports whether a call has a copy of a package, edited or not.
func (d *directory) isServed(call config.ModuleEntry, pkg *stage.RemoteModule) bool {
	old := d.old[call.Key]
	call.Dir = old.Dir
	dir := fsutil.Absolute(d.root, old.Dir)
	isInPlace := fsutil.IsWithin(d.packageDir(call.Key), dir) && fsutil.Exists(dir) // TF_DATA_DIR may have been copied
	s := d.stamps[call.Key]
	source, _ := module.ParseSource(call.Source, d.locked.tool)
	lockedDir, _ := module.Folder(d.packageDir(call.Key), path.Join(pkg.Package.Subdir, source.Subdir)) // a pattern may match a written one
	isLink := func(content string) bool { return strings.HasPrefix(content, inplace.LinkPrefix) }
	if pkg.Package.PlainLinks && slices.ContainsFunc(slices.Collect(maps.Values(s.Files)), isLink) { // the content hash is the same
		return false
	}
	return call == old && s.isOf(pkg.Package) && isInPlace && cmp.Or(lockedDir, dir) == dir
}

// isCurrent is isServed for a copy that needs no closer look.
func (d *directory) isCurrent(call config.ModuleEntry, pkg *stage.RemoteModule) bool {
	return d.isServed(call, pkg) && d.isUntouched(d.old[call.Key], d.stamps[call.Key]) && d.loadsLockedFiles(call.Key)
}

// keeps reports whether a served copy stays as it is. An edited one does, as with the tool, until the lock moves or an upgrade flag asks
// for a new one. A missing file is no edit unless it is configuration: roots leave out BUILD files, and archives of CI hidden ones.
func (d *directory) keeps(key string, isUpgrade bool) bool {
	s, files := d.stamps[key], d.copyOf(key)
	stat := d.statOf(d.old[key])
	files.TrustsDirectories = !isUpgrade && stat == s.Stat // statOf itself lists the directory that is called
	difference := files.Compare(s.Files)
	if len(difference.LostModes) > 0 {
		d.restoreExecutable(key, difference.LostModes)
		stat = d.statOf(d.old[key])
	}
	differing := difference.Names()
	isReconfigured := slices.ContainsFunc(differing, d.isConfiguration)
	switch {
	case len(differing) == 0:
	case isUpgrade, len(difference.Missing) == len(s.Files):
		return false
	case len(difference.Edited) == 0 && !isReconfigured:
		return false
	default:
		d.warn("%s differs from the locked module in %s. To restore it, run: %s get -update",
			d.show(d.packageDir(key)), printable.Few(differing), d.locked.tool)
	}
	if !isReconfigured { // so that plan warns only once: a module may rewrite a data file in each plan
		s.Stat = stat
		d.stamps[key] = s
	}
	return true
}

// forgetStamps is for copies that the tool is about to replace.
func (d *directory) forgetStamps() error {
	if err := os.Remove(filepath.Join(d.path, stampsFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func (d *directory) warn(format string, args ...any) {
	d.warnings = append(d.warnings, fmt.Sprintf(format, args...))
}

func (d *directory) show(path string) string {
	return filepath.Join(d.spelled, fsutil.Relative(d.path, path))
}
