package config

import (
	"maps"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/config/fileref"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// WouldRead returns a function that reports whether a new file at an absolute path would plainly change the directory's plan, because
// the source_dir of an archive_file or a fileset includes it. Remote modules, and values that only a run knows, are not seen.
func (d *Directory) WouldRead() func(file string) bool {
	isSwept := func(file string) bool {
		return slices.ContainsFunc(d.sweeps, func(s fileref.Sweep) bool { return s.Reads(file) })
	}
	return func(file string) bool {
		u := d.job.Unit
		isCopied := u != nil && u.Dir != "" && fsutil.IsWithin(u.ownDir(), file) // beside the files of the source
		return isSwept(file) || isCopied && isSwept(filepath.Join(u.Dir, fsutil.Relative(u.ownDir(), file)))
	}
}

// sweeps evaluates those of each instance of the local modules.
func (r *root) sweeps() (all []fileref.Sweep) {
	hasSweeps := func(m *module) bool { return len(m.sweeps) > 0 }
	if r.scope == nil || !hasSweeps(r.scope.module) && !slices.ContainsFunc(slices.Collect(maps.Values(r.tree.modules)), hasSweeps) {
		return nil
	}
	r.tree.walk(r.scope, new(0), oneInstance, func(s *scope) {
		for _, e := range s.module.sweeps {
			all = append(all, e.Evaluate(pathScope{s}, r.dir, r.Tool)...)
		}
	})
	return all
}
