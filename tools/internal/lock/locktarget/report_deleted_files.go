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

// deletedFiles returns the names of MODULE.bazel.lock and mirror_json, if HEAD has the file and the user has deleted it, which is probably
// a mistake. mirror_json counts only in the former format, where it held the versions, and also if it was emptied or overwritten. A check
// gets nil.
func deletedFiles(ctx context.Context, g gathered, c choice) (names []string) {
	if !g.writes {
		return nil
	}
	if lockfile.WasDeleted(ctx, g.Executable, g.Verify.Lockfile) {
		names = append(names, filepath.Base(g.Verify.Lockfile))
	}
	isOverwritten := !g.mirror.file.IsGenerated() && c.file.IsGenerated() && !g.mirror.isConflicted
	if !g.isHandWritten() && len(g.records.files) == 0 && (len(g.mirror.text) == 0 || isOverwritten) {
		if head, err := g.history(nil).At(ctx, "HEAD"); err == nil && head.MirrorJSON.IsFormer() { // there may be no commit
			names = append(names, g.mirror.name)
		}
	}
	return names
}

// deletionWarnings returns a warning that says what the deletion of the given files loses, and how to restore them. It is nil for no files.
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

// restoringCommand returns the `git restore` command that restores MODULE.bazel.lock and mirror_json from HEAD. It names both even if only
// one was deleted, since a run rewrites one to match the other.
func restoringCommand(ctx context.Context, g gathered, deleted []string) string {
	head, _ := git.At(g.dir, "HEAD") // it has the deleted files
	command := []string{"git", "restore", "--source=HEAD", "--staged", "--worktree"}
	for _, name := range distinct(deleted, []string{filepath.Base(g.Verify.Lockfile), g.mirror.name}) {
		if _, isFile, _ := head.Stat(ctx, name); name != "" && isFile {
			command = append(command, ":/"+head.Path(name)) // whatever the working directory is
		}
	}
	return shell.Words(command...)
}

// checkFormerNotDeleted fails if the workspace is in the former format, and the user has deleted the file that held its versions. The run
// would write other versions to new locked.tfversions files, which would take precedence even after the deleted file is restored.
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

// describeDeletion returns a clause such as "MODULE.bazel.lock was deleted or emptied" for the deleted files.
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
