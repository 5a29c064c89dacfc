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
			all = append(all, fmt.Errorf("%w. Run this command again. If that fails, revert:\n%s", err,
				strings.Join(e.diff(edits[0], e.onDisk[edits[0].file]), "\n")))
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
	return true, nil
}

// Diff returns the lines of the active edits in unified format. It has no context, which might show a secret.
func (e *Editor) Diff() (lines []string) {
	for _, edits := range e.byFile() {
		_, edited := e.texts(edits)
		lines = append(lines, e.diff(edits[0], edited)...)
	}
	return lines
}

// diff compares the file of an edit with a text that has the same number of lines.
func (e *Editor) diff(edit *Edit, edited []byte) (lines []string) {
	split := func(text []byte) []string {
		return xslices.Map(strings.Split(string(text), "\n"), func(line string) string { return strings.TrimSuffix(line, "\r") })
	}
	before, after := split(e.literals.parse(edit.file).Bytes), split(edited)
	for i := range after {
		if before[i] != after[i] {
			lines = append(lines, fmt.Sprintf("@@ -%d +%[1]d @@", i+1), "-"+before[i], "+"+after[i])
		}
	}
	if len(lines) == 0 {
		return nil
	}
	return append([]string{"--- a/" + edit.File, "+++ b/" + edit.File}, lines...)
}
