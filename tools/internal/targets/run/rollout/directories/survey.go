package directories

import (
	"cmp"
	"context"
	"fmt"
	"os/exec"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/survey"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/shortcommand"
	"rules_tf_mirror/tools/internal/targets/run/rollout/changed"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci"
)

// survey returns all deployed directories, with the changes that concern a request.
func (s Source) survey(ctx context.Context, q ci.Request) (all repository, err error) {
	base := q.Changed
	if q.Recorded == nil && base != "" {
		if base, err = changed.MergeBase(ctx, s.Workspace, base); err != nil {
			return all, err
		}
	}
	answer, err := s.askLock(ctx, q, base, q.From == "") // the job that has planned has printed the warnings
	if all = newRepository(answer); err != nil || q.Recorded == nil {
		return all, err
	}
	for _, commit := range q.Recorded.Reverted {
		if answer, err = s.askLock(ctx, q, commit, false); err != nil {
			return all, err
		}
		for _, other := range answer.Directories {
			if d := all.byName[other.Name]; d != nil {
				// A revert is a hotfix, but must not carry a later change of a shared module along.
				d.Reason, d.IsOwn = cmp.Or(d.Reason, other.Reason), d.IsOwn || d.Reason == "" && other.IsOwn
			}
		}
	}
	for _, name := range q.Recorded.Hotfixes {
		if d := all.byName[name]; d != nil {
			d.IsOwn = true
		}
	}
	return all, s.observeUncommitted(ctx, q)
}

// observeUncommitted keeps the record from claiming that a directory is as HEAD describes it, if the checkout has other code for it.
func (s Source) observeUncommitted(ctx context.Context, q ci.Request) error {
	if edits, err := (git.Runner{Dir: s.Workspace}).Run(ctx, "status", "--porcelain", "--untracked-files=normal"); err != nil || edits == "" {
		return err
	}
	answer, err := s.askLock(ctx, q, "HEAD", false)
	var names []string
	for _, d := range answer.Directories {
		if d.Reason != "" && isInScope(d) {
			names = append(names, d.Name)
		}
	}
	if len(names) > 0 {
		s.Say("warning: these are planned with changes that are not committed, so they stay pending after the apply: %s", printable.Few(names))
	}
	q.Recorded.ObserveUncommitted(names)
	return err
}

// askLock runs `tflock --changed`.
func (s Source) askLock(ctx context.Context, q ci.Request, base string, showsWarnings bool) (answer survey.Survey, err error) {
	args := []string{"--changed", "--json", "--" + survey.Flag, "--base=" + base}
	for _, pattern := range q.Patterns {
		args = append(args, "--root="+pattern)
	}
	for _, pattern := range q.Ignore {
		args = append(args, "--ignore="+pattern)
	}
	if !showsWarnings {
		args = append(args, "--quiet")
	}
	cmd := exec.CommandContext(ctx, filepath.Join(s.Workspace, shortcommand.Dir, shortcommand.Lock), args...)
	cmd.Env, cmd.Stderr = s.Environ, s.Stderr
	out, err := cmd.Output()
	if err == nil {
		err = tfcli.DecodeOutput(out, &answer) // a script around Bazel may print its own lines
	}
	if err != nil {
		return answer, fmt.Errorf("cannot list the directories, because `%s --changed` has failed: %w", shortcommand.Lock, err)
	}
	return answer, nil
}
