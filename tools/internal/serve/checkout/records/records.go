// Package records gives a run the versions that directories have locked, and finds their packages in the mirror.
//
// A directory's record is in its locked.tfversions, or in a section of another such file. Without one, a providers.json of an earlier
// release may give it one. If a record lacks a block and the mirror has several versions, the next lock decides (next_lock.go).
package records

import (
	"path"
	"path/filepath"
	"slices"
	"sync"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/former"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/bazel"
	"rules_tf_mirror/tools/internal/support/once"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Reader serves one command, and reads each file once. Directories are relative to the workspace, and may lie outside it. The empty
// name stands for an unknown directory.
type Reader struct {
	// NextLock returns what the lock target would do next for a directory. It reads the whole checkout, and is nil if there is none.
	NextLock func(dir string) (Forecast, error)
	// OnlyLocked refuses a version that the lock target has yet to record.
	OnlyLocked bool

	mirror    stage.Mirror
	tool      provider.Tool
	checkout  tfversions.Checkout // zero unless In has made the Reader
	read      func(dir string) (*tfversions.Record, error)
	former    func() (*former.Index, error)
	forecasts func(dir string) (Forecast, error)
}

// New returns a Reader that gets the stored record of a directory from read, which it calls once for each directory. If read is nil, no
// directory has a stored record. The unknown directory "" never has one.
func New(mirror stage.Mirror, tool provider.Tool, read func(dir string) (*tfversions.Record, error)) *Reader {
	r := &Reader{mirror: mirror, tool: tool}
	r.read = once.Each(func(dir string) (*tfversions.Record, error) {
		if read == nil || dir == "" {
			return nil, nil
		}
		return read(dir)
	})
	r.former = sync.OnceValues(r.indexFormer)
	r.forecasts = once.Each(func(dir string) (Forecast, error) { return r.NextLock(dir) })
	return r
}

// In returns a Reader for the locked.tfversions files of a checkout. If checkout is empty, no directory has a stored record. In a link tree
// of Bazel, the top file is the mirror's copy of it.
func In(checkout string, mirror stage.Mirror, tool provider.Tool) *Reader {
	if checkout == "" {
		return New(mirror, tool, nil)
	}
	files := tfversions.Checkout{Dir: checkout, Top: path.Dir(mirror.MirrorJSON), Tool: tool}
	if bazel.IsLinkTree(checkout) {
		files.TopFile = mirror.TopVersions
	}
	r := New(mirror, tool, files.Record)
	r.checkout = files
	return r
}

// Check returns why the locked.tfversions of a directory cannot be used, such as a merge conflict. A missing file is no error.
func (r *Reader) Check(dir string) error {
	_, err := r.read(dir)
	return err
}

// Of returns the record of a directory from its locked.tfversions. If there is none, or isIgnored rejects it, Of derives a record for needs
// from a providers.json of the former format, but only for a directory inside the workspace. Otherwise it returns nil. It fails if the file
// that it needs is invalid. If the mirror lacks a version of the record, Of makes the slow forecast.
func (r *Reader) Of(dir string, needs ...former.Need) (*tfversions.Record, error) {
	record, err := r.read(dir)
	if record != nil && !r.isIgnored(dir, record) || err != nil {
		return record, err
	}
	if !r.IsFormer() || !filepath.IsLocal(dir) {
		return nil, nil
	}
	index, err := r.former()
	if err != nil {
		return nil, err
	}
	return index.Record(dir, needs...), nil
}

// isIgnored reports whether a record should be disregarded: the lock target does not read its directory, as after an exclusion, and the
// mirror lacks one of its current versions. The forecast is slow, so such a record is used for as long as the mirror has all of its
// packages.
func (r *Reader) isIgnored(dir string, record *tfversions.Record) bool {
	isLacking := func(b tfversions.Block) bool { return b.IsCurrent() && !r.hasEntry(b) }
	return r.canAsk(dir) && slices.ContainsFunc(record.Parts(), isLacking) && !r.IsCovered(dir)
}

// hasEntry reports whether the mirror has the version of a block, even if its package is refused or unavailable.
func (r *Reader) hasEntry(b tfversions.Block) bool {
	if b.Kind == fact.OfProvider {
		return slices.ContainsFunc(r.mirror.Selected, func(s stage.Selection) bool { return s.Source == b.Source && s.Version == b.Version })
	}
	isRefused := func(m stage.RefusedModule) bool {
		return m.Source == b.Source && (m.Version == b.Version || m.Version == "") || m.Source == module.AtCommit(b.Source, b.Version)
	}
	return r.packageOf(b.Source, b.Version) != nil || slices.ContainsFunc(r.mirror.RefusedModules, isRefused)
}

// packageOf returns the mirror's module with this source and version, or nil. For a Git ref, version is a commit, and the package may have
// the ref's plain name or a name with a locked_commit. An empty version finds only the package that is named exactly source.
func (r *Reader) packageOf(source, version string) *stage.RemoteModule {
	for i, pkg := range r.mirror.Modules {
		isCommit := pkg.Version == "" && version != "" && pkg.Package.Commit == version
		if pkg.Source == source && pkg.Version == version || isCommit && module.WithoutCommit(pkg.Source) == source {
			return &r.mirror.Modules[i]
		}
	}
	return nil
}

// IsFormer reports whether providers.json has the former format, in which an earlier release has stored the versions of directories.
func (r *Reader) IsFormer() bool { return len(r.mirror.Former) > 0 }

// indexFormer parses the providers.json of the former format, and returns an index from which the record of any directory can be derived.
func (r *Reader) indexFormer() (*former.Index, error) {
	file, err := mirrorjson.Parse(r.mirror.Former)
	if err != nil {
		return nil, err
	}
	lock := former.Lock{Items: file.Items, Dir: path.Dir(r.mirror.MirrorJSON), Tool: r.tool}
	lock.Entries = xslices.Map(r.mirror.Selected, stage.Selection.Entry)
	for _, pkg := range r.mirror.Modules {
		for _, constraint := range pkg.Constraints {
			required := pin.Requirement{Kind: pin.Module, Source: pkg.Source, Constraint: constraint}
			lock.Entries = append(lock.Entries, pin.Entry{Requirement: required, Version: pkg.Version})
		}
	}
	lock.Commit = func(branch string) string {
		if pkg := r.packageOf(branch, ""); pkg != nil {
			return pkg.Package.Commit
		}
		return ""
	}
	return former.NewIndex(lock), nil
}
