package modinstall

import (
	"slices"
	"time"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/serve/copies/inplace"
)

// asideFile is a data file that a replacement has moved out of a copy. A plan may have packed it, and an unmarked plan does not say so.
type asideFile struct {
	Package string    `json:"package"` // that the copy had; see packageIn
	Name    string    `json:"name"`
	Content string    `json:"content"`
	At      time.Time `json:"at"`
}

// withSetAside returns the list of data files that were set aside, for a copy's new stamp: those of the previous stamp, and those that this
// replacement has moved, with the present time. A new entry replaces an older one of the same package and name. Configuration files are not
// listed. A new entry belongs to the previous package, or to the current one if the previous source is unknown.
func (d *directory) withSetAside(previous, current moduleStamp, result inplace.Result) []asideFile {
	if len(result.SetAside) == 0 {
		return previous.SetAside
	}
	pkg, contents := d.packageIn(previous), inplace.Fingerprint(result.AsideDir)
	if previous.Source == "" { // the record is lost, as after a kill
		pkg = d.packageIn(current)
	}
	files := slices.DeleteFunc(slices.Clone(previous.SetAside), func(f asideFile) bool { return f.Package == pkg && contents[f.Name] != "" })
	for _, name := range result.SetAside {
		if !d.isConfiguration(name) {
			files = append(files, asideFile{Package: pkg, Name: name, Content: contents[name], At: time.Now()})
		}
	}
	return files
}

// restoredSince returns the data files that were set aside after since, and in whose place the copy now has its package's different
// content, each with that content's hash. It counts only the files that were set aside while the copy had its present source and version. A
// plan that was saved before since may have needed those files.
func (d *directory) restoredSince(since time.Time, key string) inplace.Files {
	s, restored := d.stamps[key], inplace.Files{}
	pkg := d.packageIn(s)
	for _, f := range s.SetAside {
		if f.Package != pkg || !f.At.After(since) {
			continue
		}
		if content, isInPackage := s.Files[f.Name]; isInPackage && content != f.Content {
			restored[f.Name] = content
		}
	}
	return d.copyOf(key).Matching(restored)
}

// packageIn returns a digest of the source, without its subdirectory, and the version of a stamp. It is a digest because a former source
// may have had a token.
func (d *directory) packageIn(s moduleStamp) string {
	return digest.Of(d.packageOf(config.ModuleEntry{Source: s.Source, Version: s.Version}))
}
