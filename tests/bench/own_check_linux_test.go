package bench

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"rules_tf_mirror/tests/harness/testtools"
)

// BenchmarkOwnCheck alternates conftest alone with the executable of a test that runs it, and with `bazel test`. It reports
// the medians.
func BenchmarkOwnCheck(b *testing.B) {
	conftest := testtools.Optional(b, "CONFTEST")
	m := newMonorepo(b, "aws", "testdata/aws/main.tf") // the provider is never started
	m.must(os.CopyFS(m.ws.Path("live"), os.DirFS("testdata/aws")))
	m.must(os.Symlink(conftest, m.ws.Path("live/conftest")))
	m.must(m.ws.Write("live/policy.rego", "package main\n\ndeny contains \"no\" if input.resource.aws_db_instance.forbidden\n"))
	m.must(m.ws.Write("live/BUILD.bazel", `load("@rules_tf_mirror//tf:defs.bzl", "tf_check", "tf_module")
tf_check(name = "own", tool = "conftest", args = ["test", "--policy=$(rootpath policy.rego)", "main.tf"], data = ["policy.rego"])
tf_module(name = "live", checks = [":own"], data = [])`))
	run := func(program string, args ...string) time.Duration {
		cmd := exec.CommandContext(b.Context(), program, args...)
		cmd.Dir = m.ws.Path("live")
		cmd.Stderr = os.Stderr
		start := time.Now()
		m.must(cmd.Run())
		return time.Since(start)
	}
	for range 10 {
		m.bazel("test", "--nocache_test_results", "//live:live.own")
	}
	var alone, check, uncached, cached []time.Duration
	for b.Loop() {
		alone = append(alone, run(conftest, "test", "--policy=policy.rego", "main.tf"))
		check = append(check, run(filepath.Join(m.ws.Dir, "bazel-bin/live/live.own")))
		uncached = append(uncached, m.bazel("test", "--nocache_test_results", "//live:live.own").Elapsed)
		cached = append(cached, m.bazel("test", "//live:live.own").Elapsed)
	}
	b.ReportMetric(median(alone), "tool-s")
	b.ReportMetric(median(check)-median(alone), "added-s")
	b.ReportMetric(median(uncached)-median(cached)-median(alone), "added-with-sandbox-s")
	b.ReportMetric(median(cached), "cached-s") // Bazel's own share of any command
	b.ReportMetric(0, "ns/op")
}
