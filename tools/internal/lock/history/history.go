// Package history reads the versions that a workspace has in other commits, such as the sides of a merge or the base of a check. It reads
// the lists of rules through buildfiles.Targets.
package history

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/lock/buildfiles"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// Workspace says which files to read.
type Workspace struct {
	Lockfile   string // path of MODULE.bazel.lock
	Extension  lockfile.ID
	Tool       provider.Tool
	MirrorJSON string          // relative to the workspace; may be empty
	Consumers  []*pin.Consumer // whose BUILD files and lock files count
	// MovesSince tells where the roots in the text of a revision's inventory are now. It may be nil, and gets nil if there is no inventory.
	MovesSince func(inventory []byte) pin.Moves
	Trees      *git.Trees // shared by all readers of a run; only Merge and Supply work without it

	// Present has the records of the working tree. If it is nil, no State gets a Book.
	Present tfversions.Book
	// IsIgnored reports whether the working tree has a record for a directory that locking does not read. It is set with Present.
	IsIgnored func(dir string) bool
}

// Reader reads the versions of a workspace in other commits.
type Reader struct {
	Workspace
	optional buildfiles.Targets
	offline  bool // a partial clone fetches nothing
}

// NewReader returns a reader for some files of a workspace.
func NewReader(w Workspace, optional buildfiles.Targets) Reader {
	return Reader{Workspace: w, optional: optional}
}

// ErrPartialClone says that the sides of a merge have not been fetched. Fetching them would open connections from offline commands.
var ErrPartialClone = errors.New("this partial clone lacks the files of the merged branches, so an upgrade that the merge has dropped " +
	"goes unnoticed, even by the check. Use a full clone, without --filter")

// Merge returns the sides of the current merge. It is nil if there is none, or no Git.
func (w Reader) Merge(ctx context.Context) (*pin.Merge, error) {
	repo, name, err := git.Find(w.Lockfile)
	if repo == nil {
		return nil, err
	}
	commits, err := repo.Offline().Merge(ctx, name, path.Join(path.Dir(name), w.MirrorJSON))
	if errors.Is(err, exec.ErrNotFound) {
		return nil, nil
	}
	if commits == nil {
		return nil, err
	}
	w.offline, w.Trees = true, cmp.Or(w.Trees, &git.Trees{})
	// A side without a commit locks nothing. That is the case for the parent of a first commit that is reverted or cherry-picked.
	nothing := func() *pin.State { return pin.NewState(pin.Files{Tool: w.Tool}, nil) }
	m := &pin.Merge{Base: nothing(), Ours: nothing(), Theirs: nothing()}
	if commits.Committed == "" {
		m.Incoming = commits.Theirs
	}
	// Git has merged the records of a committed merge, unless a side is in the former format, or has given a root a section of its own.
	present := w.Present
	if commits.Committed != "" && !slices.ContainsFunc(w.Consumers, func(c *pin.Consumer) bool { return c.Listed }) {
		w.Present = nil
	}
	err = w.readSides(ctx, m, commits)
	if err == nil && w.Present == nil && present != nil && (m.Ours.MirrorJSON.IsFormer() || m.Theirs.MirrorJSON.IsFormer()) {
		w.Present = present
		err = w.readSides(ctx, m, commits)
	}
	if err != nil {
		if repo.IsPartial(ctx) {
			return nil, ErrPartialClone
		}
		return nil, fmt.Errorf("the locked versions of the merged branches cannot be read: %w", err)
	}
	if w.Present == nil && present != nil {
		m.WithRecords = sync.OnceValue(func() *pin.Merge {
			w.Present = present
			full := &pin.Merge{Base: nothing(), Ours: nothing(), Theirs: nothing()}
			if w.readSides(ctx, full, commits) != nil || w.addOtherEdits(ctx, full.Edited) != nil {
				return nil // as in a partial clone, which has only Git's result
			}
			return full
		})
	}
	if lacks := m.Theirs.Lacks; commits.IsStash { // a directory that no commit has is part of the stashed work
		m.Theirs.Lacks = func(dir string) bool { return lacks(dir) && !(m.Base.Lacks(dir) && m.Ours.Lacks(dir)) }
	}
	return m, nil
}

func (w Reader) readSides(ctx context.Context, m *pin.Merge, commits *git.Merge) error {
	var group errgroup.Group
	parsed := &buildFileCache{}
	read := func(into **pin.State, commit string) {
		if commit != "" {
			group.Go(func() (err error) {
				*into, err = w.read(ctx, commit, parsed)
				return err
			})
		}
	}
	read(&m.Base, commits.Base)
	read(&m.Ours, commits.Ours)
	read(&m.Theirs, commits.Theirs)
	read(&m.Committed, commits.Committed)
	if commits.Committed != "" && len(w.Consumers) > 0 {
		group.Go(func() (err error) {
			m.Edited, err = w.Edited(ctx)
			return err
		})
	}
	return group.Wait()
}

// Edited returns the directories with uncommitted changes to their configuration.
func (w Reader) Edited(ctx context.Context) (map[string]bool, error) {
	head, err := git.At(filepath.Dir(w.Lockfile), "HEAD")
	if head == nil {
		return nil, err
	}
	changes, err := head.Changes(ctx, "*.tf*", "*.tofu*")
	dirs := map[string]bool{}
	for name := range changes {
		if filekind.IsConfiguration(path.Base(name), w.Tool) {
			dirs[path.Dir(name)] = true
		}
	}
	return dirs, err
}

// addOtherEdits adds to a result of Edited the directories with untracked configuration, and the changed files of Terragrunt. Either may
// have added a module call.
func (w Reader) addOtherEdits(ctx context.Context, edited map[string]bool) error {
	head, err := git.At(filepath.Dir(w.Lockfile), "HEAD")
	if head == nil || edited == nil {
		return err
	}
	changes, err := head.Changes(ctx, "*.hcl")
	if err != nil {
		return err
	}
	for name := range changes {
		edited[name] = true
	}
	untracked, err := git.Runner{Dir: filepath.Dir(w.Lockfile)}.Run(ctx, "ls-files", "-z", "--others", "--exclude-standard")
	for _, name := range git.SplitNul(untracked) {
		if edited[name] = true; filekind.IsConfiguration(path.Base(name), w.Tool) {
			edited[path.Dir(name)] = true
		}
	}
	return err
}

// Offline returns a reader for which a partial clone fetches nothing.
func (w Reader) Offline() Reader {
	w.offline = true
	return w
}

// At returns the versions in a revision.
func (w Reader) At(ctx context.Context, revision string) (*pin.State, error) {
	return w.read(ctx, revision, &buildFileCache{})
}

const lockFile = ".terraform.lock.hcl"

// buildFileCache parses each text of a package once. The commits of a merge differ in few of them.
type buildFileCache struct{ parsers sync.Map }

func (c *buildFileCache) lists(optional buildfiles.Targets, pkg string, text []byte) map[string]pin.Lists {
	parse := sync.OnceValue(func() map[string]pin.Lists { return optional.ParseLists(pkg, text) })
	first, _ := c.parsers.LoadOrStore([2]string{pkg, string(text)}, parse)
	return first.(func() map[string]pin.Lists)()
}

// read takes a file that is missing or invalid in the revision for one that pins nothing.
func (w Reader) read(ctx context.Context, commit string, parsed *buildFileCache) (*pin.State, error) {
	revision, err := git.At(filepath.Dir(w.Lockfile), commit)
	if revision == nil {
		return pin.NewState(pin.Files{Tool: w.Tool}, nil), err
	}
	revision.IsOffline = w.offline
	tree, err := w.Trees.Of(ctx, revision)
	if err != nil {
		return nil, err
	}
	var earlier []byte
	if tree.ID(revision.Path(filekind.Inventory)) != "" {
		earlier, _ = revision.Read(ctx, filekind.Inventory) // what Git cannot supply records no root
	}
	moves := pin.Moves{}
	if w.MovesSince != nil {
		moves = w.MovesSince(earlier)
	}
	lacks := func(holder string) bool { return !tree.HasFileIn(revision.Path(committedDirectory(holder))) }
	maps.DeleteFunc(moves, func(old, _ string) bool { return lacks(old) }) // it has the move already

	f, err := w.readLock(ctx, revision, tree, moves)
	if err != nil {
		return nil, err
	}
	formerPath := map[string]string{} // the path that each directory had
	for _, dir := range directoriesOf(w.Consumers) {
		formerPath[dir] = dir
	}
	for old, now := range moves {
		if dir := pin.DirectoryOf(now); formerPath[dir] != "" {
			formerPath[dir] = pin.DirectoryOf(old)
		}
	}
	formerOfUnit := map[string]string{} // former has a unit by its file, but the unit's commits of branches go by its directory
	for now, old := range formerPath {
		formerOfUnit[pin.LockDirOf(now)] = old
	}
	var wanted []string
	shared := map[string]string{} // the templates whose lock files generated units have
	for _, c := range w.Consumers {
		if c.IsUnit() && c.Unit.HasTemplateLock {
			shared[c.Dir] = c.Unit.Template
		}
	}
	lockOf := func(dir string) string { return path.Join(pin.LockDirOf(cmp.Or(shared[dir], dir)), lockFile) }
	for _, dir := range formerPath {
		wanted = append(wanted, lockOf(dir))
		for _, name := range fsutil.BuildFiles {
			wanted = append(wanted, path.Join(dir, name))
		}
	}
	deleted := w.deletedLocks(revision, tree)
	texts, err := revision.ReadAll(ctx, tree, append(wanted, deleted...))
	if err != nil {
		return nil, err
	}
	f.Lists, f.Locks = map[string]pin.Lists{}, map[string]map[string]string{}
	f.Lacks = func(dir string) bool { return lacks(cmp.Or(formerPath[dir], formerOfUnit[dir], dir)) }
	f.ReadCommitted = FilesAt(ctx, revision)
	addLock := func(dir, name string) {
		if text, ok := texts[name]; ok {
			if lock, err := lockfile.ParseDependencyLock(lockFile, text, w.Tool); err == nil {
				f.Locks[dir] = lock.VersionsFor(nil)
				maps.Copy(f.Locks[dir], lock.Versions()) // a configuration may name the other tool's registry
			}
		}
	}
	for _, name := range deleted {
		if dir := path.Dir(name); formerPath[dir] == "" {
			addLock(dir, name)
		}
	}
	for dir, old := range formerPath {
		for _, name := range fsutil.BuildFiles {
			if text, ok := texts[path.Join(old, name)]; ok {
				maps.Copy(f.Lists, parsed.lists(w.optional, dir, text))
				break
			}
		}
		addLock(dir, lockOf(old))
	}
	for _, c := range w.Consumers {
		if lists, pkg := f.Lists[c.Label], pin.DirectoryOf(c.Label); lists.IsRoot && (lists.Module != c.Dir || formerPath[pkg] != pkg) {
			lists.IsUnrecorded = true
			f.Lists[c.Label] = lists
		}
	}
	w.convert(&f)
	return pin.NewState(f, nil), nil
}

// FilesAt returns pin.Files.ReadCommitted for a revision. It reads each file once, since many directories may call one shared module.
func FilesAt(ctx context.Context, revision *git.Revision) func(name string) []byte {
	texts := map[string][]byte{}
	return func(name string) []byte {
		if _, isRead := texts[name]; !isRead {
			texts[name], _ = revision.Read(ctx, name) // the file may be new
		}
		return texts[name]
	}
}

// committedDirectory returns the directory whose files declare a label, a directory or a unit. That of a generated unit has its stack file.
func committedDirectory(holder string) string {
	dir, _, _ := strings.Cut(pin.LockDirOf(pin.DirectoryOf(holder)), terragrunt.StackDir+"/")
	return path.Clean(dir)
}

// directoriesOf returns the directories of the consumers' configurations and BUILD files.
func directoriesOf(consumers []*pin.Consumer) []string {
	dirs := map[string]bool{}
	for _, c := range consumers {
		if c.Dir != "" {
			dirs[c.Dir] = true
		}
		if c.HasRule() {
			dirs[pin.DirectoryOf(c.Label)] = true
		}
	}
	return slices.Sorted(maps.Keys(dirs))
}

// Supply completes a request of the extension, which runs before sync can. An entry from the other side of a merge gets
// that side's version instead of the newest. The result is the evidence that was added to the facts, and must not be reused.
func (w Reader) Supply(ctx context.Context, request *fact.Request) (evidence fact.Facts, err error) {
	m, err := w.Merge(ctx)
	if m == nil {
		return nil, err
	}
	evidence = Evidence(m, request.Facts)
	maps.DeleteFunc(evidence, func(key string, _ json.RawMessage) bool { return request.Facts[key] != nil })
	facts := maps.Clone(evidence)
	calls := fact.Facts{} // to find the entries of nested modules
	for _, known := range []fact.Facts{m.Theirs.Facts, m.Ours.Facts, request.Facts} {
		maps.Copy(calls, known)
	}
	entries := pin.EntriesOf(request, calls)
	for i, e := range entries {
		entries[i].Version = e.Selected(request.Facts)
	}
	for key, version := range m.Selections(entries) {
		facts.Set(key, fact.Selection{Version: version})
	}
	maps.Copy(facts, request.Facts)
	request.Facts = facts
	return evidence, nil
}
