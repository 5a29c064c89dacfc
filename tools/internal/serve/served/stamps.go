package served

import (
	"maps"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// storedStamp is a stamp as stampsFile has it.
type storedStamp struct {
	stamp

	// Like is the key of an earlier stamp whose Files and Executable this one shares. A hundred calls may lead into one large package.
	Like string `json:"like,omitempty"`
}

// readStamps finds none in a damaged file. Stamps may share their Files, so clone those before a change.
func (d *directory) readStamps() {
	d.stamps = map[string]stamp{}
	var stored map[string]storedStamp
	if !fsutil.LoadJSON(filepath.Join(d.path, stampsFile), &stored) {
		return
	}
	for key, s := range stored {
		if s.Like != "" {
			s.Files, s.Executable = stored[s.Like].Files, stored[s.Like].Executable
		}
		d.stamps[key] = s.stamp
	}
	d.readTimes()
}

func (d *directory) writeStamps() error {
	stamps, stored := d.writeTimes(), map[string]storedStamp{}
	firstWith := map[string]string{} // keys, by content
	for _, key := range slices.Sorted(maps.Keys(stamps)) {
		s := storedStamp{stamp: stamps[key]}
		if first, isKnown := firstWith[s.Content]; !isKnown {
			firstWith[s.Content] = key
		} else if s.Content != "" && s.hasFilesOf(stamps[first]) {
			s.Like, s.Files, s.Executable = first, nil, nil
		}
		stored[key] = s
	}
	return fsutil.SavePublicJSON(filepath.Join(d.path, stampsFile), stored)
}

func (s stamp) hasFilesOf(other stamp) bool {
	areListedAlike := (s.Executable == nil) == (other.Executable == nil)
	return areListedAlike && slices.Equal(s.Executable, other.Executable) && maps.Equal(s.Files, other.Files)
}
