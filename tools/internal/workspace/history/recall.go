package history

import (
	"cmp"
	"context"
	"maps"
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/dirmove"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/git"
)

// Recalled is what the working tree has lost track of since it was last brought up to date.
type Recalled struct {
	Lists map[string]pin.Lists // of the rules that are gone, by label
	Moves dirmove.Moves        // of the directories that mirror_json names
	Head  *pin.State           // nil unless something is lost
}

// maxRevisions limits how many commits that delete files or rules Recall looks behind.
const maxRevisions = 10

// Recall finds the pins of rules that are gone, and where directories have moved. It reads HEAD, and what was committed before a
// deletion that no sync has followed. It reads nothing if nothing is lost, and passes over what Git cannot supply.
func (w Workspace) Recall(ctx context.Context, now pin.Files, merge *pin.Merge) Recalled {
	w.offline = true
	gone := now.Directories()
	maps.DeleteFunc(gone, func(dir, _ string) bool { return w.hasSources(dir) })
	s := search{
		targets: w.Targets, lists: map[string]pin.Lists{}, gone: gone, found: Recalled{Lists: map[string]pin.Lists{}, Moves: dirmove.Moves{}},
	}
	maps.Copy(s.lists, now.Lists)
	if merge != nil { // mirror_json may be that of a side
		s.takeMoves(merge.Ours)
		s.takeMoves(merge.Theirs)
	}
	revision := "HEAD"
	for i := 0; i < maxRevisions && revision != "" && len(s.lostPaths()) > 0; i++ {
		state, err := w.At(ctx, revision)
		if err != nil { // there may be no commit
			break
		}
		s.found.Head = cmp.Or(s.found.Head, state)
		s.takeMoves(state)
		s.takeLists(state)
		revision = w.beforeDeletion(ctx, revision, s.lostPaths())
	}
	s.takeUncommittedMoves(now)
	isRecalled := func(lists pin.Lists) bool { return lists.IsRecalled } // by package buildgen, for a renamed environment
	if s.found.Head == nil && slices.ContainsFunc(slices.Collect(maps.Values(now.Lists)), isRecalled) {
		s.found.Head, _ = w.At(ctx, "HEAD")
	}
	return s.found
}

// search is the progress of Recall.
type search struct {
	targets []*pin.Target
	lists   map[string]pin.Lists // of the working tree, with those found
	gone    map[string]string    // directories whose fate is unknown, as pin.Files.Directories describes them
	found   Recalled
}

// lostPaths returns the directories and BUILD files that have not been found yet.
func (s *search) lostPaths() []string {
	paths := slices.Collect(maps.Keys(s.gone))
	for _, t := range unlisted(s.targets, s.lists) {
		for _, name := range buildFiles {
			paths = append(paths, path.Join(pin.DirectoryOf(t.Label), name))
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

func (s *search) takeMoves(state *pin.State) {
	for old, dir := range state.Moves {
		if _, isGone := s.gone[old]; isGone {
			s.found.Moves[old] = dir
			delete(s.gone, old)
		}
	}
	for _, dir := range state.Deleted {
		delete(s.gone, dir)
	}
}

func (s *search) takeLists(state *pin.State) {
	restored := restore(s.targets, s.lists, state.Lists)
	maps.Copy(s.found.Lists, restored)
	maps.Copy(s.lists, restored)
}

// takeUncommittedMoves finds the directories that Git has never had. The evidence is that files with the same names require the same.
func (s *search) takeUncommittedMoves(now pin.Files) {
	if len(s.gone) == 0 {
		return
	}
	added := now.DirectoriesAfter(s.targets)
	for dir := range now.Directories() {
		delete(added, dir)
	}
	for _, dir := range s.found.Moves {
		delete(added, dir)
	}
	maps.Copy(s.found.Moves, dirmove.Find(described(s.gone), described(added)))
}

func described(dirs map[string]string) map[string]dirmove.Content {
	contents := map[string]dirmove.Content{}
	for dir, description := range dirs {
		if description != "" {
			contents[dir] = dirmove.Described(description)
		}
	}
	return contents
}

// maxPaths keeps a command line within the limit of Windows.
const maxPaths = 200

// beforeDeletion returns the parent of the last commit up to a revision that deletes or edits one of some paths. It is empty unless
// that commit is newer than the last change of mirror_json, or else of the lockfile.
func (w Workspace) beforeDeletion(ctx context.Context, revision string, paths []string) string {
	repo, lockfileName, _ := git.Find(w.Lockfile)
	if repo == nil || len(paths) == 0 {
		return ""
	}
	literal := func(name string) string { return ":(literal)" + path.Join(path.Dir(lockfileName), name) }
	lastCommit := func(args ...string) string {
		commit, _ := repo.Offline().Line(ctx, append([]string{"log", "-1", "--format=%H", "--no-show-signature", "--no-renames"}, args...)...)
		return commit
	}
	synced := lastCommit("HEAD", "--", literal(cmp.Or(w.MirrorJSON, path.Base(lockfileName))))
	if synced == "" {
		return ""
	}
	args := []string{"--diff-filter=DM", synced + ".." + revision, "--"}
	for _, name := range paths[:min(len(paths), maxPaths)] {
		args = append(args, literal(name))
	}
	if commit := lastCommit(args...); commit != "" {
		return commit + "^"
	}
	return ""
}
