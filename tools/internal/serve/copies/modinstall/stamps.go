package modinstall

import (
	"encoding/json"
	"maps"
	"path/filepath"
	"reflect"
	"slices"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// storedStamp is a stamp as stampsFile has it.
type storedStamp struct {
	moduleStamp

	// Like is the key of an earlier stamp whose Files and Executable this one shares. A hundred calls may lead into one large package.
	Like string `json:"like,omitempty"`
}

// parsedStamps spares parsing and encoding an unchanged stampsFile, which lists thousands of files, at each step of a command.
type parsedStamps struct {
	text   string
	stored map[string]storedStamp // nil for a damaged file
}

// load returns the stamps that file has now, or nil if it is missing or damaged. It always reads the file, but parses it only if the text
// has changed.
func (p *parsedStamps) load(file string) map[string]storedStamp {
	if text := fsutil.Load(file); text != p.text {
		*p = parsedStamps{text: text}
		if json.Unmarshal([]byte(text), &p.stored) != nil {
			p.stored = nil
		}
	}
	return p.stored
}

// readStamps sets d.stamps from the stamps' file and timesDir. A damaged file has no stamps. The stamps share their maps and slices, so
// clone those before a change.
func (d *directory) readStamps() {
	d.stamps = map[string]moduleStamp{}
	stored := d.locked.stamps.load(filepath.Join(d.path, stampsFile))
	for key, s := range stored {
		if s.Like != "" {
			s.Files, s.Executable = stored[s.Like].Files, stored[s.Like].Executable
		}
		d.stamps[key] = s.moduleStamp
	}
	d.readTimes()
}

// writeStamps saves d.stamps, unless the file already has them. A stamp with the same files as an earlier one refers to it, instead of
// repeating them. The times go to timesDir, even if the file stays as it is, and a failure there is ignored.
func (d *directory) writeStamps() error {
	stamps, stored := d.writeTimes(), map[string]storedStamp{}
	firstWith := map[string]string{} // keys, by content
	for _, key := range slices.Sorted(maps.Keys(stamps)) {
		s := storedStamp{moduleStamp: stamps[key]}
		if first, isKnown := firstWith[s.Content]; !isKnown {
			firstWith[s.Content] = key
		} else if s.Content != "" && s.hasFilesOf(stamps[first]) {
			s.Like, s.Files, s.Executable = first, nil, nil
		}
		stored[key] = s
	}
	file := filepath.Join(d.path, stampsFile)
	if reflect.DeepEqual(stored, d.locked.stamps.load(file)) {
		return nil
	}
	return fsutil.SavePublicJSON(file, stored)
}

// hasFilesOf reports whether two stamps list the same files and the same executables. DeepEqual returns at once for a shared map, and tells
// a nil Executable from an empty one.
func (s moduleStamp) hasFilesOf(other moduleStamp) bool {
	return reflect.DeepEqual(s.Executable, other.Executable) && reflect.DeepEqual(s.Files, other.Files)
}
