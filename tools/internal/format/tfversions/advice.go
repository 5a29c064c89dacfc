package tfversions

import (
	"bytes"
	"fmt"
	"path"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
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
