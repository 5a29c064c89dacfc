package bench

import (
	"os"
	"os/exec"
	"testing"
	"time"

	"rules_tf_mirror/tests/harness/testtools"
)

// BenchmarkLauncher alternates `bazel run … -- plan` on a warm server with plain `terraform plan` in the same directory,
// and reports the medians.
func BenchmarkLauncher(b *testing.B) {
	b.Setenv("CHECKPOINT_DISABLE", "1")
	m := newMonorepo(b, "random", randomProvider(b))
	m.must(m.ws.Write("live/main.tf", `resource "random_pet" "it" {}`))
	m.must(m.ws.Write("live/BUILD.bazel", `load("@rules_tf_mirror//tf:defs.bzl", "tf_module", "tf_root_module")
tf_module(name = "live")
tf_root_module(name = "tf", module = ":live")`))
	terraform := func(args ...string) time.Duration {
		cmd := exec.CommandContext(b.Context(), testtools.Terraform(b), args...)
		cmd.Dir, cmd.Env, cmd.Stderr = m.ws.Path("live"), []string{"HOME=" + b.TempDir(), "CHECKPOINT_DISABLE=1"}, os.Stderr
		start := time.Now()
		m.must(cmd.Run())
		return time.Since(start)
	}
	terraform("init", "-plugin-dir=../mirror")
	for range 10 {
		m.bazel("run", "//live:tf", "--", "plan")
	}
	var plain, bazel, build []time.Duration
	for b.Loop() {
		plain, bazel = append(plain, terraform("plan")), append(bazel, m.bazel("run", "//live:tf", "--", "plan").Elapsed)
		build = append(build, m.bazel("build", "//live:tf").Elapsed)
	}
	b.ReportMetric(median(plain), "plain-s")
	b.ReportMetric(median(bazel)-median(plain), "added-s")
	b.ReportMetric(median(build), "null-build-s") // Bazel's own share
	b.ReportMetric(0, "ns/op")
}
