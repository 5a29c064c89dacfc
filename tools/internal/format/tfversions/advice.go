package tfversions

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/shell"
)

// Place says where the record of a directory is, or would be.
type Place struct {
	Dir, Home string // relative to the workspace. Home is the directory of the file
	Role      Role
	ID        string // empty if there is no record yet
}

// HowToKeep says how to keep providers for the state of a directory. The sentence begins in lower case.
func (p Place) HowToKeep(providers Blocks, tool provider.Tool) string {
	var kept Blocks
	for _, b := range providers {
		b.State = Kept
		kept = append(kept, b)
	}
	w, where := writer{Buffer: &bytes.Buffer{}, tool: tool, indent: "    "}, path.Join(p.Home, FileName)
	section := sectionHeading(p.Role, fsutil.Relative(p.Home, p.Dir))
	whole := &Record{ID: NewID(p.Dir, func(string) bool { return false }), Blocks: kept}
	switch {
	case p.ID == "" && p.Role == InOwnFile:
		w.record(whole)
	case p.ID == "":
		w.nest(section, func(w writer) { w.record(whole) })
	case p.Role == InOwnFile:
		w.blocks(kept, p.ID)
	default:
		w.blocks(kept, p.ID)
		where = "the section " + section + " of " + where
	}
	lines := bytes.ReplaceAll(bytes.Trim(w.Bytes(), "\n"), []byte("\n\n"), []byte("\n"))
	return fmt.Sprintf("add this to %s:\n%s\nThen run: %s\nOnce you have applied, --prune removes that block.",
		where, lines, hub.LockCommand())
}

// HowToSurviveGenerator names the section that can replace a directory's own file.
func HowToSurviveGenerator(dir, top string) string {
	return fmt.Sprintf("If a generator recreates the directory, restore the file once, and move its content into this section of %s:\n"+
		"    %s {\n    }", path.Join(top, FileName), sectionHeading(Directory, fsutil.Relative(top, dir)))
}

// ErrListDiffers says that the rule of an optional target does not repeat the version of its record.
var ErrListDiffers = errors.New("a BUILD file differs from " + FileName)

// ListDiffers returns the error for rules that list another version of a source. A restored record and an edited list look alike, so it
// offers a command for each.
func ListDiffers(labels []string, source, listed, recorded string) error {
	flags := strings.Fields("--upgrade=" + source + ":" + listed + " --root=" + strings.Join(labels, " --root="))
	return fmt.Errorf("%w: %s is locked at %s, but listed as %s in %s.\n"+
		"`%s` keeps %s in a rule that is newly renamed, moved or copied, or has `# keep`.\n"+
		"In any other, it keeps %s, and resets the list. To use %s there, run:\n    %s",
		ErrListDiffers, source, recorded, listed, printable.Few(labels), hub.LockCommand(), listed, recorded, listed,
		hub.LockCommand(shell.Words(flags...)))
}
