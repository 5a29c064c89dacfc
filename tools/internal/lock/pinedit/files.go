package pinedit

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// ErrSaved says that something else has written a file that has edits.
var ErrSaved = errors.New("has changed during this run, so it was left as it is")

// byFile returns the edits of each file.
func (e *Editor) byFile() (groups [][]*Edit) {
	for i, edit := range e.edits {
		if i == 0 || edit.file != e.edits[i-1].file {
			groups = append(groups, nil)
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], edit)
	}
	return groups
}

// texts returns what a file had when it was read, and what it has with those of its edits that are active.
func (e *Editor) texts(edits []*Edit) (old, edited []byte) {
	old = e.literals.parse(edits[0].file).Bytes
	edited = slices.Clone(old)
	for _, edit := range slices.Backward(edits) {
		if edit.state == active {
			edited = slices.Replace(edited, edit.start, edit.end, []byte(edit.written)...)
		}
	}
	return old, edited
}

// Write gives the files the active edits, and undoes the others. afterWrite may be nil.
func (e *Editor) Write(afterWrite func()) error {
	for _, edits := range e.byFile() {
		hasWritten, err := e.writeFile(edits)
		if err != nil {
			return err
		}
		if hasWritten && afterWrite != nil {
			afterWrite()
		}
	}
	return nil
}

// Undo restores every file that it can. The error names the edits that remain.
func (e *Editor) Undo() error {
	var all []error
	for _, edits := range e.byFile() {
		for _, edit := range edits {
			edit.state = refused
		}
		if _, err := e.writeFile(edits); err != nil {
			lines := e.diff(xslices.Filter(edits, func(edit *Edit) bool { return edit.isWritten }), e.onDisk[edits[0].file])
			all = append(all, fmt.Errorf("%w. Run this command again. If that fails, revert:\n%s", err, strings.Join(lines, "\n")))
		}
	}
	return errors.Join(all...)
}

func (e *Editor) writeFile(edits []*Edit) (hasWritten bool, err error) {
	file := edits[0].file
	expected, edited := e.texts(edits)
	if written, ok := e.onDisk[file]; ok {
		expected = written
	}
	if bytes.Equal(expected, edited) {
		return false, nil
	}
	if now, err := os.ReadFile(file); err != nil {
		return false, err
	} else if !bytes.Equal(now, expected) {
		return false, fmt.Errorf("%s %w", edits[0].File, ErrSaved)
	}
	fsutil.RemoveLeftovers(filepath.Split(file))
	if _, err := fsutil.Update(file, edited); err != nil {
		return false, err
	}
	e.onDisk[file] = edited
	for _, edit := range edits {
		edit.isWritten = edit.state == active
	}
	return true, nil
}

// Diff returns the lines of the active edits in unified format. It has no context, which might show a secret.
func (e *Editor) Diff() (lines []string) {
	for _, edits := range e.byFile() {
		_, edited := e.texts(edits)
		lines = append(lines, e.diff(xslices.Filter(edits, func(edit *Edit) bool { return edit.state == active }), edited)...)
	}
	return lines
}

// diff compares a file with the text that some edits give it. Of a line with another string, which may be a secret, it shows only the
// edited values.
func (e *Editor) diff(edits []*Edit, edited []byte) []string {
	if len(edits) == 0 {
		return nil
	}
	split := func(text []byte) []string {
		return xslices.Map(strings.Split(string(text), "\n"), func(line string) string { return strings.TrimSuffix(line, "\r") })
	}
	lines := []string{"--- a/" + edits[0].File, "+++ b/" + edits[0].File}
	before, after := split(e.literals.parse(edits[0].file).Bytes), split(edited)
	for i := range after {
		from, to := before[i], after[i]
		if from == to {
			continue
		}
		if strings.Count(from, `"`) > 2 {
			from, to = "...", "..."
			for _, edit := range xslices.Filter(edits, func(edit *Edit) bool { return edit.Line == i+1 }) {
				from, to = from+" "+edit.Old+" ...", to+" "+edit.New+" ..."
			}
		}
		lines = append(lines, fmt.Sprintf("@@ -%d +%[1]d @@", i+1), "-"+from, "+"+to)
	}
	return lines
}
