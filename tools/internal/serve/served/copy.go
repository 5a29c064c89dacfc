package served

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/serve/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Names beside the copies. No key begins with a dot. Inside a copy, fileset() and archive_file would see them.
const (
	stampsFile  = ".tfmirror.json"
	replacedDir = ".tfmirror-replaced"
)

// stamp says which package a copy was served from.
type stamp struct {
	Source       string            `json:"source"`
	Version      string            `json:"version,omitempty"`
	UpgradedFrom string            `json:"upgraded_from,omitempty"`
	Content      string            `json:"content"`
	Files        map[string]string `json:"files"`           // see fingerprint
	Clone        string            `json:"clone,omitempty"` // see cloneOf
}

// directory is the modules directory of one configuration.
type directory struct {
	modules *Modules
	root    string // of the configuration
	path    string // absolute
	spelled string // as modules.json has it

	old      map[string]config.Record // by key, without those whose copies have been removed
	stamps   map[string]stamp         // by key
	warnings []string
}

func openDirectory(root, dataDir string, m *Modules) *directory {
	d := &directory{modules: m, root: root, spelled: filepath.Join(dataDir, "modules"), old: map[string]config.Record{}}
	d.path = fsutil.Absolute(root, d.spelled)
	records, _ := config.ReadRecords(d.recordsFile()) // a damaged file is replaced
	for _, r := range records {
		d.old[r.Key] = r
	}
	if !fsutil.LoadJSON(filepath.Join(d.path, stampsFile), &d.stamps) || d.stamps == nil {
		d.stamps = map[string]stamp{}
	}
	for key, s := range d.stamps {
		old := d.old[key]
		if isReplaced := old.Source != s.Source || old.Version != s.Version || cloneOf(d.packageDir(key)) != s.Clone; isReplaced {
			delete(d.stamps, key) // by the bare tool or a root, which is no edit
		}
	}
	return d
}

func (d *directory) packageDir(key string) string { return filepath.Join(d.path, key) }

// cloneOf tells the tool's clones of a Git repository apart. It is empty for a copy that is none.
func cloneOf(dir string) string { return digest.Stat(filepath.Join(dir, ".git", "config")) }

// install gives a call its package. If the user has edited the served copy, and the tool would keep it, it stays.
func (d *directory) install(record config.Record, constraint string, c choice, isUpgrade bool) (isEdited bool, err error) {
	dir := d.packageDir(record.Key)
	previous, isServed := d.stamps[record.Key]
	wanted := stamp{Source: record.Source, Version: record.Version, UpgradedFrom: c.upgradedFrom, Content: c.pkg.Package.Content}
	toolKeeps := !isUpgrade && d.fits(record, constraint)
	if toolKeeps && isServed && previous.Content == wanted.Content && d.compare(previous.Files, dir) == intact {
		wanted.Files = previous.Files
		d.stamp(record.Key, wanted)
		return false, nil
	}

	fresh, remove, err := d.unpack(record, *c.pkg)
	if err != nil {
		return false, err
	}
	defer remove()
	wanted.Files = fingerprint(fresh)
	found := d.compare(wanted.Files, dir)
	switch {
	case !toolKeeps:
	case found == intact && !hasLeftovers(dir, previous, wanted): // the files that the module has written there stay
		d.stamp(record.Key, wanted)
		return false, nil
	case isServed && d.compare(previous.Files, dir) == edited:
		d.warn("%s has been edited, so it is not the locked module. To replace it, delete that directory", d.show(dir))
		return true, nil
	case !isServed && found == edited: // the tool's own download: nothing tells another commit from the user's work
		if err := d.setAside(record.Key); err != nil {
			return false, err
		}
	}
	if err := d.remove(record.Key); err != nil {
		return false, err
	}
	if err := os.Rename(fresh, dir); err != nil {
		return false, err
	}
	d.stamp(record.Key, wanted)
	return false, nil
}

// hasLeftovers reports whether a copy has a file of the package that it was served from, which the wanted one lacks.
func hasLeftovers(dir string, previous, wanted stamp) bool {
	return slices.ContainsFunc(fsutil.ListFiles(dir), func(name string) bool { return previous.Files[name] != "" && wanted.Files[name] == "" })
}

// fits reports whether the tool would keep the copy that a call has.
func (d *directory) fits(call config.Record, constraint string) bool {
	old := d.old[call.Key]
	isAllowed := old.Version == "" || pin.Requirement{Kind: pin.Module, Constraint: constraint}.Allows(old.Version)
	return old.Source == call.Source && isAllowed && fsutil.Exists(fsutil.Absolute(d.root, old.Dir))
}

// unpack verifies a package, and puts its files beside the copies.
func (d *directory) unpack(record config.Record, pkg stage.RemoteModule) (dir string, remove func(), err error) {
	if d.modules.Fetch != nil {
		if pkg, err = d.modules.Fetch(pkg); err != nil {
			return "", nil, err
		}
	}
	if err := os.MkdirAll(d.path, 0o755); err != nil {
		return "", nil, err
	}
	scratch, err := os.MkdirTemp(d.path, ".tfmirror-new-")
	if err != nil {
		return "", nil, err
	}
	remove = func() { _ = os.RemoveAll(scratch) }
	dir = filepath.Join(scratch, "files")
	if err := stage.Unpack(record, &pkg, dir); err != nil {
		remove()
		return "", nil, err
	}
	return dir, remove, nil
}

func (d *directory) stamp(key string, s stamp) {
	s.Clone = cloneOf(d.packageDir(key))
	d.stamps[key] = s
}

// forgetStamps is for copies that the tool is about to replace.
func (d *directory) forgetStamps() error {
	if err := os.Remove(filepath.Join(d.path, stampsFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func (d *directory) setAside(key string) error {
	aside := filepath.Join(d.path, replacedDir, key)
	if err := os.RemoveAll(aside); err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(aside), 0o755); err != nil {
		return err
	}
	d.warn("%s differed from the locked module, and has been replaced. The former copy is in %s", d.show(d.packageDir(key)), d.show(aside))
	return os.Rename(d.packageDir(key), aside)
}

// remove deletes a copy after its record, so that a killed run leaves no package under the record of another.
func (d *directory) remove(key string) error {
	if _, isRecorded := d.old[key]; isRecorded {
		delete(d.old, key)
		if err := d.writeRecords(d.old); err != nil {
			return err
		}
	}
	return os.RemoveAll(d.packageDir(key))
}

func (d *directory) warn(format string, args ...any) {
	d.warnings = append(d.warnings, fmt.Sprintf(format, args...))
}

func (d *directory) show(path string) string {
	return filepath.Join(d.spelled, fsutil.Relative(d.path, path))
}

// condition is how a copy compares with a package.
type condition int

const (
	intact     condition = iota // it may have more files, except configuration files
	incomplete                  // it lacks others than configuration files: roots leave out BUILD files, and the tool hidden ones
	edited
)

func (d *directory) compare(files map[string]string, dir string) condition {
	isConfiguration := func(name string) bool { return config.IsConfiguration(filepath.Base(name), d.modules.Tool) }
	names := fsutil.ListFiles(dir)
	if len(names) == 0 && len(files) > 0 {
		return incomplete
	}
	if slices.ContainsFunc(names, func(name string) bool { return files[name] == "" && isConfiguration(name) }) {
		return edited
	}
	result := intact
	for name, want := range files {
		switch found := fingerprintOf(filepath.Join(dir, name)); {
		case found == want:
		case found == "" && !isConfiguration(name):
			result = incomplete
		default:
			return edited
		}
	}
	return result
}

// fingerprint returns the SHA-256 of each file below a directory, or the target of a link. Times would not survive a CI cache.
func fingerprint(dir string) map[string]string {
	files := map[string]string{}
	for _, name := range fsutil.ListFiles(dir) {
		files[name] = fingerprintOf(filepath.Join(dir, name))
	}
	return files
}

func fingerprintOf(file string) string {
	if target, err := os.Readlink(file); err == nil {
		return "link to " + target
	}
	sum, _ := provider.FileSHA256(file) // empty if the file is missing
	return sum
}
