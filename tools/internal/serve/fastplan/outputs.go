package fastplan

import (
	"os"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// outputs has the files that a command may write, each with its digest.Stat from before.
type outputs map[string]string

// outputs returns the files that the named flags of a command specify, with their present state. Call it before the command runs.
func (p *Planner) outputs(line tfcli.CommandLine, flags ...string) outputs {
	files := outputs{}
	for _, f := range line.Only(flags...) {
		file := fsutil.Absolute(p.facts.Dir, f.Value)
		files[file] = digest.Stat(file)
	}
	return files
}

// written returns those of the files that are regular, and were created or changed since Planner.outputs.
func (o outputs) written() (files []string) {
	for file, before := range o {
		if info, err := os.Lstat(file); err == nil && info.Mode().IsRegular() && digest.Stat(file) != before {
			files = append(files, file)
		}
	}
	return files
}

// discard removes the files that the command has written. It leaves unchanged files and symbolic links alone, and stops at the first error.
func (o outputs) discard() error {
	for _, file := range o.written() {
		if err := os.Remove(file); err != nil {
			return err
		}
	}
	return nil
}
