//go:build unix

package e2e

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tests/harness/workspace"
)

// A CI job has a new output base, in which git_override clones the sources again. With Go's caches it compiles nothing.
func TestGitOverrideCompilesOnce(t *testing.T) {
	t.Parallel()
	p := newSourceProject(t, workspace.Module{})
	remote := filepath.Join(p.scratch, "remote")
	commitCheckout(t, remote)
	p.write("../remote/tools/tfmirror/unique.go", "package main\n\n// "+rand.Text()+"\n") // so that the first job compiles
	run(t, remote, nil, "git", "add", "--all")
	run(t, remote, nil, "git", "commit", "--quiet", "--message=unique")
	commit := strings.TrimSpace(run(t, remote, nil, "git", "rev-parse", "HEAD"))
	p.replace("MODULE.bazel", "local_path_override(", "git_override(")
	p.replace("MODULE.bazel", fmt.Sprintf("path = %q", moduleDir), fmt.Sprintf("remote = %q, commit = %q", remote, commit))

	realGo, err := exec.LookPath("go")
	if err != nil {
		t.Fatal(err)
	}
	bin := t.TempDir()
	testtools.WriteScript(t, bin+"/go", fmt.Sprintf("#!/bin/sh\nGOFLAGS=\"$GOFLAGS -v\" exec %q \"$@\" 2>%q\n", realGo, p.ws.Path("compiled")))
	p.setEnv("PATH=" + bin + ":" + os.Getenv("PATH"))
	compiled := func() string {
		p.write("compiled", "go did not run")
		p.pass("run", "@rules_tf_mirror//tools:tfmirror", "--", "--version")
		return p.read("compiled")
	}

	if first := compiled(); !strings.Contains(first, "rules_tf_mirror/tools/tfmirror\n") {
		t.Fatalf("the first job did not compile the helper: %q", first)
	}
	p.newOutputBase("second")
	if second := compiled(); second != "" {
		t.Errorf("the second job compiled: %q", second)
	}
}
