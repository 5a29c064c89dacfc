package bots

import (
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/isolate"
)

// A pipeline lets Bazel use MODULE.bazel.lock before the check only if a proposed change leaves the default branch's file alone.
// tools/installer tests the same of its GitHub action.
func TestLockfileModeOfTheCheck(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "windows" {
		t.Skip("the pipelines run in a POSIX shell")
	}
	const (
		pullRequest = "GITHUB_EVENT_NAME=pull_request CI_MERGE_REQUEST_TARGET_BRANCH_NAME=main"
		rebase      = "git update-ref refs/remotes/origin/main HEAD; CI_MERGE_REQUEST_DIFF_BASE_SHA=$(git rev-parse HEAD)"
		// The workspace is a subdirectory, whose lockfile is not the only one.
		checkout = `git init -q; mkdir ws; echo other > MODULE.bazel.lock; cd ws; echo base > MODULE.bazel.lock
			commit() { git add --all ..; git commit -q --allow-empty -m a; }
			commit; ` + rebase + `
			CI_DEFAULT_BRANCH=main
			bazel() { echo "$2"; }
`
	)
	cases := map[string]struct{ event, change, want string }{
		"another file": {pullRequest, "touch main.tf", "error"},
		"merge queue":  {"GITHUB_EVENT_NAME=merge_group CI_MERGE_REQUEST_TARGET_BRANCH_NAME=main", ":", "error"},
		"edited":       {pullRequest, "echo edited > MODULE.bazel.lock", "off"},
		"deleted":      {pullRequest, "rm MODULE.bazel.lock", "off"},
		"linked":       {pullRequest, "ln -sf ../MODULE.bazel.lock .", "off"},
		"stdin":        {pullRequest, "ln -sf /dev/stdin MODULE.bazel.lock", "off"},
		"linked base":  {pullRequest, "ln -sf ../MODULE.bazel.lock .; commit; " + rebase + "; echo edited > ../MODULE.bazel.lock", "off"},
		"crlf":         {pullRequest, "echo '* text eol=crlf' > .gitattributes; rm MODULE.bazel.lock; git checkout -q .", "error"},
		"copied":       {pullRequest, "cp ../MODULE.bazel.lock .", "off"},
		"unknown base": {pullRequest, "git update-ref -d refs/remotes/origin/main; CI_MERGE_REQUEST_DIFF_BASE_SHA=0123abcd", "off"},
		"subdirectory": {pullRequest, "mkdir live; cd live", "off"},
		"push":         {"GITHUB_EVENT_NAME=push", ":", "off"},
		"schedule":     {"GITHUB_EVENT_NAME=schedule", ":", "off"},
		"another base": {"GITHUB_EVENT_NAME=workflow_dispatch CI_MERGE_REQUEST_TARGET_BRANCH_NAME=unchecked", ":", "off"},
	}
	for _, file := range []string{"tests/e2e/testdata/copied-workflow.yaml", "e2e/example/.gitlab-ci.yml"} {
		text, err := os.ReadFile("../../" + file)
		if err != nil {
			t.Fatal(err)
		}
		step := regexp.MustCompile(`(?ms)^ +mode=off$.*?^ +bazel .*?$`).FindString(string(text))
		for name, c := range cases {
			cmd := exec.CommandContext(t.Context(), "sh", "-ec", checkout+c.change+"; commit\n"+step)
			cmd.Dir = t.TempDir()
			cmd.Env = isolate.Environ(cmd.Dir, strings.Fields(c.event)...)
			if out, err := cmd.Output(); err != nil || string(out) != "--lockfile_mode="+c.want+"\n" {
				t.Errorf("%s, %s: got %q, %v; want the mode %s", file, name, out, err, c.want)
			}
		}
	}
}
