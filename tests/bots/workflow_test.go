package bots

import (
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
	"testing"
)

// The workflow's two jobs push everything that sync has written, nothing else, and nothing the second time.
func TestWorkflowCommits(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "windows" {
		t.Skip("the workflow runs in Bash")
	}
	workflow := blocks(t, "yaml")[0]
	save := regexp.MustCompile(`run: (git add.*)`).FindStringSubmatch(workflow)[1]
	_, commit, _ := strings.Cut(workflow, "- run: |\n")
	const generated = "BUILD MODULE.bazel.lock live/.terraform.lock.hcl live/BUILD.bazel providers.json tf_inventory.json"
	cmd := exec.CommandContext(t.Context(), "bash", "-ec", `
		git init -q --bare origin
		git clone -q origin first
		git -C first -c user.name=a -c user.email=a@example.com commit -q --allow-empty -m a
		git -C first push -q
		for run in 1 2; do
			git clone -q origin resolve$run
			git clone -q origin commit$run
			(cd resolve$run; mkdir -p live; echo a | tee `+generated+` live/main.tf; `+save+`)
			(cd commit$run; `+commit+`)
		done >&2
		git -C origin log --format= --name-only`)
	var stderr strings.Builder
	cmd.Dir = t.TempDir()
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + cmd.Dir, "RUNNER_TEMP=" + cmd.Dir}
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if got := strings.Join(strings.Fields(string(out)), " "); err != nil || got != generated {
		t.Errorf("pushed %q: %v\n%s", got, err, &stderr)
	}
}
