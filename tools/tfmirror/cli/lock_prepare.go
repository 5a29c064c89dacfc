package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/mirror/verifier"
	"rules_tf_mirror/tools/internal/serve/start/evaluation"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/shortcommand"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// This file has what tflock needs besides the lock target: a lock file from which Bazel can start, and the user's working directory.

// prepareForBazel merges or repairs the lock file before tflock starts Bazel, which can read neither conflict markers nor half a file. If
// there was such a need, the returned request tells the script and the lock target. With a flag such as --check or --upgrade, the user
// expects no merge, so the script refuses a damaged file instead.
func (env *environment) prepareForBazel(ctx context.Context, request shortcommand.Request) (shortcommand.Request, error) {
	var flags lockFlags
	set := lockCommandWith(nil, &flags).Flags()
	isValid := set.Parse(request.Command[1:]) == nil && set.NArg() == 0
	isPlain := set.NFlag() == 0 || set.NFlag() == 1 && set.Changed("moved") // a merge may need --moved
	if !isValid || !isPlain {
		return request, nil
	}
	// The markers of the lock file must stay until Bazel can start, since they keep other commands from saving what our side gives.
	if name := conflictThatStopsBazel(ctx, request); name != "" {
		return request, fail(codeNotRun, fmt.Errorf("%s has a merge conflict. Resolve it, then run tflock again", name))
	}
	path, id := evaluation.Lockfile(request.Workspace)
	if request.Bazel == "" && hasConflict(path) { // the script reports the missing Bazel
		return request, nil
	}
	outcome, err := env.prepareLockfile(ctx, path, id)
	if outcome != lockfile.Intact {
		request.Command = append(slices.Clone(request.Command), "--merge-step="+outcome.NextStep().String())
	}
	return request, err
}

// conflictThatStopsBazel returns the name of a file that has conflict markers and that Bazel needs for the lock target, or "".
func conflictThatStopsBazel(ctx context.Context, request shortcommand.Request) string {
	included, _ := git.Runner{Dir: request.Workspace}.Run(ctx, "ls-files", "-z", "--", "*.MODULE.bazel") // there may be no repository
	pkg, _, _ := strings.Cut(strings.TrimLeft(request.LockTarget, "@/"), ":")
	names := append(git.SplitNul(included), "MODULE.bazel", filepath.Join(pkg, "BUILD.bazel"), filepath.Join(pkg, "BUILD"))
	return xslices.Find(names, func(name string) bool { return hasConflict(filepath.Join(request.Workspace, name)) })
}

func hasConflict(path string) bool { return git.FindConflict([]byte(fsutil.Load(path))) != nil }

// prepareUnderBazel is prepareForBazel for a merge that also upgrades rules_tf_mirror. The script has then kept our side of the lock file
// to build this helper, and restores the conflict after an error.
func (env *environment) prepareUnderBazel(ctx context.Context, o verifier.Options) error {
	if err := lockfile.CheckTheirSide(ctx, o.Lockfile); err != nil {
		return failToPrepare(err)
	}
	_, err := env.prepareLockfile(ctx, o.Lockfile, o.Extension)
	return err
}

func (env *environment) prepareLockfile(ctx context.Context, path string, id lockfile.ID) (lockfile.Outcome, error) {
	top := filepath.Dir(path)
	release, err := fsutil.LockDir(ctx, top, func() { env.say("waiting for another run that locks %s", top) })
	if err != nil {
		return lockfile.Intact, failRun(err)
	}
	defer release()
	outcome, unmerged, err := lockfile.Prepare(ctx, path, id)
	switch {
	case err != nil:
		return outcome, failToPrepare(err)
	case outcome == lockfile.Repaired:
		env.say("repaired MODULE.bazel.lock, which was cut off")
	case outcome == lockfile.Merged:
		env.say("wrote MODULE.bazel.lock with the entries of both sides")
	}
	if len(unmerged) > 0 {
		env.warn([]string{lockfile.UnmergedWarning(unmerged)})
	}
	return outcome, nil
}

func failToPrepare(err error) error {
	if errors.Is(err, lockfile.ErrUnknownSide) {
		err = fmt.Errorf("%w. See docs/reference/locking.md#merges in the manual. .rules_tf_mirror/README.md says where that is", err)
	}
	return fail(codeNotRun, err)
}

// enterCallersDirectory changes to where the user has typed tflock, because the script starts Bazel at the top of the workspace. Outside
// the workspace it refuses a relative pattern, which would select other directories than the user means.
func (f lockFlags) enterCallersDirectory() error {
	dir, top := f.directory, fsutil.RealPath(filepath.Dir(f.lockfile))
	if dir == "" {
		return nil
	}
	for _, pattern := range slices.Concat(f.roots, f.like) {
		if !strings.Contains(pattern, "//") && !fsutil.IsWithin(top, fsutil.RealPath(dir)) {
			return usagef("the working directory is outside %s, so %q cannot be relative. Use //DIRECTORY", top, pattern)
		}
	}
	return errors.Join(os.Chdir(dir), os.Setenv("PWD", dir))
}
