package modinstall

import (
	"maps"
	"os"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// The Stat and Data of a stamp differ between checkouts. In a file, they would fail the second job's apply for a root that hashes every
// file below it. So they are stored in the name of an empty directory, STAMP_STAT_DATA, which fileset() does not return.
const timesDir = ".tfmirror-times"

// timesID returns the first part of the name under which timesDir has the times of a call's stamp. It changes with the call's package.
func (s moduleStamp) timesID(key string) string {
	return digest.Of(key, s.Source, s.Version, s.Content)
}

// readTimes sets the Stat and Data of each stamp from the names in timesDir. It keeps the values of a stamp that has them already, because
// an earlier release has written them into the stamps' file.
func (d *directory) readTimes() {
	entries, _ := os.ReadDir(filepath.Join(d.path, timesDir))
	times := map[string]string{}
	for _, e := range entries {
		id, rest, _ := strings.Cut(e.Name(), "_")
		times[id] = rest
	}
	for key, s := range d.stamps {
		if s.Stat == "" {
			s.Stat, s.Data, _ = strings.Cut(times[s.timesID(key)], "_")
			d.stamps[key] = s
		}
	}
}

// writeTimes stores the Stat and Data of the stamps as names in timesDir, removes all other names there, and returns a copy of the stamps
// without those two values. It ignores errors, since a copy without them is only hashed again.
func (d *directory) writeTimes() map[string]moduleStamp {
	stamps, names := maps.Clone(d.stamps), map[string]bool{}
	for key, s := range stamps {
		if s.Stat != "" {
			names[s.timesID(key)+"_"+s.Stat+"_"+s.Data] = true
		}
		s.Stat, s.Data = "", ""
		stamps[key] = s
	}
	dir := filepath.Join(d.path, timesDir)
	for _, name := range fsutil.Names(dir) {
		if !names[name] {
			_ = os.Remove(filepath.Join(dir, name))
		}
		delete(names, name)
	}
	for name := range names {
		_ = os.MkdirAll(filepath.Join(dir, name), 0o755)
	}
	return stamps
}
