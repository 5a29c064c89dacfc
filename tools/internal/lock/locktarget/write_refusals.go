package locktarget

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/shell"
)

// The errors of checkWritable. Nothing is written after any of them.
var (
	ErrIgnoredVersions = errors.New("a .gitignore matches")
	ErrDeletedVersions = errors.New("was deleted")
	ErrDoubtful        = errors.New("the versions cannot be moved to " + tfversions.FileName + " files")
)

// checkWritable fails if writing a choice would lose versions: because the former format cannot be converted, a file with versions was
// deleted, Git ignores a new locked.tfversions, or a .terraform.lock.hcl would overrule an edited block. It also fails if the first lock
// would have to guess. It does nothing in a check, or without mirror_json.
func checkWritable(ctx context.Context, g gathered, catalog *pin.Catalog, c choice) error {
	if !g.writes || g.isHandWritten() {
		return nil
	}
	checks := []func(context.Context, gathered, choice) error{checkConvertible, checkFormerNotDeleted, checkNotDeleted, checkNotIgnored}
	for _, check := range checks {
		if err := check(ctx, g, c); err != nil {
			return err
		}
	}
	if _, err := c.plan.OverruledBlocks(); err != nil {
		return err
	}
	return checkFirstLock(ctx, g, catalog, c)
}

// checkConvertible fails if a mirror_json in the former format names a directory that is not checked out or cannot be read. Only a
// directory's code tells which entries belong in its new locked.tfversions.
func checkConvertible(_ context.Context, g gathered, c choice) error {
	var absent, invalid, causes []string
	for dir := range g.input.Now.Converted {
		if g.input.Absent[dir] {
			absent = append(absent, dir)
		} else if g.rules.hides(dir) && !g.input.IsDeleted(dir) {
			invalid, causes = append(invalid, dir), append(causes, g.rules.workspace.Problems...)
		}
	}
	for _, consumer := range c.plan.Consumers {
		if consumer.Config != nil && !consumer.IsValid() && g.input.Now.Converted[consumer.LockDir()] && !g.input.IsDeleted(consumer.LockDir()) {
			invalid, causes = append(invalid, consumer.LockDir()), append(causes, consumer.Config.Errors...)
		}
	}
	switch {
	case len(absent) > 0:
		return fmt.Errorf("%w, because these directories are not checked out: %s.\nRun `%s` once in a full checkout with all submodules",
			ErrDoubtful, abridged(absent), hub.LockCommand())
	case len(invalid) > 0:
		return fmt.Errorf("%s\n%w, because these locked directories cannot be read: %s.\n"+
			"Repair them, or run `git stash`, `%s` and `git stash pop`. To drop the versions of a directory that you never deploy, add %s",
			strings.Join(distinct(causes), "\n"), ErrDoubtful, abridged(invalid), hub.LockCommand(), shell.Word("--deleted="+invalid[0]))
	}
	return nil
}

// checkNotDeleted fails if the user has deleted a file whose versions the run would select anew, although HEAD has them: a mirror_json with
// hand-written requirements or their versions, or a locked.tfversions whose code remains.
func checkNotDeleted(ctx context.Context, g gathered, c choice) error {
	head, _ := git.At(g.dir, "HEAD")
	if head == nil {
		return nil
	}
	head.IsOffline = true
	if len(g.mirror.text) == 0 {
		text, _ := head.Read(ctx, g.mirror.name) // there may be no commit, or no such file
		file, _ := mirrorjson.Parse(text)
		hasRange := slices.ContainsFunc(slices.Collect(maps.Keys(file.Record)), func(key string) bool { return !fact.IsCommitKey(key) })
		if len(file.Manual()) > 0 || hasRange && !file.IsFormer() {
			return fmt.Errorf("%s %w or emptied, and has the only record of hand-written requirements or their versions. %s\n"+
				"To drop those, write [] into the file", g.mirror.name, ErrDeletedVersions, howToRestore(g, g.mirror.name))
		}
	}
	return checkRecordsNotDeleted(ctx, g, c.plan.Consumers)
}

// checkRecordsNotDeleted fails if a consumer's record has been deleted since HEAD, while its code still requires a source in that record,
// unless --deleted names the directory. WouldRecord calls it too, so that the error also stops a Terraform plan.
func checkRecordsNotDeleted(ctx context.Context, g gathered, consumers []*pin.Consumer) error {
	tool, required := g.Verify.Request.Tool, map[string][]string{} // sources, by directory
	for _, c := range consumers {
		dir := c.LockDir()
		if !c.IsRecorded() || c.FollowsCallers() || g.input.Now.Book[dir] != nil || g.input.IsDeleted(dir) {
			continue
		}
		for a := range c.Config.Constraints {
			required[dir] = append(required[dir], a.String())
		}
		for _, call := range c.Config.Calls {
			source, _ := module.ParseSource(call.Source, tool) // no block has an invalid one
			required[dir] = append(required[dir], module.WithoutCommit(source.Package))
		}
	}
	checkout := tfversions.Checkout{Dir: g.dir, Top: path.Dir(g.mirror.name), Tool: tool}
	for _, had := range checkout.Deleted(ctx, slices.Sorted(maps.Keys(required))...) {
		if !slices.ContainsFunc(had.Blocks, func(b tfversions.Block) bool { return slices.Contains(required[had.Dir], b.Source) }) {
			continue
		}
		advice := howToRestore(g, had.File)
		if had.Role == tfversions.InOwnFile && had.Dir != checkout.Top {
			advice += "\n" + tfversions.HowToSurviveGenerator(had.Dir, checkout.Top)
		}
		return fmt.Errorf("%s %w, but the code that it locks remains. %s\nTo select the versions anew, run: %s",
			had.File, ErrDeletedVersions, advice, hub.LockCommand(shell.Word("--deleted="+had.Dir)))
	}
	return nil
}

// howToRestore returns advice with the `git restore` command for the file name, which HEAD must have.
func howToRestore(g gathered, name string) string {
	head, _ := git.At(g.dir, "HEAD")
	return "To restore it, run:\n    " + shell.Words("git", "restore", "--source=HEAD", "--staged", "--worktree", ":/"+head.Path(name))
}

// checkNotIgnored fails if Git ignores a locked.tfversions that the run would create, because other checkouts would lack it. It passes if
// Git ignores mirror_json too, since the workspace is then not meant for Git.
func checkNotIgnored(ctx context.Context, g gathered, c choice) error {
	names := []string{g.mirror.name}
	for _, edit := range c.edits {
		if edit.old == nil {
			names = append(names, edit.name)
		}
	}
	if len(names) == 1 {
		return nil
	}
	ignored, _ := git.Runner{Dir: g.dir}.Ignored(ctx, names...) // there may be no repository
	if len(ignored) == 0 || slices.Contains(ignored, g.mirror.name) {
		return nil
	}
	return fmt.Errorf("%w %s, so other checkouts would not have those versions. Add this line to the end of .gitignore, "+
		"and run this command again:\n    !%s", ErrIgnoredVersions, abridged(ignored), tfversions.FileName)
}
