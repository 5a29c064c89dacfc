package served

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/serve/records"
	"rules_tf_mirror/tools/internal/serve/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/shell"
)

// dev applies ref=feature without locking it, and returns to ref=main after the merge. Its record has not changed, so it gets the commit of
// main from before the merge, and a plan would destroy the feature. Only the tool's own clone shows that, until init replaces it.

// ErrBehindTrial stops a plan after such a return.
var ErrBehindTrial = errors.New("the locked commit is older than the code that this directory has tried from another ref")

// trialsFile is beside the copies. It has the locked commits that are behind a trial, by branch.
const trialsFile = ".tfmirror-trials.json"

const tipTimeout = 20 * time.Second

// noteTrial comes before a locked package replaces the copy of a call.
func (d *directory) noteTrial(ctx context.Context, wanted config.Record, pkg *stage.RemoteModule) error {
	branch, commit, clone := module.WithoutCommit(pkg.Source), pkg.Package.Commit, d.packageDir(wanted.Key)
	if commit == "" || !d.isDownload(wanted.Key) || cloneOf(clone) == "" {
		return nil
	}
	tried, _ := module.ParseSource(d.old[wanted.Key].Source, d.locked.tool)
	source, _ := module.ParseSource(branch, d.locked.tool)
	if !tried.IsGit() || tried.Package == branch || !source.LooksLikeBranch() { // the .git of an archive could configure commands
		return nil
	}
	runner := git.Runner{Dir: clone, Flags: []string{"--git-dir=.git"}}
	counts, _ := runner.Line(ctx, "rev-list", "--left-right", "--count", commit+"...HEAD") // fails if the clone lacks that commit
	if isBehind := strings.HasPrefix(counts, "0\t") && counts != "0\t0"; !isBehind || isTip(ctx, runner, source, commit) {
		return ctx.Err()
	}
	trials, file := map[string]string{}, filepath.Join(d.path, trialsFile)
	fsutil.LoadJSON(file, &trials)
	trials[branch] = commit
	return fsutil.SavePublicJSON(file, trials)
}

// isTip asks the server whether a branch is still at a commit. Then the trial has not been merged, and the plain tool would drop it too.
func isTip(ctx context.Context, runner git.Runner, source module.Source, commit string) bool {
	ctx, cancel := context.WithTimeout(ctx, tipTimeout)
	defer cancel()
	name := "HEAD"
	if _, ref := source.GitRef(); ref != "" {
		name = "refs/heads/" + strings.TrimPrefix(ref, "refs/heads/")
	}
	runner.Spool = filepath.Dir(runner.Dir)
	tip, _ := runner.Line(ctx, "ls-remote", "origin", name)
	return strings.HasPrefix(tip, commit)
}

// CheckTrials returns ErrBehindTrial if a call still has the commit that was found to be behind a trial.
func (l *Locked) CheckTrials(dataDir string, calls []records.Call) error {
	var trials map[string]string
	file := fsutil.Absolute(l.place.Dir, filepath.Join(modulesDir(dataDir), trialsFile))
	fsutil.LoadJSON(file, &trials)
	for _, branch := range slices.Sorted(maps.Keys(trials)) {
		i := slices.IndexFunc(calls, func(c records.Call) bool { return c.Source.Package == branch })
		if i < 0 {
			continue
		}
		if pkg, _ := l.Records.Package(calls[i]); pkg != nil && pkg.Package.Commit == trials[branch] {
			upgrade := []string{shell.Word("--upgrade=" + branch)}
			if l.mirror.IsOnlyGathered(branch, "") && l.place.Name != "" {
				upgrade = append(upgrade, shell.Word("--root=/"+path.Join("/", l.place.Name)))
			}
			return fmt.Errorf("%w: %s (%.12s). A plan could destroy what that code has created.\n"+
				"If the trial has been merged, take the branch's latest commit, so run: %s\nTo drop the trial instead, run: %s",
				ErrBehindTrial, module.Shown(branch), trials[branch], hub.LockCommand(upgrade...), shell.Words("rm", file))
		}
	}
	return nil
}
