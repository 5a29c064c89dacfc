//go:build unix

package lockfile

import (
	"errors"
	"os/exec"
	"path/filepath"
	"testing"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// twoBranches leaves main checked out. The lockfile has the registry file "base" in the first commit, "ours" in main and "theirs" in topic.
const twoBranches = `git init -qb main; git config user.name a; git config user.email a@example.com
edit() { printf '{\n  "lockFileVersion": 24,\n  "registryFileHashes": {\n    "%s": "1"\n  }\n}\n' $1 >MODULE.bazel.lock; }
save() { edit $1; git add -A; git commit -qm $1; }
save base; git branch base; git switch -qc topic; save theirs; git switch -q main; save ours
`

func TestPrepareMergesOnlyWhatTheLockTargetCanRead(t *testing.T) {
	const (
		stash  = "git switch -q base; edit theirs; git stash; "
		merged = "{\n  \"lockFileVersion\": 24,\n  \"registryFileHashes\": {\n    \"ours\": \"1\",\n    \"theirs\": \"1\"\n  }\n}\n"
	)
	for name, c := range map[string]struct {
		commands string
		want     error
	}{
		"merge":        {"git merge topic", nil},
		"squash":       {"git merge --squash topic", nil},
		"rebase":       {"git switch topic; git rebase main", nil},
		"cherry-pick":  {"git cherry-pick topic", nil},
		"revert":       {"save theirs; save later; save ours; git revert HEAD~", nil},
		"newest stash": {stash + "git switch main; git stash pop", nil},
		"a kept side":  {"git cherry-pick -n topic; git checkout --theirs MODULE.bazel.lock", nil},
		"cut off":      {"git merge topic; echo { >MODULE.bazel.lock", nil},

		"older stash":          {stash + "edit other; git stash; git switch main; git stash pop stash@{1}", ErrUnknownSide},
		"switch -m":            {"git switch base; edit theirs; git switch -m main", ErrUnknownSide},
		"am":                   {"git format-patch -1 --stdout topic | git am -3", ErrUnknownSide},
		"cherry-pick -n":       {"git cherry-pick -n topic", ErrUnknownSide},
		"leftover REBASE_HEAD": {"git update-ref REBASE_HEAD topic; git cherry-pick -n topic", ErrUnknownSide},
		"staged markers":       {"git merge topic; git add -A", ErrUnknownSide},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cmd := exec.CommandContext(t.Context(), "sh", "-c", twoBranches+c.commands)
			cmd.Dir, cmd.Env = t.TempDir(), git.Environ()
			out, _ := cmd.CombinedOutput() // a conflict is a failure
			path := filepath.Join(cmd.Dir, "MODULE.bazel.lock")
			want := map[error]string{nil: merged, ErrUnknownSide: fsutil.Load(path)}[c.want]
			for _, isFirst := range []bool{true, false} {
				outcome, _, err := Prepare(t.Context(), path, ID{})
				isMerged := outcome.NextStep() == SecondStep
				if got := fsutil.Load(path); !errors.Is(err, c.want) || got != want || isMerged != (isFirst && err == nil) {
					t.Fatalf("got %+v, %v and:\n%s\nafter:\n%s", outcome, err, got, out)
				}
			}
		})
	}
}

func TestOutcomesOfPrepare(t *testing.T) {
	const keepOurs = "git merge topic; git checkout --ours MODULE.bazel.lock"
	const reindented = "git switch -qc spaces base; git show main:MODULE.bazel.lock | sed 's/^    /     /' >MODULE.bazel.lock; " +
		"git commit -qam spaces; git switch -q main; git merge spaces; git checkout --ours MODULE.bazel.lock"
	for commands, want := range map[string]Outcome{
		"": Intact, "echo { >MODULE.bazel.lock": Repaired, keepOurs: Merged, reindented: NothingToAdd, "git merge topic; edit both": MergedBefore,
	} {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", twoBranches+commands)
		cmd.Dir, cmd.Env = t.TempDir(), git.Environ()
		out, _ := cmd.CombinedOutput() // a conflict is a failure
		if got, _, err := Prepare(t.Context(), filepath.Join(cmd.Dir, "MODULE.bazel.lock"), ID{}); got != want || err != nil {
			t.Errorf("%q: got %v and %v, want %v, after:\n%s", commands, got, err, want, out)
		}
	}
}

func TestMergeStepAsText(t *testing.T) {
	for text, want := range map[string]MergeStep{"only": OnlyStep, "first": FirstStep, "second": SecondStep, "0": OnlyStep, "2": SecondStep} {
		if got := MergeStep(-1); got.UnmarshalText([]byte(text)) != nil || got != want {
			t.Errorf("%s: got %d, want %d", text, got, want)
		}
	}
	if new(MergeStep).UnmarshalText([]byte("third")) == nil {
		t.Error("an unknown step is accepted")
	}
}
