package locktarget

import (
	"cmp"
	"context"
	"maps"
	"path"
	"path/filepath"
	"sync"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/hclfile"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/moved"
	"rules_tf_mirror/tools/internal/lock/buildfiles"
	"rules_tf_mirror/tools/internal/lock/history"
	"rules_tf_mirror/tools/internal/lock/tgunits"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/verifier"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// Options are what sync and the lock target have in common.
type Options struct {
	Verify     verifier.Options // its Lockfile is at the top of the workspace
	Executable string           // the helper's path as it was started, which leads to the Bazel server
	Unabridged bool             // warnings print their lists in full
	Prune      bool             // drop the providers that are kept only for a state
	Deleted    []string         // the values of --deleted; see pin.Input
	Installed  Installed
	Moves      []moved.Move
	DryRun     bool   // do everything except write
	AfterWrite func() // is called after each edit, for tests of a killed run; may be nil

	DownloadDir string // TG_DOWNLOAD_DIR; if empty, each unit has its own

	optional  buildfiles.Targets // reads and writes the optional targets' rules; set by Lock, Sync and the other entry points
	templates tgunits.Templates  // the remote stack templates that a plan has chosen; nil in the first reading. See settlePlan
	texts     *module.Texts      // caches the text of those templates; set by open
	staged    hclfile.Staged     // the files that --edit has changed in memory

	isForecast     bool // the run only predicts what a writing run would select; see WouldRecord
	isMirrorUnread bool // the manifest has none of the entries of mirror_json; see ForWorkspace
}

// checkout is a workspace, with the contents of MODULE.bazel.lock, mirror_json and the locked.tfversions files before the run.
type checkout struct {
	Options
	dir      string     // absolute, without symbolic links
	facts    fact.Facts // those of MODULE.bazel.lock, overridden by the decisions in mirror_json
	hasFacts bool       // this Bazel stores facts in MODULE.bazel.lock
	mirror   mirrorFile
	record   recordFile
	versions *versionsFiles // filled as the directories become known
	writes   bool           // false in a check or a view; true in a dry run
	trees    *git.Trees

	headFacts  func() (fact.Facts, error)       // like Verify.Committed, but of HEAD even if there is a base
	movesSince func(inventory []byte) pin.Moves // set by gather
}

// isHandWritten reports whether the run maintains no mirror_json, because the user lists all providers and modules by hand.
func (co checkout) isHandWritten() bool { return co.mirror.path == "" }

// reserve stops Bazel's server and takes file locks on the workspace and on mirrorJSON, so that nothing else writes them until release is
// called. It sets Verify.IsJustRecorded if the server may have just written MODULE.bazel.lock. It does nothing unless writes is set.
func (o *Options) reserve(ctx context.Context, mirrorJSON string, writes bool) (release func(), err error) {
	if !writes {
		return func() {}, nil
	}
	// Stop the server before waiting. It writes MODULE.bazel.lock once more, which would undo the work of the run that held the locks.
	if server := lockfile.FindServer(o.Executable, o.Verify.Lockfile); server != nil {
		o.Verify.IsJustRecorded = server.MayHaveWritten()
		_ = server.Stop(ctx, o.Verify.Notice) // write warns if it is still running
	}
	top := filepath.Dir(o.Verify.Lockfile)
	releaseCheckout, err := fsutil.LockDir(ctx, top, func() { o.Verify.Waiting(top) })
	if err != nil || mirrorJSON == "" {
		return releaseCheckout, err
	}
	releaseFile, err := fsutil.Lock(ctx, mirrorJSON, func() { o.Verify.Waiting(mirrorJSON) }) // `tfmirror gather` takes only this lock
	if err != nil {
		releaseCheckout()
		return nil, err
	}
	return func() {
		releaseFile()
		releaseCheckout()
	}, nil
}

// open reads the facts of MODULE.bazel.lock and the mirror_json at the path mirrorJSON into a checkout. The decisions in mirror_json
// override the facts. mirrorJSON is empty if all requirements are hand-written.
func open(ctx context.Context, o Options, mirrorJSON string, writes bool) (checkout, error) {
	o.texts = cmp.Or(o.texts, &module.Texts{})
	co := checkout{Options: o, dir: fsutil.Canonical(filepath.Dir(o.Verify.Lockfile)), writes: writes, trees: &git.Trees{}}
	co.facts, co.hasFacts = recordedFacts(o.Verify)
	co.headFacts = committedFacts(ctx, o.Verify, "HEAD")
	co.Verify.Committed = co.headFacts
	if o.Verify.Base != "" {
		co.Verify.Committed = committedFacts(ctx, o.Verify, o.Verify.Base)
	}
	var err error
	if mirrorJSON != "" {
		if co.mirror, err = readMirror(ctx, mirrorJSON, co.relative(mirrorJSON), co.history(nil)); err != nil {
			return checkout{}, err
		}
	}
	if co.mirror.isConflicted || o.isMirrorUnread {
		co.Verify.Request = withAllEntries(o.Verify.Request, co.mirror.file)
	}
	if co.record, err = readRecord(co); err != nil {
		return checkout{}, err
	}
	co.facts = co.record.inUse.Over(co.facts)
	co.versions = newVersionsFiles(ctx, co)
	return co, nil
}

// recordedFacts returns this extension's facts in MODULE.bazel.lock, and whether Bazel stores facts at all. The versions that the manifest
// has selected are included, because a Bazel without facts has them only there. An unreadable file is ignored, since verifying reports it.
func recordedFacts(o verifier.Options) (facts fact.Facts, hasFacts bool) {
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

// committedFacts returns a function that reads the facts of MODULE.bazel.lock in a Git revision at its first call, and caches them.
func committedFacts(ctx context.Context, o verifier.Options, revision string) func() (fact.Facts, error) {
	return sync.OnceValues(func() (fact.Facts, error) { return lockfile.FactsAt(ctx, o.Lockfile, revision, o.Extension) })
}

// files returns the facts and mirror_json of the checkout as pin.Files. The caller adds the records, lists and .terraform.lock.hcl files.
func (co checkout) files() pin.Files {
	return pin.Files{
		Tool: co.Verify.Request.Tool, Facts: co.facts, MirrorJSON: co.mirror.file, MirrorDir: path.Dir(co.mirror.name),
		IsHandWritten: co.isHandWritten(),
	}
}

// history returns a reader of the workspace's locked versions in Git commits. Of BUILD files and .terraform.lock.hcl files, it reads only
// those of the given consumers.
func (co checkout) history(consumers []*pin.Consumer) history.Reader {
	return history.NewReader(history.Workspace{
		Lockfile: co.Verify.Lockfile, Extension: co.Verify.Extension, Tool: co.Verify.Request.Tool, MirrorJSON: co.mirror.name,
		Consumers: consumers, MovesSince: co.movesSince, Trees: co.trees,
	}, co.optional)
}

// relative returns a path relative to the workspace, with slashes. Links inside the workspace stay as they are.
func (co checkout) relative(name string) string {
	top, _ := filepath.Abs(filepath.Dir(co.Verify.Lockfile))
	name, _ = filepath.Abs(name)
	if rel, err := filepath.Rel(co.dir, name); err == nil && filepath.IsLocal(rel) {
		return filepath.ToSlash(rel)
	}
	rel, _ := filepath.Rel(top, name)
	return filepath.ToSlash(rel)
}

func (co checkout) abs(name string) string { return filepath.Join(co.dir, filepath.FromSlash(name)) }

func (co checkout) lockFileOf(c *pin.Consumer) string { return co.abs(lockFileName(c)) }
