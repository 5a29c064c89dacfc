package syncer

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/shell"
)

// deletedFiles returns those of the lockfile and mirror_json that HEAD has, and that the user has deleted. Versions are then selected
// anew, which is probably a mistake. Only a run that writes reports it.
func deletedFiles(ctx context.Context, g gathered) (names []string) {
	if !g.writes {
		return nil
	}
	if lockfile.WasDeleted(ctx, g.Executable, g.Lock.Lockfile, g.Lock.Extension) {
		names = append(names, filepath.Base(g.Lock.Lockfile))
	}
	if g.mirror.path != "" && len(g.mirror.text) == 0 {
		if head, err := g.history(nil).At(ctx, "HEAD"); err == nil && len(head.MirrorJSON.Items) > 0 { // there may be no commit
			names = append(names, g.mirror.name)
		}
	}
	return names
}

// hasLeftVersionsOfHead reports whether the lockfile had replaced or dropped a version of HEAD before the run, and the verified facts do
// not restore it. That is all that shows of a deletion if the extension's note is lost, as after `bazel clean --expunge`. An uncommitted
// upgrade looks the same.
func hasLeftVersionsOfHead(g gathered, verified fact.Facts) bool {
	if !g.hasFacts {
		return false
	}
	committed, _ := g.headFacts() // there may be no commit
	for key, value := range committed {
		if hasLeftVersion(g.facts, key, value) && hasLeftVersion(verified, key, value) {
			return true
		}
	}
	return false
}

// hasLeftVersion reports whether some facts have replaced or dropped the version that a committed fact locks.
func hasLeftVersion(facts fact.Facts, key string, committed json.RawMessage) bool {
	switch now, about := facts[key], fact.ParseKey(key); {
	case about.Topic == fact.SelectionTopic: // an edited constraint has another key, and may keep its version
		return now != nil && !fact.Same(now, committed)
	case about.Topic == fact.PackageTopic && about.Subject == fact.OfModule:
		return now == nil || about.Version == "" && !fact.Same(now, committed) // without a version, the value has the commit
	default:
		return about.Topic == fact.VerifiedTopic && now == nil
	}
}

// deletionWarnings offers the command that undoes a deletion. It restores both files, since the run rewrites one to match the other.
func deletionWarnings(ctx context.Context, g gathered, deleted []string) []string {
	if len(deleted) == 0 {
		return nil
	}
	head, _ := git.At(g.dir, "HEAD") // it has the deleted files
	command := []string{"git", "restore", "--source=HEAD", "--staged", "--worktree"}
	for _, name := range distinct(deleted, []string{filepath.Base(g.Lock.Lockfile), g.mirror.name}) {
		if _, isFile, _ := head.Stat(ctx, name); name != "" && isFile {
			command = append(command, ":/"+head.Path(name)) // whatever the working directory is
		}
	}
	verb := "was"
	if len(deleted) > 1 {
		verb = "were"
	}
	return []string{fmt.Sprintf("%s %s deleted or emptied, so versions are selected anew. "+
		"To return to the versions of HEAD, run:\n    %s\n"+
		"If you have uncommitted changes or a merge in progress, then run: %s",
		strings.Join(deleted, " and "), verb, shell.Words(command...), hub.LockCommand())}
}
