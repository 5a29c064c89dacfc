package bench

import (
	"archive/zip"
	"compress/flate"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/registry"
	"rules_tf_mirror/tests/testtools"
	"rules_tf_mirror/tests/workspace"
)

const smallProviders = 10

// BenchmarkSecondJob compares two CI jobs that plan a new clone of one root module, with hashicorp/aws and ten small providers.
// One runs `terraform init` and `plan`. The other has a restored content_addressable, no Go and no Bazel server, and runs
// `bazel run … -- plan`. Both find terraform installed, and neither time includes the clone or the restore.
//
//	go test ./tests/bench -run '^$' -bench SecondJob -benchtime 3x -timeout 30m
func BenchmarkSecondJob(b *testing.B) {
	c := newComparison(b)
	var plain, bazel cost
	for b.Loop() {
		c.measure(&plain, c.terraformJob)
		c.measure(&bazel, c.bazelJob)
	}
	if bazel.requests != 0 {
		b.Errorf("the Bazel jobs sent %d requests", bazel.requests)
	}
	for name, total := range map[string]cost{"terraform": plain, "bazel": bazel} {
		b.ReportMetric(total.elapsed.Seconds()/float64(b.N), name+"-s")
		b.ReportMetric(float64(total.requests)/float64(b.N), name+"-requests")
		b.ReportMetric(float64(total.bytes)/1e6/float64(b.N), name+"-MB")
	}
	b.ReportMetric(c.cacheMB(), "cache-MB")
	b.ReportMetric(0, "ns/op")
}

type cost struct {
	elapsed  time.Duration
	requests int
	bytes    int64
}

// comparison has a committed workspace, in which a first job has filled the repository cache.
type comparison struct {
	monorepo
	reg  *registry.Registry
	path string // without Go
}

func newComparison(b *testing.B) *comparison {
	aws, _ := filepath.Glob(filepath.Join(os.Getenv("AWS_MIRROR"), awsSource, "*", hostPlatform, "terraform-provider-aws*"))
	if len(aws) == 0 {
		b.Skip("AWS_MIRROR is not a mirror with hashicorp/aws")
	}
	random, _ := filepath.Glob(filepath.Join(testtools.Providers(b), "*/hashicorp/random/*", hostPlatform, "terraform-provider-*"))
	if len(random) == 0 {
		b.Fatal("PROVIDERS lacks hashicorp/random")
	}
	ws := &workspace.Workspace{
		Bazel: testtools.RequireBazel(b), Dir: b.TempDir(), OutputBase: b.TempDir(), RepositoryCache: b.TempDir(),
		Env: append(os.Environ(), "CHECKPOINT_DISABLE=1"),
	}
	c := &comparison{monorepo: monorepo{B: b, ws: ws}, reg: registry.Start(b)}
	b.Cleanup(func() {
		_ = ws.Shutdown(context.Background())
		c.must(workspace.RemoveAll(ws.OutputBase))
		c.must(workspace.RemoveAll(ws.RepositoryCache))
	})
	c.must(ws.Connect(c.reg))
	path, err := workspace.PathWithoutGo(b.TempDir())
	c.must(err)
	c.path = path

	// hashicorp/aws has no resource, since that would need an account. A plan still starts it, to load its schema.
	required, resources := c.publish("hashicorp/aws", aws[0]), ""
	for i := range smallProviders {
		required += c.publish(fmt.Sprint("acme/small", i), random[0])
		resources += fmt.Sprintf("resource \"random_pet\" \"pet%d\" { provider = small%[1]d }\n", i)
	}
	c.must(ws.Write("live/main.tf", "terraform {\n  backend \"local\" {}\n  required_providers {\n"+required+"  }\n}\n"+resources))
	c.firstJob()
	for _, host := range []string{"registry.terraform.io", "releases.registry.terraform.io"} {
		c.reg.Host(host).SetLatency(latency)
	}
	return c
}

// publish serves a binary as a provider, and returns its line of required_providers.
func (c *comparison) publish(source, binary string) string {
	version := c.reg.Host("registry.terraform.io").Provider(source).Version("1.0.0", []string{hostPlatform})
	in, err := os.Open(binary)
	c.must(err)
	defer in.Close()
	out, err := os.Create(filepath.Join(c.TempDir(), "package.zip"))
	c.must(err)
	archive := zip.NewWriter(out)
	archive.RegisterCompressor(zip.Deflate, func(w io.Writer) (io.WriteCloser, error) { return flate.NewWriter(w, flate.BestSpeed) })
	header := &zip.FileHeader{Name: version.ExecutableName(), Method: zip.Deflate}
	header.SetMode(0o755)
	entry, err := archive.CreateHeader(header)
	c.must(err)
	_, err = io.Copy(entry, in)
	c.must(err)
	c.must(archive.Close())
	c.must(out.Close())
	version.Zip(hostPlatform).RawFile(out.Name())
	return fmt.Sprintf("    %s = { source = %q }\n", filepath.Base(source), source)
}

// firstJob installs the rules, commits both lock files and fills the repository cache.
func (c *comparison) firstJob() {
	checkout, err := filepath.Abs("../..")
	c.must(err)
	_, err = c.ws.Install(c.Context(), checkout)
	c.must(err)
	c.must(c.ws.Append("MODULE.bazel", fmt.Sprintf( // the registry cannot sign as HashiCorp
		"tf.local(terraform = %q)\ntf.download(platforms = [%q], signers = {\"hashicorp/aws\": [%q]})\n",
		testtools.Terraform(c), hostPlatform, c.reg.DefaultKey().Fingerprint())))
	c.terraform(c.ws, "init")
	c.must(os.RemoveAll(c.ws.Path("live/.terraform")))
	c.bazel("run", "//:sync")
	c.bazel("build", "--nobuild", "//...")
	c.must(c.ws.Shutdown(c.Context()))
	c.must(c.ws.Commit(c.Context()))
}

func (c *comparison) terraform(ws *workspace.Workspace, command string) string {
	cmd := exec.CommandContext(c.Context(), testtools.Terraform(c), command, "-no-color")
	cmd.Dir = ws.Path("live")
	cmd.Env = append(c.reg.Env(), "HOME="+c.TempDir(), "CHECKPOINT_DISABLE=1")
	out, err := cmd.CombinedOutput()
	if err != nil {
		c.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return string(out)
}

func (c *comparison) terraformJob(job *workspace.Workspace) (plan string) {
	c.terraform(job, "init")
	return c.terraform(job, "plan")
}

func (c *comparison) bazelJob(job *workspace.Workspace) (plan string) {
	return (&monorepo{B: c.B, ws: job}).bazel("run", "--lockfile_mode=error", "//live:tf", "--", "plan", "-no-color").Stdout
}

// measure adds the cost of a plan in a new job.
func (c *comparison) measure(total *cost, plan func(*workspace.Workspace) string) {
	dir := c.TempDir()
	job, err := c.ws.NewJob(c.Context(), dir)
	c.must(err)
	defer func() {
		_ = job.Shutdown(context.Background())
		c.must(workspace.RemoveAll(dir))
	}()
	c.must(job.Restore(c.ws))
	job.Env = append(job.Env, "PATH="+c.path, "NO_PROXY=", "no_proxy=") // the proxy counts every request
	c.reg.Reset()
	start := time.Now()
	output := plan(job)
	total.elapsed += time.Since(start)
	if want := fmt.Sprintf("%d to add", smallProviders); !strings.Contains(output, want) {
		c.Fatalf("want a plan with %s:\n%s", want, output)
	}
	for _, request := range c.reg.Select(registry.Filter{NotEndpoint: registry.EndpointConnect}) {
		total.requests++
		total.bytes += request.Bytes
	}
}

// cacheMB is the size of what the Bazel job restores.
func (c *comparison) cacheMB() (size float64) {
	files, err := filepath.Glob(filepath.Join(c.ws.Downloads(), "*", "*", "file"))
	c.must(err)
	for _, file := range files {
		info, err := os.Stat(file)
		c.must(err)
		size += float64(info.Size()) / 1e6
	}
	return size
}
