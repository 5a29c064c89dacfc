package locktarget

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/shell"
)

// deletedFiles returns those of the lockfile and mirror_json that HEAD has, and that the user has deleted, which is probably a mistake.
// Only a run that writes reports it. mirror_json counts only in the former format, where it had the versions.
func deletedFiles(ctx context.Context, g gathered, c choice) (names []string) {
	if !g.writes {
		return nil
	}
	if lockfile.WasDeleted(ctx, g.Executable, g.Lock.Lockfile) {
		names = append(names, filepath.Base(g.Lock.Lockfile))
	}
	isOverwritten := !g.mirror.file.IsGenerated() && c.file.IsGenerated() && !g.mirror.isConflicted
	if g.mirror.path != "" && len(g.records.files) == 0 && (len(g.mirror.text) == 0 || isOverwritten) {
		if head, err := g.history(nil).At(ctx, "HEAD"); err == nil && head.MirrorJSON.IsFormer() { // there may be no commit
			names = append(names, g.mirror.name)
		}
	}
	return names
}

// deletionWarnings offers the command that undoes a deletion.
func deletionWarnings(ctx context.Context, g gathered, deleted []string) []string {
	if len(deleted) == 0 {
		return nil
	}
	loss := "versions are selected anew"
	if len(g.record.inUse)+len(g.records.files) > 0 {
		loss = "checksums are recorded anew"
	}
	return []string{fmt.Sprintf("%s, so %s. To return to those of HEAD, run:\n    %s\n"+
		"If you have uncommitted changes or a merge in progress, then run: %s",
		describeDeletion(g, deleted), loss, restoringCommand(ctx, g, deleted), hub.LockCommand())}
}

// restoringCommand restores both files, since a run rewrites one to match the other.
func restoringCommand(ctx context.Context, g gathered, deleted []string) string {
	head, _ := git.At(g.dir, "HEAD") // it has the deleted files
	command := []string{"git", "restore", "--source=HEAD", "--staged", "--worktree"}
	for _, name := range distinct(deleted, []string{filepath.Base(g.Lock.Lockfile), g.mirror.name}) {
		if _, isFile, _ := head.Stat(ctx, name); name != "" && isFile {
			command = append(command, ":/"+head.Path(name)) // whatever the working directory is
		}
	}
	return shell.Words(command...)
}

// checkFormerNotDeleted fails if a deleted file has held the versions, in the former format. New versions files would have others, and
// would take precedence even after that file is restored.
func checkFormerNotDeleted(ctx context.Context, g gathered, c choice) error {
	if len(g.records.files) > 0 {
		return nil
	}
	deleted := deletedFiles(ctx, g, c)
	areInFacts := g.mirror.file.IsFormer() && len(g.mirror.file.Record) == 0
	if !slices.Contains(deleted, g.mirror.name) && (len(deleted) == 0 || !areInFacts) {
		return nil
	}
	return fmt.Errorf("%w, because %s. To restore them, run:\n    %s\nTo select all versions anew, commit the deletion first",
		ErrDoubtful, describeDeletion(g, deleted), restoringCommand(ctx, g, deleted))
}

func describeDeletion(g gathered, deleted []string) string {
	var events []string
	for _, name := range deleted {
		if name == g.mirror.name && len(bytes.TrimSpace(g.mirror.text)) > 0 {
			events = append(events, name+" was overwritten with a list that lacks the generated entries")
		} else {
			events = append(events, name+" was deleted or emptied")
		}
	}
	return strings.Join(events, ", and ")
}
