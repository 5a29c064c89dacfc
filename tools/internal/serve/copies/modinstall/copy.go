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

// revision returns a short name of the package for messages: its version, or else 12 characters of its commit or content hash, or else
// "unverified".
func (s moduleStamp) revision() string {
	return cmp.Or(s.Version, fmt.Sprintf("%.12s", cmp.Or(s.Commit, s.Content)), "unverified")
}

// isOf reports whether the stamp is that of the package p: it has the same content hash and the same commit. The commit matters because the
// content hash ignores modes. An early stamp has no commit, and matches any.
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

// modulesDir returns DATA_DIR/modules for a value of TF_DATA_DIR, which is .terraform/modules by default.
func modulesDir(dataDir string) string {
	return filepath.Join(cmp.Or(dataDir, stage.DataFolder), "modules")
}

// openDirectory reads modules.json and the stamps in dataDir, and disregards the stamps of copies that something else has replaced. It
// writes nothing, and treats a missing or damaged file as empty.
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

// noticeDownloads reduces a stamp to its list of files, in memory, if plain Terraform or a root target has replaced its copy. The copy then
// counts as a download, and not as an edited package. It sees that from another source or version in modules.json, or from a .git that is
// new or gone. The stamp of a call that modules.json lacks is reduced too.
//
// Terraform clones a package for only one call, which may be a new one, and gives its other calls the same files without .git. So a touched
// copy with the files of such a new clone is a download too.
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

// packageOf returns the source of a record without its subdirectory, and its version. Calls with the same result share one download.
func (d *directory) packageOf(record config.ModuleEntry) string {
	source, _ := module.ParseSource(record.Source, d.locked.tool)
	return source.Package + " " + record.Version
}

func (d *directory) packageDir(key string) string { return filepath.Join(d.path, key) }

// asideDir returns the directory to which a replacement moves the edited files of a call's copy.
func (d *directory) asideDir(key string) string { return filepath.Join(d.path, replacedDir, key) }

// cloneOf returns a digest of the size and time of dir/.git/config, which tells Terraform's clones of a Git repository apart. It returns ""
// for a copy that is no clone.
func cloneOf(dir string) string { return digest.Stat(filepath.Join(dir, ".git", "config")) }

func (d *directory) isConfiguration(name string) bool {
	return filekind.IsConfiguration(path.Base(name), d.locked.tool)
}

// copyOf returns the copy of the call with this key, which need not exist, with the executable files of its stamp.
func (d *directory) copyOf(key string) inplace.Copy {
	return inplace.Copy{Dir: d.packageDir(key), IsConfiguration: d.isConfiguration, Executable: d.stamps[key].Executable}
}

// versionOf returns the version that modules.json has for a call. It returns "" if the call is not installed, or was installed from another
// source.
func (d *directory) versionOf(key string, source module.Source) string {
	if d.old[key].Source != source.ForTool() {
		return ""
	}
	return d.old[key].Version
}

// isServed reports whether a call has a copy of pkg, edited or not: modules.json has the call's source and version, the stamp is that of
// pkg, and the recorded directory exists at the expected place in the copy. It compares no file. It is false for a copy with symbolic links
// if pkg is to have plain files in their place.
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

// isCurrent reports whether a call has a served copy of pkg that needs no closer look: its configuration files have the times of the stamp,
// and the content of the package. It does not compare data files.
func (d *directory) isCurrent(call config.ModuleEntry, pkg *stage.RemoteModule) bool {
	return d.isServed(call, pkg) && d.isUntouched(d.old[call.Key], d.stamps[call.Key]) && d.loadsLockedFiles(call.Key)
}

// keeps compares all files of a served copy with its stamp, and reports whether the copy can stay. It also makes files executable again
// that have lost their mode. If the copy stays and no configuration file differs, keeps updates the stamp's Stat in memory, so that later
// commands take the copy for untouched.
//
// An unchanged copy stays. An edited one stays with a warning, as with plain Terraform, unless isUpgrade is set. A copy must be replaced if
// it lacks all files, or if missing data files are its only difference. Missing data files are no edit, because root targets omit BUILD
// files, and archives of CI omit hidden ones.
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

// forgetStamps deletes the file with the stamps of all copies, if it exists, but leaves d.stamps as it is. Call it when Terraform is about
// to replace all copies.
func (d *directory) forgetStamps() error {
	if err := os.Remove(filepath.Join(d.path, stampsFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func (d *directory) warn(format string, args ...any) {
	d.warnings = append(d.warnings, fmt.Sprintf(format, args...))
}

// show returns a path in the modules directory as modules.json would spell it, such as .terraform/modules/net.
func (d *directory) show(path string) string {
	return filepath.Join(d.spelled, fsutil.Relative(d.path, path))
}
