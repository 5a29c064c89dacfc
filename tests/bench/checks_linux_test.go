package bench

import (
	"archive/zip"
	"compress/flate"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tests/harness/workspace"
)

const (
	hostPlatform = runtime.GOOS + "_" + runtime.GOARCH
	parallelism  = 2
)

var moduleCount = flag.Int("modules", 10, "number of modules in BenchmarkAWS")

// BenchmarkAWS compares `bazel test` of some modules with plain terraform in initialized directories. $AWS_MIRROR is an unpacked
// filesystem mirror with hashicorp/aws. Memory is the peak sum of resident sets; the Bazel server's is reported separately.
func BenchmarkAWS(b *testing.B) {
	m := newMonorepo(b, "aws", awsProvider(b))
	modules := m.addModules("aws", *moduleCount)
	plain := b.TempDir() // neither command writes to it, so it stands for the directories of all modules
	m.must(os.CopyFS(plain, os.DirFS("testdata/aws")))
	terraform := func(times int, args ...string) {
		var group errgroup.Group
		group.SetLimit(parallelism)
		for range times {
			cmd := exec.CommandContext(b.Context(), testtools.Terraform(b), args...)
			cmd.Dir, cmd.Stderr, cmd.Env = plain, os.Stderr, []string{"HOME=" + plain, "CHECKPOINT_DISABLE=1"}
			group.Go(cmd.Run)
		}
		m.must(group.Wait())
	}
	bazel := func(check string) time.Duration {
		args := []string{"--nocache_test_results", fmt.Sprint("--local_test_jobs=", parallelism)}
		for _, label := range modules {
			args = append(args, label+"."+check)
		}
		return m.bazel("test", args...).Elapsed
	}
	terraform(1, "init", "-plugin-dir="+m.ws.Path("mirror"))
	b.ReportMetric(m.bazel("build", "--nobuild", "//aws/...").Elapsed.Seconds(), "fetch-s")
	server, err := strconv.Atoi(strings.TrimSpace(m.bazel("info", "server_pid").Stdout))
	m.must(err)
	for _, check := range []string{"validate", "test"} {
		b.ReportMetric(bazel(check).Seconds(), check+"-first-s")
		syscall.Sync() // of the unpacked providers
		plainSeconds, plainMB := observe(os.Getpid(), b.N, func() { terraform(len(modules), check) })
		bazelSeconds, bazelMB := observe(server, 3*b.N, func() { bazel(check) })
		for unit, value := range map[string]float64{
			"plain-s": plainSeconds, "plain-MB": plainMB, "bazel-s": bazelSeconds, "bazel-MB": bazelMB,
			"speedup": plainSeconds / bazelSeconds,
		} {
			b.ReportMetric(value, check+"-"+unit)
		}
	}
	serverMB, _ := testtools.ResidentMB(server)
	b.ReportMetric(serverMB, "server-MB")
	b.ReportMetric(0, "ns/op")
}

// BenchmarkAnalysis loads and analyzes new modules with three checks each, in a server that has fetched all repositories.
func BenchmarkAnalysis(b *testing.B) {
	m := newMonorepo(b, "aws", "testdata/aws/main.tf") // the provider is never started
	for _, count := range sizes(1, 100, 1000) {
		dir := fmt.Sprint("size", count)
		m.addModules(dir, count)
		if elapsed := m.bazel("build", "--nobuild", "//"+dir+"/...").Elapsed; count > 1 {
			b.ReportMetric(elapsed.Seconds(), fmt.Sprintf("s/%d-modules", count))
		}
	}
	b.ReportMetric(0, "ns/op")
}

// monorepo is a workspace whose filesystem mirror has one binary as a provider of hashicorp.
type monorepo struct {
	*testing.B
	ws *workspace.Workspace
}

func newMonorepo(b *testing.B, name, binary string) *monorepo {
	ws := &workspace.Workspace{Bazel: testtools.RequireBazel(b), Dir: b.TempDir(), OutputBase: b.TempDir(), Env: os.Environ()}
	ws.RepositoryCache, ws.Startup = b.TempDir(), []string{"--max_idle_secs=900"}
	m := &monorepo{b, ws}
	b.Cleanup(func() {
		m.must(errors.Join(ws.Shutdown(context.Background()), workspace.RemoveAll(ws.OutputBase), workspace.RemoveAll(ws.RepositoryCache)))
	})
	source, err := filepath.Abs("../..")
	m.must(err)
	m.must(ws.Write("MODULE.bazel", workspace.Module{
		Source: source, Mirror: []string{"hashicorp/" + name + ":1.0.0"}, Register: true,
		Attrs: []string{fmt.Sprintf("platforms = [%q]", hostPlatform)},
		Deps: []string{
			`tf.source(filesystem_mirror = "//mirror:BUILD.bazel")`,
			fmt.Sprintf("tf.local(terraform = %q)", testtools.Terraform(b)),
			`helper = use_extension("@rules_tf_mirror//tf:extensions.bzl", "tfmirror")`,
			fmt.Sprintf(`helper.local(binary = "//:tfmirror", platform = %q)`, hostPlatform),
		},
	}.String()))
	testtools.CopyProgram(b, testtools.Helper(b), ws.Path("tfmirror"))
	m.must(ws.Write("BUILD.bazel", `exports_files(["tfmirror"])`))
	m.must(ws.Write("mirror/BUILD.bazel", ""))
	executable := "terraform-provider-" + name
	archive := fmt.Sprintf("mirror/registry.terraform.io/hashicorp/%s/%s_1.0.0_%s.zip", name, executable, hostPlatform)
	m.pack(binary, executable, ws.Path(archive))
	return m
}

func (m *monorepo) must(err error) {
	m.Helper()
	if err != nil {
		m.Fatal(err)
	}
}

func (m *monorepo) run(cmd *exec.Cmd) {
	m.Helper()
	if out, err := cmd.CombinedOutput(); err != nil {
		m.Fatalf("%s: %v\n%s", cmd, err, out)
	}
}

// awsProvider returns the binary without its debug symbols, as HashiCorp releases it. With them, plain terraform would have a third
// more to hash in each command.
func awsProvider(b *testing.B) string { return strip(b, testtools.AWSProvider(b)) }

// strip returns a copy of a binary without its debug symbols.
func strip(b *testing.B, binary string) string {
	stripped := filepath.Join(b.TempDir(), filepath.Base(binary))
	if out, err := exec.CommandContext(b.Context(), "strip", "-o", stripped, binary).CombinedOutput(); err != nil {
		b.Fatalf("strip: %v\n%s", err, out)
	}
	return stripped
}

func randomProvider(b *testing.B) string {
	found, _ := filepath.Glob(filepath.Join(testtools.Providers(b), "*/hashicorp/random/*", hostPlatform, "terraform-provider-*"))
	if len(found) == 0 {
		b.Fatal("PROVIDERS lacks hashicorp/random")
	}
	return found[0]
}

// pack writes a provider package.
func (m *monorepo) pack(binary, name, path string) {
	in, err := os.Open(binary)
	m.must(errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o755)))
	out, err := os.Create(path)
	m.must(err)
	archive, header := zip.NewWriter(out), &zip.FileHeader{Name: name, Method: zip.Deflate}
	archive.RegisterCompressor(zip.Deflate, func(w io.Writer) (io.WriteCloser, error) { return flate.NewWriter(w, flate.BestSpeed) })
	header.SetMode(0o755)
	entry, err := archive.CreateHeader(header)
	m.must(err)
	_, err = io.Copy(entry, in)
	m.must(errors.Join(err, archive.Close(), out.Close(), in.Close()))
}

func (m *monorepo) addModules(parent string, count int) (labels []string) {
	for i := range count {
		dir := fmt.Sprintf("%s/m%d", parent, i)
		m.must(os.CopyFS(m.ws.Path(dir), os.DirFS("testdata/aws")))
		m.must(m.ws.Write(dir+"/BUILD.bazel", `load("@rules_tf_mirror//tf:defs.bzl", "tf_module")
tf_module(name = "module", providers = ["hashicorp/aws:1.0.0"])`))
		labels = append(labels, "//"+dir+":module")
	}
	return labels
}

func (m *monorepo) bazel(command string, args ...string) workspace.Result {
	result, err := m.ws.Run(m.Context(), command, args...)
	if err != nil || result.ExitCode != 0 {
		m.Fatal(err, result)
	}
	return result
}

// observe returns the mean duration of some runs, and the peak memory of a process's descendants meanwhile.
func observe(pid, runs int, run func()) (seconds, peakMB float64) {
	start := time.Now()
	peakMB = testtools.PeakMB(pid, func() {
		for range runs {
			run()
		}
	})
	return time.Since(start).Seconds() / float64(runs), peakMB
}

func median(times []time.Duration) float64 {
	return slices.Sorted(slices.Values(times))[len(times)/2].Seconds()
}
