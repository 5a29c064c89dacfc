package tgcache

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/serve/copies/inplace"
	"rules_tf_mirror/tools/internal/serve/inuse"
	"rules_tf_mirror/tools/internal/serve/printer"
	"rules_tf_mirror/tools/internal/support/debuglog"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/printable"
)

// Terragrunt's files in a copy.
const (
	versionFile  = ".terragrunt-source-version"
	manifestFile = ".terragrunt-module-manifest" // lists the unit's files, which the next run deletes before it copies them again
	initMarker   = ".terragrunt-init-required"
)

// IsUnitsWorkingDir reports whether dir is the directory of a copy in which Terragrunt runs the unit. A hook may run Terraform in another.
// It recognizes that directory by the topmost manifest, which Terragrunt writes there and in the directories below, or by the marker that a
// refill leaves in their place.
func IsUnitsWorkingDir(dir string) bool {
	hasTopManifest := fsutil.Exists(filepath.Join(dir, manifestFile)) && !fsutil.Exists(filepath.Join(dir, "..", manifestFile))
	return hasTopManifest || fsutil.Exists(filepath.Join(dir, initMarker))
}

// unitStamp says which package a copy has.
type unitStamp struct {
	Source      string        `json:"source"`
	Content     string        `json:"content"` // empty while the files are being replaced
	Files       inplace.Files `json:"files"`
	Executable  []string      `json:"executable,omitempty"` // of the files; early stamps lack it
	VersionTime int64         `json:"version_time"`         // Terragrunt rewrites the version file whenever it downloads
	Own         []string      `json:"own"`                  // sorted; all since the copy was filled
	Subdir      *string       `json:"subdir,omitempty"`     // of the package, as its registry has named it; early stamps lack it
	Form        form          `json:"form,omitempty"`
}

// isOf reports whether the stamp has the content hash and the subdirectory of the package p. An early stamp has no subdirectory, and
// matches any.
func (s unitStamp) isOf(p fact.ModulePackage) bool {
	return s.Content == p.Content && (s.Subdir == nil || *s.Subdir == p.Subdir)
}

// unitCopy is the directory in which Terragrunt combines a unit with its source.
type unitCopy struct {
	cache  Cache
	unit   string // for messages
	top    string
	source source
	own    ownNames
	clone  inplace.Clone // read only if the copy is not current
	ofHook []string      // configuration that an init-from-module hook may have added, or else a moved tag
	packed []string      // see packedFiles
	plan   savedPlan

	form      form
	isMutable bool

	isPrepared bool // for the command that is about to start, so Terragrunt will not put the unit's files there again
}

// copyOf returns the copy at top for the unit in dir, whose locked source is s. It lists the files that the unit adds, but does not read
// the copy.
func (c Cache) copyOf(dir string, unit terragrunt.Unit, s source, top string) unitCopy {
	return unitCopy{cache: c, unit: c.show(dir), top: top, source: s, own: ownNamesOf(dir, unit, s.subdir), isMutable: unit.MayBeMutable}
}

// log adds a decision about the copy to the debug log. attributes are as for debuglog.Print.
func (c unitCopy) log(decision string, attributes ...any) {
	debuglog.Print(decision, append([]any{"unit", c.unit, "copy", c.top}, attributes...)...)
}

func (c unitCopy) path(names ...string) string { return filepath.Join(c.top, path.Join(names...)) }

// beside returns the path of the file .tfmirror-NAME in the directory above the copy. Inside the copy, fileset() and archive_file would see
// our files.
func (c unitCopy) beside(name string) string {
	return filepath.Join(filepath.Dir(c.top), ".tfmirror-"+name)
}

func (c unitCopy) stampFile() string { return c.beside(c.source.urlHash + ".json") }

// readStamp returns the copy's stamp, or the zero value if it is missing or damaged.
func (c unitCopy) readStamp() (s unitStamp) {
	if !fsutil.LoadJSON(c.stampFile(), &s) {
		return unitStamp{}
	}
	return s
}

// hasVersion reports whether the copy's version file has the hash of the query that the unit's source has now, so that Terragrunt sees no
// need to download.
func (c unitCopy) hasVersion() bool {
	return slices.Contains(c.source.queryHashes, fsutil.Load(c.path(versionFile)))
}

// isKept reports whether Terragrunt would run in the copy without a download: it has configuration and the unit's version, and no refill
// was killed there.
func (c unitCopy) isKept() bool {
	entries, _ := os.ReadDir(c.path(c.source.subdir))
	hasCode := slices.ContainsFunc(entries, func(e os.DirEntry) bool { return filekind.IsConfiguration(e.Name(), c.cache.Tool) })
	return hasCode && c.hasVersion() && !c.wasKilled(c.readStamp())
}

// wasKilled reports whether the stamp s was left by a refill that has not finished: its file exists, but vouches for no content.
func (c unitCopy) wasKilled(s unitStamp) bool { return s.Content == "" && fsutil.Exists(c.stampFile()) }

// isCurrent reports whether the stamp s still vouches for the copy, and fits the locked package and the unit. It compares no files, since
// hooks and init edit them.
func (c unitCopy) isCurrent(s unitStamp) bool { return c.isVouchedBy(s) && c.fits(s) }

// isVouchedBy reports whether Terragrunt has downloaded nothing into the copy since the stamp s was written. It compares the time of the
// version file, which each download rewrites. So it is also false for a copy that has lost its times.
func (c unitCopy) isVouchedBy(s unitStamp) bool {
	info, err := os.Stat(c.path(versionFile))
	return err == nil && info.ModTime().Unix() == s.VersionTime
}

// fits reports whether a copy with the stamp s needs no refill: the stamp has the locked package and the wanted form, the version file is
// the unit's, and Terragrunt itself will follow all changes of the unit's own files. Terragrunt does not restore a file of the package that
// the unit has stopped replacing, or delete one that is no longer generated. So it is false if the unit no longer has a file that had
// replaced one of the package, or that Terraform would still load. Without Terragrunt's manifest, it is false if the unit has lost any
// file.
func (c unitCopy) fits(s unitStamp) bool {
	if !s.isOf(c.source.pkg.Package) || s.Source != c.source.String() || cmp.Or(s.Form, plain) != cmp.Or(c.form, plain) {
		return false
	}
	hasManifest := fsutil.Exists(c.path(c.source.subdir, manifestFile))
	for _, name := range s.Own {
		if c.own.has(name) {
			continue
		}
		staysLoaded := c.isLoaded(name) && fsutil.Exists(c.path(name)) && !c.isCopied(name)
		if s.Files[name] != "" || staysLoaded || !hasManifest {
			return false
		}
	}
	return c.hasVersion()
}

// isCopied reports whether Terragrunt's manifest lists a file as copied from the unit, so that its next run deletes that file. A zero byte
// ends each path in a manifest.
func (c unitCopy) isCopied(name string) bool {
	return strings.Contains(fsutil.Load(c.path(path.Dir(name), manifestFile)), c.path(name)+"\x00")
}

// unlessCurrent calls mend unless the copy is current. mend gets the last stamp, and the locked package unpacked in the copy's form, and
// runs while other commands are kept out. unlessCurrent waits for those commands, and fails if it cannot lock the directory above the copy,
// which it creates. Before mend, it fetches the package if necessary, ends any trial of another ref, which may ask the server, and reads
// what Terragrunt has downloaded. The unpacked package is deleted afterwards. For a current copy, it only restores the modes of scripts,
// and adds the unit's new files to the stamp.
func (c unitCopy) unlessCurrent(ctx context.Context, mend func(c unitCopy, old unitStamp, fresh string) error) error {
	if s := c.readStamp(); c.isCurrent(s) && s.Form == c.form && slices.Equal(s.Own, c.own.addedTo(s.Own)) {
		c.log("the copy is current", "source", c.source)
		c.restoreExecutable(s)
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(c.top), 0o755); err != nil {
		return err
	}
	release, err := fsutil.LockDir(ctx, filepath.Dir(c.top), func() {})
	if err != nil {
		return err
	}
	defer release()
	old := c.readStamp()
	if c.isCurrent(old) {
		c.restoreExecutable(old)
		return c.saveStamp(old) // the unit may have a new file, such as a saved plan
	}
	scratch := c.beside("new")
	if err := os.RemoveAll(scratch); err != nil { // of a killed command
		return err
	}
	defer os.RemoveAll(scratch)
	fresh, err := c.cache.unpack(c.source.pkg, scratch)
	if err != nil {
		return err
	}
	if fresh, err = c.shape(fresh); err != nil {
		return err
	}
	if err := c.endTrial(ctx, old); err != nil {
		return err
	}
	c.clone = c.readDownload(ctx)
	return mend(c, old, fresh)
}

// refill replaces the package in the copy with the one in fresh, and stamps the copy. States and the unit's own files stay, and edited
// files are set aside with a note. It returns inuse.ErrApplying if an apply is running, unless only missing files would be restored. The
// version file is never missing meanwhile, since a download can delete a local state. refill also prints a note if the locked source has
// changed, and asks Terragrunt for a new init. For a stored source, it may record that unmarked plans are refused. After a failure midway,
// the stamp vouches for no package.
func (c unitCopy) refill(old unitStamp, fresh string) error {
	c.log("filling the copy", "had", old.Source, "gets", c.source, "form", c.form)
	files, pkg := c.rules(fresh, old.Own), inplace.Unpacked(fresh)
	deletable := maps.Clone(old.Files)
	maps.DeleteFunc(deletable, func(name, _ string) bool {
		return c.isState(name) || c.isPrepared && c.own.has(name) && files.IsOwn(name)
	})
	if err := inuse.Check(c.top); err != nil && files.IsAlteredBy(deletable, pkg) {
		return err
	}
	if err := c.refusePlansOfOtherFiles(old, fresh); err != nil {
		return err
	}
	if err := c.prepare(old); err != nil {
		return c.withCure(err)
	}
	result, err := files.Replace(deletable, pkg, c.beside("replaced"))
	if len(result.SetAside) > 0 {
		c.cache.say(printer.Note, "%s: the copy now has the locked source %s. Moved what differed to %s: %s",
			c.unit, c.source, result.AsideDir, printable.Few(result.SetAside))
	}
	if err != nil { // the copy may lack some files by now, so a warning would not do
		return c.withCure(err)
	}
	if old.Content != "" && !old.isOf(c.source.pkg.Package) {
		c.cache.say(printer.Note, "%s: source %s → %s", c.unit, old.Source, c.source)
	}
	return c.vouchFor(pkg, nil)
}

// withCure adds to a permission error the advice to make the copy writable. It returns any other error unchanged.
func (c unitCopy) withCure(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w.\nMake the directories in %s writable, and run the command again", err, c.top)
	}
	return err
}

// prepare takes the steps before a refill that must hold even if the refill is killed. It voids the stamp, and asks Terragrunt for a new
// init. Unless Terragrunt has already prepared the copy for this command, it also deletes the manifests, and the files that they list and
// the unit no longer has. States always stay. It asks for no init if the unit's working directory does not exist yet.
func (c unitCopy) prepare(old unitStamp) error {
	old.Content = ""
	if err := fsutil.SavePublicJSON(c.stampFile(), old); err != nil {
		return err
	}
	// A manifest may list a name that is now the package's. Without it, Terragrunt would keep the files that the unit has deleted.
	stays := func(name string) bool {
		return c.isPrepared || c.isState(name) || path.Base(name) != manifestFile && (c.own.has(name) || !c.isCopied(name))
	}
	for _, name := range slices.DeleteFunc(fsutil.ListFiles(c.top), stays) {
		if err := os.Remove(c.path(name)); err != nil {
			return err
		}
	}
	if !fsutil.Exists(c.path(c.source.subdir)) {
		return nil
	}
	return fsutil.Write(c.path(c.source.subdir, initMarker), nil, 0o644) // the package may have another provider or backend
}

// vouchFor tells Terragrunt and later commands that the copy has the locked package pkg. It turns the package's hard links into independent
// files, restores the modes of its scripts, writes the version file with a time in the past, and saves a stamp with that time. If a hook
// may have added configuration, the stamp gets no time, so that it never counts as current. formerOwn are the unit's files from the last
// stamp.
func (c unitCopy) vouchFor(pkg inplace.Package, formerOwn []string) error {
	if err := (inplace.Copy{Dir: c.top, IsOwn: c.isState}).Detach(pkg.Files); err != nil { // Terragrunt's download links them from its store
		return err
	}
	hash := c.source.queryHashes[0]
	if c.hasVersion() { // with the release's other spelling, Terragrunt would download again
		hash = fsutil.Load(c.path(versionFile))
	}
	if err := fsutil.Write(c.path(versionFile), []byte(hash), 0o640); err != nil {
		return err
	}
	past := time.Now().Add(-time.Minute).Truncate(time.Minute) // survives a CI cache's rounding, and differs from any later download's
	if err := os.Chtimes(c.path(versionFile), past, past); err != nil {
		return err
	}
	s := unitStamp{
		Source: c.source.String(), Content: c.source.pkg.Package.Content, Files: pkg.Files, Executable: pkg.Executable, Own: formerOwn,
	}
	s.Subdir = &c.source.pkg.Package.Subdir
	if len(c.ofHook) == 0 { // otherwise each command compares the copy, and warns
		s.VersionTime = past.Unix()
	}
	c.restoreExecutable(s)
	return c.saveStamp(s)
}

// restoreExecutable makes the scripts that the stamp lists executable again, in a copy that has lost its modes, as the artifact of a CI job
// does. A failure only causes a warning, because Terragrunt itself would accept that copy.
func (c unitCopy) restoreExecutable(s unitStamp) {
	if err := (inplace.Copy{Dir: c.top, IsOwn: c.own.has}).RestoreExecutable(s.Executable); err != nil {
		c.cache.say(printer.Warning, "%s: cannot make the scripts of its source executable again: %v", c.unit, err)
	}
}

// saveStamp writes the stamp s with the copy's form, after adding the unit's present files to s.Own.
func (c unitCopy) saveStamp(s unitStamp) error {
	s.Own, s.Form = c.own.addedTo(s.Own), c.form
	return fsutil.SavePublicJSON(c.stampFile(), s)
}
