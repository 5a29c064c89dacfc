package tfversions

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// ErrTwoRecords says that a directory has both its own file and a section.
var ErrTwoRecords = errors.New("has two lists of versions")

// TwoRecords returns the error for a directory with a section in a file.
func TwoRecords(dir, file string) error {
	return fmt.Errorf("%s %w: its own %s, and a section in %s. Delete the one that is out of date, then run: %s",
		dir, ErrTwoRecords, FileName, file, hub.LockCommand())
}

// Checkout finds the record of one directory, and parses no file that does not concern it.
type Checkout struct {
	Dir  string // of the workspace
	Top  string // the directory of providers.json, relative to Dir
	Tool provider.Tool

	TopFile string // if set, the path of a copy that is read in place of the file in Top. It is empty if there is no such file
}

// Record returns that of a directory of the workspace, or nil if it has none.
func (c Checkout) Record(dir string) (*Record, error) {
	r, _, err := c.find(dir)
	return r, err
}

// PlaceOf returns where the record of a directory is. Without one, that is the directory's own file.
func (c Checkout) PlaceOf(dir string) (Place, error) {
	r, home, err := c.find(dir)
	if r == nil {
		return Place{Dir: dir, Home: dir}, err
	}
	return Place{Dir: dir, Home: home, Role: r.Role, ID: r.ID}, err
}

// find also returns the directory of the record's file.
func (c Checkout) find(dir string) (_ *Record, home string, _ error) {
	for above := dir; above != path.Dir(above); {
		above = path.Dir(above)
		r, err := c.section(above, dir)
		if err != nil || r != nil && r.Role == GeneratedUnit { // the unit's own file has come with its template
			return r, above, err
		}
	}
	own, err := c.read(dir, "")
	if err != nil || dir == c.Top {
		return own["."], dir, err
	}
	switch section, err := c.section(c.Top, dir); {
	case err != nil:
		return nil, "", err
	case section == nil:
		return own["."], dir, nil
	case own["."] != nil:
		return nil, "", TwoRecords(dir, path.Join(c.Top, FileName))
	default:
		return section, c.Top, nil
	}
}

// section returns the record of dir in the file of another directory.
func (c Checkout) section(holder, dir string) (*Record, error) {
	name := fsutil.Relative(holder, dir)
	f, err := c.read(holder, quote(name))
	return f[name], err
}

// read returns the file of a directory. It is nil if the file is missing, or does not contain a text.
func (c Checkout) read(dir, needed string) (File, error) {
	name := path.Join(dir, FileName)
	file, isCopy := filepath.Join(c.Dir, filepath.FromSlash(name)), dir == c.Top && c.TopFile != ""
	if isCopy {
		file = c.TopFile
	}
	text, err := textfile.Read(file)
	switch {
	case errors.Is(err, fs.ErrNotExist), isCopy && err == nil && len(text) == 0:
		return nil, nil
	case err != nil:
		return nil, err
	case !bytes.Contains(text, []byte(needed)):
		return nil, nil
	}
	return Parse(name, text, c.Tool)
}
