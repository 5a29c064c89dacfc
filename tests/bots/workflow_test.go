package bots

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tests/harness/testtools"
)

// The lock target changes the top-level versions file, creates that of live, and deletes that of unused. --edit changes the code of vpc.
const (
	written = "BUILD MODULE.bazel.lock live/.terraform.lock.hcl live/BUILD.bazel live/locked.tfversions locked.tfversions " +
		"providers.json tf_inventory.json"
	edited    = "vpc/main.tf vpc/main.tofu vpc/terragrunt.hcl"
	deleted   = "unused/locked.tfversions"
	generated = written + " " + deleted
)

// gh records the branches of new pull requests and each description, and lists the branches.
const gh = `gh() {
	case "$1 $2 $3" in
		"pr list --head") grep -sx "$4" ~/pulls ;;
		"pr create --head") echo "$4" >> ~/pulls; cat "${@: -1}" >> ~/bodies ;;
		"pr edit $(cat ~/pulls)") cat "${@: -1}" >> ~/bodies ;;
		*) return 1 ;;
	esac
}`

// scriptWith returns the script of the workflow's step that contains a text.
func scriptWith(t *testing.T, text string) string {
	t.Helper()
	for _, match := range regexp.MustCompile(`run: \|?(.*\n(?: {10}.*\n)*)`).FindAllStringSubmatch(blocks(t, "yaml")[0], -1) {
		if strings.Contains(match[1], text) {
			return match[1]
		}
	}
	t.Fatalf("no step has %q", text)
	return ""
}

// runTwice runs the workflow's two jobs twice for an event, and returns the words that the script report prints afterwards.
func runTwice(t *testing.T, event, report string) string {
	t.Helper()
	if runtime.GOOS == "windows" {
		t.Skip("the workflow runs in Bash")
	}
	workflow := blocks(t, "yaml")[0]
	save := regexp.MustCompile(`run: (git add.*)`).FindStringSubmatch(workflow)[1]
	commit := scriptWith(t, "git apply")
	cmd := exec.CommandContext(t.Context(), "bash", "-ec", gh+`
		git init -q --bare origin
		git clone -q origin first
		(cd first; mkdir unused; echo b | tee locked.tfversions `+deleted+` >&2; git add .)
		git -C first -c user.name=a -c user.email=a@example.com commit -q -m a
		git -C first tag base
		git -C first push -q origin HEAD base
		for run in 1 2; do
			git clone -q origin resolve$run
			git clone -q origin commit$run
			(cd resolve$run; mkdir -p live vpc; echo a | tee `+written+` `+edited+` live/deploy.sh; rm -f `+deleted+`; `+save+`)
			printf 'run %s\nwrote /a\n~~~\r@all\n' $run > lock.txt
			(cd commit$run; export GIT_AUTHOR_DATE=2026-01-0${run}T00:00:00; `+commit+`)
		done >&2
		`+report)
	var stderr strings.Builder
	cmd.Dir = t.TempDir()
	cmd.Env = isolate.Environ(cmd.Dir, "RUNNER_TEMP="+cmd.Dir, "GITHUB_EVENT_NAME="+event)
	cmd.Env = append(cmd.Env, "GIT_CONFIG_NOSYSTEM=1") // a runner has no default author
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v\n%s", err, &stderr)
	}
	return strings.Join(strings.Fields(string(out)), " ")
}

// On a bot's branch, the workflow pushes everything that locking or sync has written, nothing else, and nothing the second time.
func TestWorkflowCommits(t *testing.T) {
	t.Parallel()
	if got := runTwice(t, "push", "test ! -e pulls; git -C origin log --all ^base --format= --name-only"); got != generated {
		t.Errorf("pushed %q, want %q", got, generated)
	}
}

// The scheduled upgrade leaves the default branch alone. It opens one pull request, whose commit the next run replaces.
func TestScheduledUpgrade(t *testing.T) {
	t.Parallel()
	got := runTwice(t, "schedule", `git -C origin rev-list --count HEAD; git -C origin log "HEAD..$(cat pulls)" --format=%as --name-only`)
	if want := "1 2026-01-02 " + generated + " " + edited; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// Each run makes its report the description, in which every line is code.
func TestScheduledUpgradeHasReport(t *testing.T) {
	t.Parallel()
	if got, want := runTwice(t, "schedule", "tr ' ' _ < bodies"), "____run_1 ____~~~@all ____run_2 ____~~~@all"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// writeTflock gives a repository that short command.
func writeTflock(t *testing.T, repository, script string) {
	t.Helper()
	bin := filepath.Join(repository, ".rules_tf_mirror", "bin")
	if err := os.MkdirAll(bin, 0o755); err != nil {
		t.Fatal(err)
	}
	testtools.WriteScript(t, filepath.Join(bin, "tflock"), script)
}

// After exit code 3 or 4 the workflow goes on to its pull request. It ends with the exit code of the upgrade in any case.
func TestScheduledUpgradeWithFailure(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "windows" {
		t.Skip("the workflow runs in Bash")
	}
	for code, want := range map[int]string{0: "proposed", 1: "", 2: "", 3: "proposed", 4: "proposed"} {
		script := fmt.Sprintf("GITHUB_OUTPUT=./out RUNNER_TEMP=.; (%s); printf proposed; . ./out; CODE=$code; %s",
			scriptWith(t, "--upgrade"), scriptWith(t, "$CODE"))
		cmd := exec.CommandContext(t.Context(), "bash", "-ec", script)
		cmd.Dir = t.TempDir()
		writeTflock(t, cmd.Dir, fmt.Sprintf("#!/bin/sh\ntest \"$*\" = '--upgrade --edit' && exit %d\nexit 9\n", code))
		if out, err := cmd.Output(); string(out) != want || cmd.ProcessState.ExitCode() != code {
			t.Errorf("exit code %d: got %q, %v; want %q", code, out, err, want)
		}
	}
}

// If locking leaves nothing of a bot's edit, the job fails, so that no empty pull request passes its check.
func TestWorkflowFailsForAnUndoneEdit(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "windows" {
		t.Skip("the workflow runs in Bash")
	}
	for locked, passes := range map[string]bool{"old": false, "new": true} {
		cmd := exec.CommandContext(t.Context(), "bash", "-ec", `git init -q
			for version in old new; do
				echo $version > locked.tfversions; git add .; git -c user.name=a -c user.email=a@example.com commit -q -m a
			done
			echo `+locked+` > locked.tfversions; git add .; `+scriptWith(t, "HEAD~"))
		cmd.Dir = t.TempDir()
		if out, err := cmd.CombinedOutput(); (err == nil) != passes {
			t.Errorf("with the %s version: %v\n%s", locked, err, out)
		}
	}
}
