//go:build unix

package main

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/serve/checkout/records/recordstest"
	"rules_tf_mirror/tools/internal/serve/start/evaluation/evaluationtest"
	"rules_tf_mirror/tools/internal/support/debuglog"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/shortcommand"
)

func TestTflockRepairsTheLockFileBeforeBazelStarts(t *testing.T) {
	c := newClone(t)
	path := c.Path(bazelLock)
	const cutOff = "{\n  \"lockFileVersion\": 24,\n  \"fa"
	for _, origin := range []shortcommand.Origin{shortcommand.Kept, shortcommand.Outdated} {
		for flags, want := range map[string]string{
			"": "|--merge-step=second", "--moved a=b": "|--moved|a=b|--merge-step=second", "--check": "|--check", "--upgrade": "|--upgrade",
		} {
			c.Write(path, cutOff)
			got, _ := c.start(codeResumed, testtools.Helper(t), origin, strings.Fields("tflock "+flags)...)
			isRepaired := strings.HasSuffix(fsutil.Load(path), "\n}\n")
			if got != "--refused-by-helper"+want+"\n" || isRepaired != strings.Contains(want, "--merge-step") {
				t.Errorf("%q: the script has got %q, and the file is:\n%s", flags, got, fsutil.Load(path))
			}
		}
	}
	c.Write(path, cutOff)
	c.Append("MODULE.bazel", "\n<<<<<<< ours\n=======\n>>>>>>> theirs")
	if c.start(1, testtools.Helper(t), shortcommand.Kept, "tflock"); fsutil.Load(path) != cutOff {
		t.Error("the lock file has changed, although Bazel cannot start")
	}
	c.expectBazel("")
}

func TestTflockRefusesARelativePatternOutsideTheWorkspace(t *testing.T) {
	c := newClone(t)
	for dir, isResolved := range map[string]bool{c.Path("live"): true, c.home: false} {
		_, messages := c.start(codeInput, testtools.Helper(t), shortcommand.Kept, "tflock", "--directory="+dir, "--tree", "--root=absent")
		if strings.Contains(messages, "//live/absent") != isResolved {
			t.Errorf("in %s: %s", dir, messages)
		}
	}
}

func TestDebugLogOfShortCommands(t *testing.T) {
	c := newClone(t)
	c.Write("live/main.tf", "terraform {\n  required_providers { widget = { source = \"acme/widget\" } }\n}\n")
	recordstest.Write(t, c.Path("live"), recordstest.Provider(evaluationtest.Widget, "1.0.0"))
	c.env = append(c.env, debuglog.Variable+"=debug", "TF_VAR_password=s3cret")
	_, refusal := c.start(codeResumed, testtools.Helper(t), shortcommand.Kept, "tflock")
	_, run := c.start(0, testtools.Helper(t), shortcommand.Kept, "terraform", "init", "-backend-config=password=s3cret")
	for log, parts := range map[string][]string{refusal: {"command=tflock because="}, run: {"package=", "version=1.0.0 because="}} {
		for _, part := range parts {
			if !strings.Contains(log, part) || strings.Contains(log, "s3cret") {
				t.Errorf("want %q and no secret in:\n%s", part, log)
			}
		}
	}
}

func TestPrivateChecksumsIncludeThoseOfFetchedArchives(t *testing.T) {
	c := newClone(t)
	locked := filepath.Base(filepath.Dir(c.LockProvider(evaluationtest.Widget, "1.0.0")))
	c.Write(c.Path(bazelLock), strings.ReplaceAll(fsutil.Load(c.Path(bazelLock)), "https://", "https://private."))
	c.expect(locked, "with_mirror", "--private-checksums")

	packed, target := strings.Repeat("a", 64), c.home+"/base/execroot/_main/with_mirror"
	c.Write(c.home+"/base/external/rules_tf_mirror++tf_repositories+a/package.json", `{"content": "h1:a", "sha256": "`+packed+`"}`)
	for executable, want := range map[string]string{target: packed + "\n" + locked + "\n", "tfmirror": ""} {
		cmd := exec.CommandContext(t.Context(), testtools.Helper(t), "with-mirror", "--program=terraform", "--private-checksums")
		cmd.Args[0], cmd.Env = executable, append(c.env, "BUILD_WORKSPACE_DIRECTORY="+c.Dir)
		if got, err := cmd.Output(); string(got) != want || (err != nil) != (want == "") {
			t.Errorf("%s: got %q and %v, want %q", executable, got, err, want)
		}
	}
}
