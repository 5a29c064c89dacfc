// Package syncer has the steps that sync and the lock target share:
//
//	gather (plan.go, lockfiles.go) → choose versions → verify and lock them (verify.go) → write mirror_json and BUILD files
//
// Versions reach mirror_json and BUILD files last, so a failed or interrupted upgrade leaves every pin as it was.
package syncer

import (
	"context"
	"maps"
	"path"
	"path/filepath"
	"sync"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/mirror/lock"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/workspace/buildgen"
	"rules_tf_mirror/tools/internal/workspace/history"
)

// Options are what sync and the lock target have in common.
type Options struct {
	Lock       lock.Options // its Lockfile is at the top of the workspace
	Executable string       // as started, to find the Bazel server
	Unabridged bool         // warnings have whole lists
}

// run is a workspace while it is brought up to date.
type run struct {
	Options
	dir       string // absolute, without symbolic links
	writes    bool
	generates bool   // BUILD files, as sync does
	release   func() // ends the exclusive use of mirror_json

	facts     fact.Facts // as recorded before the run
	hasFacts  bool       // Bazel records them
	mirror    mirrorFile
	workspace *buildgen.Workspace // nil if no BUILD file lists versions, or is going to
	input     pin.Input
	catalog   *pin.Catalog
	lockPaths map[*pin.Target]string // of the lock files that the lock target names
	lockUsers map[string][]string    // directories, by the real path of their lock file

	unread   bool     // a BUILD file, or a mirror_json file that is not ours, cannot be read
	resolved []string // BUILD files that had conflicts
	unmarked []string // generated lock files that had lost their mark
	warnings []string
}

// start reads the facts and mirror_json. Its path is empty if the entries are hand-written.
func start(ctx context.Context, o Options, mirrorJSON string, writes bool) (*run, error) {
	r := &run{Options: o, dir: realPath(filepath.Dir(o.Lock.Lockfile)), writes: writes, release: func() {}}
	if mirrorJSON != "" && writes {
		release, err := fsutil.Lock(ctx, mirrorJSON, func() { o.Lock.Waiting(mirrorJSON) })
		if err != nil {
			return nil, err
		}
		r.release = release
	}
	r.facts, r.hasFacts = recordedFacts(o.Lock)
	if err := r.readMirror(ctx, mirrorJSON); err != nil {
		r.release()
		return nil, err
	}
	return r, nil
}

// recordedFacts returns what the lockfile says. Locking reports an error in it. A Bazel without facts has its selections
// in the manifest.
func recordedFacts(o lock.Options) (facts fact.Facts, hasFacts bool) {
	facts = fact.Facts{}
	for _, e := range pin.EntriesOf(o.Request, nil) {
		if e.Version != e.Selected(nil) {
			facts.Set(e.Key(), fact.Selection{Version: e.Version})
		}
	}
	file, err := lockfile.ReadBazel(o.Lockfile)
	if err != nil {
		return facts, o.Request.HasFacts
	}
	recorded, _ := file.Facts(o.Extension)
	maps.Copy(facts, recorded)
	return facts, o.Request.HasFacts || file.HasFacts()
}

// loadWorkspace reads the BUILD files, after resolving the conflicts in their generated lists.
func (r *run) loadWorkspace(ctx context.Context, prune bool) (*buildgen.Workspace, error) {
	o := buildgen.Options{Dir: r.dir, Tool: r.Lock.Request.Tool, MirrorJSON: r.mirror.name, Prune: prune, Unabridged: r.Unabridged}
	o.ToolVersion = sync.OnceValue(func() string { return toolVersion(ctx, r.Lock.Request) })
	for {
		w, err := buildgen.Load(ctx, o)
		if err != nil || !r.writes || len(w.Resolved) == 0 {
			return w, err
		}
		if err := w.Write(w.Resolved); err != nil {
			return nil, err
		}
		for _, change := range w.Resolved {
			r.resolved = append(r.resolved, change.Path)
		}
	}
}

// files returns what records versions, apart from BUILD files and lock files.
func (r *run) files() pin.Files {
	return pin.Files{Tool: r.Lock.Request.Tool, Facts: r.facts, MirrorJSON: r.mirror.file, MirrorDir: path.Dir(r.mirror.name)}
}

func (r *run) history(targets []*pin.Target) history.Workspace {
	return history.Workspace{
		Lockfile: r.Lock.Lockfile, Extension: r.Lock.Extension, Tool: r.Lock.Request.Tool, MirrorJSON: r.mirror.name, Targets: targets,
	}
}

// relative returns a path relative to the workspace, with slashes. Links inside the workspace stay as they are.
func (r *run) relative(name string) string {
	top, _ := filepath.Abs(filepath.Dir(r.Lock.Lockfile))
	name, _ = filepath.Abs(name)
	if rel, err := filepath.Rel(r.dir, name); err == nil && filepath.IsLocal(rel) {
		return filepath.ToSlash(rel)
	}
	rel, _ := filepath.Rel(top, name)
	return filepath.ToSlash(rel)
}

func (r *run) abs(name string) string { return filepath.Join(r.dir, filepath.FromSlash(name)) }

func realPath(name string) string {
	name, _ = filepath.Abs(name)
	if target, err := filepath.EvalSymlinks(name); err == nil {
		return target
	}
	return name
}
