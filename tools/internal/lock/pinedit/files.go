package pinedit

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/hclfile"
	"rules_tf_mirror/tools/internal/support/debuglog"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// ErrSaved says that something else has written a file that has edits.
var ErrSaved = errors.New("has changed during this run, so it was left as it is. Run this command again")

// File is a file with edits.
type File struct {
	Path string   // absolute, without symbolic links
	Diff []string // in unified format. It has no context, which might show a secret

	name        string // relative to the workspace
	old, edited []byte
}

// replacement gives a span other bytes. It never changes the number of lines.
type replacement struct {
	span
	text string
}

// files returns the files that some edits change. The edits are sorted by file and position.
func (e *editor) files(edits []*edit) (all []File) {
	for len(edits) > 0 {
		count := slices.IndexFunc(edits, func(other *edit) bool { return other.file != edits[0].file })
		if count < 0 {
			count = len(edits)
		}
		f := File{Path: edits[0].file, name: edits[0].File, old: e.literals.parse(edits[0].file).Bytes}
		f.edited = slices.Clone(f.old)
		for _, edit := range slices.Backward(edits[:count]) {
			for _, r := range slices.Backward(edit.replacements) {
				f.edited = slices.Replace(f.edited, r.start, r.end, []byte(r.text)...)
			}
		}
		f.Diff = f.diff(edits[:count])
		all, edits = append(all, f), edits[count:]
	}
	return all
}

func stage(files []File) hclfile.Staged {
	staged := hclfile.Staged{}
	for _, f := range files {
		staged[f.Path] = f.edited
	}
	return staged
}

// diff compares the file's two texts. Of a line with another string, which may be a secret, it shows only the edited values.
func (f File) diff(edits []*edit) []string {
	split := func(text []byte) []string {
		return xslices.Map(strings.Split(string(text), "\n"), func(line string) string { return strings.TrimSuffix(line, "\r") })
	}
	lines := []string{"--- a/" + f.name, "+++ b/" + f.name}
	before, after := split(f.old), split(f.edited)
	for i := range after {
		from, to := before[i], after[i]
		if from == to {
			continue
		}
		if strings.Count(from, `"`) > 2 {
			from, to = "...", "..."
			for _, edit := range xslices.Filter(edits, func(edit *edit) bool { return edit.Line == i+1 }) {
				from, to = from+" "+edit.Old+" ...", to+" "+edit.New+" ..."
			}
		}
		lines = append(lines, fmt.Sprintf("@@ -%d +%[1]d @@", i+1), "-"+from, "+"+to)
	}
	return lines
}

func checkWritable(files []File) error {
	for _, f := range files {
		if err := fsutil.CheckWritable(f.Path); err != nil {
			return err
		}
	}
	return nil
}

// Write replaces each edited file whole, and returns those that it has written. If any file no longer has the bytes that were read, it
// writes none. afterWrite may be nil.
func (r *Result) Write(afterWrite func()) (written []File, err error) {
	for _, f := range r.Files {
		if err := f.checkUnchanged(); err != nil {
			return nil, err
		}
	}
	for i, f := range r.Files {
		if err := f.write(); err != nil {
			return r.Files[:i], err
		}
		if afterWrite != nil {
			afterWrite()
		}
	}
	return r.Files, nil
}

func (f File) checkUnchanged() error {
	now, err := os.ReadFile(f.Path)
	if err == nil && !bytes.Equal(now, f.old) {
		return fmt.Errorf("%s %w", f.name, ErrSaved)
	}
	return err
}

func (f File) write() error {
	if err := f.checkUnchanged(); err != nil { // writing the earlier files has taken time
		return err
	}
	debuglog.Print("writing edits", "file", f.name)
	fsutil.RemoveLeftovers(filepath.Split(f.Path))
	_, err := fsutil.Update(f.Path, f.edited)
	return err
}
