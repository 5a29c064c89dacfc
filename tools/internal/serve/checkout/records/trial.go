package records

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/shell"
)

// dev applies ref=feature without locking it, and returns to ref=main after the merge. Its record has not changed, so it gets the commit of
// main from before the merge, and a plan would destroy the feature. Only the copy of the trial shows that, until it is replaced.

// ErrBehindTrial fails a plan after such a return.
var ErrBehindTrial = errors.New("the locked commit is older than the code that this directory has tried from another ref")

const tipTimeout = 20 * time.Second

// unanswered follows a commit in the file of trials while the server has not said whether that commit is the tip.
const unanswered = "?"

// NoteTrial must be called before the locked package pkg replaces clone, a Git clone of another ref. If pkg follows a branch, and its
// commit is an ancestor of the clone's HEAD other than HEAD itself, NoteTrial calls NoteReturn. Otherwise it records nothing, as also if
// clone has no .git or lacks that commit. It runs Git in the clone, and returns the error of ctx if that has ended meanwhile. The clone
// must be that of a Git source, because the .git of an archive could configure commands.
func (r *Reader) NoteTrial(ctx context.Context, file, clone string, pkg stage.RemoteModule) error {
	if _, isBranch := r.branchOf(pkg); !isBranch || !fsutil.Exists(filepath.Join(clone, ".git")) {
		return nil
	}
	runner := git.Runner{Dir: clone, Flags: []string{"--git-dir=.git"}}
	counts, _ := runner.Line(ctx, "rev-list", "--left-right", "--count", pkg.Package.Commit+"...HEAD") // fails if it lacks that commit
	if isBehind := strings.HasPrefix(counts, "0\t") && counts != "0\t0"; !isBehind {
		return ctx.Err()
	}
	return r.NoteReturn(ctx, file, pkg)
}

// NoteReturn is for a directory that returns from another ref to the branch of pkg. It asks the server for the branch's latest commit.
// Unless that is the locked commit, it records the locked commit in file, so that CheckTrials fails. It does so too if there is no answer
// within 20 seconds, and CheckTrials then asks again. If the branch has not moved, the trial has not been merged, and plain Terraform would
// drop it too. NoteReturn does nothing for a package that follows no branch, or if file already has the server's answer for this commit.
func (r *Reader) NoteReturn(ctx context.Context, file string, pkg stage.RemoteModule) error {
	if _, isBranch := r.branchOf(pkg); !isBranch {
		return nil
	}
	trials := map[string]string{}
	fsutil.LoadJSON(file, &trials)
	return r.askAboutTrial(ctx, file, trials, pkg)
}

// askAboutTrial asks the server for the latest commit of pkg's branch, and updates trials and file. If the branch has moved, it records the
// locked commit. Without an answer, it records that commit with the mark unanswered. If the branch has not moved, it removes such a marked
// entry. It does not ask again about an entry that the server has confirmed. If ctx ends meanwhile, it returns that error, and changes
// nothing.
func (r *Reader) askAboutTrial(ctx context.Context, file string, trials map[string]string, pkg stage.RemoteModule) error {
	branch, commit := module.WithoutCommit(pkg.Source), pkg.Package.Commit
	if trials[branch] == commit {
		return nil
	}
	switch tip := r.Tip(ctx, filepath.Dir(file), pkg); {
	case ctx.Err() != nil:
		return ctx.Err()
	case tip == "":
		trials[branch] = commit + unanswered
	case tip != commit:
		trials[branch] = commit
	case trials[branch] == commit+unanswered:
		delete(trials, branch)
	default:
		return nil
	}
	return fsutil.SavePublicJSON(file, trials)
}

// branchOf returns the source of a package without its locked commit, and whether that source is a Git ref that looks like a branch.
func (r *Reader) branchOf(pkg stage.RemoteModule) (_ module.Source, isBranch bool) {
	source, _ := module.ParseSource(module.WithoutCommit(pkg.Source), r.tool)
	return source, pkg.Package.Commit != "" && source.LooksLikeBranch()
}

// Tip asks the server, with `git ls-remote`, for the latest commit of a package's branch. It returns "" if the package follows no branch,
// or if there is no answer within 20 seconds. Git runs in dir, which must be writable. It ignores the checkout around dir, whose settings
// may have the token of a CI job.
func (r *Reader) Tip(ctx context.Context, dir string, pkg stage.RemoteModule) string {
	source, isBranch := r.branchOf(pkg)
	if !isBranch {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, tipTimeout)
	defer cancel()
	url, ref := source.GitRef()
	name := "HEAD"
	if ref != "" {
		name = "refs/heads/" + strings.TrimPrefix(ref, "refs/heads/")
	}
	line, _ := git.Runner{Dir: dir, Spool: dir, Flags: []string{"--git-dir=" + os.DevNull}}.Line(ctx, "ls-remote", "--", url, name)
	tip, _, _ := strings.Cut(line, "\t")
	return tip
}

// CheckTrials returns ErrBehindTrial if one of the calls still gets the commit that NoteReturn has recorded in file. For an entry that the
// server has not answered yet, it asks again, and saves the answer in file. It accepts the call if the branch has not moved, but not if
// there is still no answer. A call without a package passes. The error says how to upgrade the branch, and how to drop the trial.
func (r *Reader) CheckTrials(ctx context.Context, file string, calls []Call) error {
	var trials map[string]string
	fsutil.LoadJSON(file, &trials)
	for _, c := range calls {
		branch := c.Source.Package
		if trials[branch] == "" {
			continue
		}
		pkg, _ := r.Package(c)
		if pkg == nil || pkg.Package.Commit != strings.TrimSuffix(trials[branch], unanswered) {
			continue
		}
		if err := r.askAboutTrial(ctx, file, trials, *pkg); err != nil {
			return err
		}
		if trials[branch] == "" {
			continue
		}
		upgrade := []string{shell.Word("--upgrade=" + branch)}
		if r.IsRecorded(c) || r.mirror.IsOnlyGathered(branch, "") && r.IsCovered(c.Dir) {
			upgrade = append(upgrade, shell.Word("--root=/"+path.Join("/", c.Dir)))
		}
		return fmt.Errorf("%w: %s (%.12s). A plan could destroy what that code has created.\n"+
			"To take the latest commit of the branch, which may have the merged trial, run: %s\nTo drop the trial instead, run: %s",
			ErrBehindTrial, module.Shown(branch), trials[branch], hub.LockCommand(upgrade...), shell.Words("rm", file))
	}
	return nil
}
