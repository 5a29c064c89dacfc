//go:build unix

package changed

import (
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
)

func TestQueryOfTheBaseStopsItsServer(t *testing.T) {
	dir, scratch := fsutil.RealPath(t.TempDir()), t.TempDir()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(fsutil.Write(filepath.Join(dir, "MODULE.bazel"), nil, 0o644))
	for _, command := range []string{"init", "add -A", "commit -m base"} {
		_, err := git.Runner{Dir: dir}.Run(t.Context(), strings.Fields(command)...)
		must(err)
	}
	c, err := Since(t.Context(), dir, "HEAD", config.Options{Tool: provider.Terraform})
	must(err)
	for _, code := range []string{"0", "7"} {
		var bazel graph.Bazel
		bazel.Client, bazel.Stderr = filepath.Join(scratch, code), io.Discard
		must(fsutil.Write(bazel.Client, []byte("#!/bin/sh\necho \"$*\" >>\"$0.log\"\nexit "+code+"\n"), 0o755))
		_, err := c.queryBase(t.Context(), bazel, []string{"//..."})
		calls := fsutil.Load(bazel.Client + ".log")
		startup, _, _ := strings.Cut(calls, " query ")
		isStopped := strings.Contains(calls, "\n"+startup+" shutdown ")
		if (err == nil) != (code == "0") || !isStopped || slices.Contains(strings.Fields(calls), "--batch") {
			t.Errorf("after exit code %s: %v\nwant a query and a shutdown on one server, got:\n%s", code, err, calls)
		}
	}
}
