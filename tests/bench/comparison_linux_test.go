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
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/registry"
	"rules_tf_mirror/tests/testtools"
	"rules_tf_mirror/tests/workspace"
)

const (
	smallProviders = 10
	baseBranch     = "base" // the commit before the one that changes all roots
)

// comparison has a committed workspace, in which a first job has filled the cache of each side.
type comparison struct {
	monorepo
	reg       *registry.Registry
	path      string  // without Go
	plugins   ciCache // Terraform's plugin cache
	downloads ciCache // content_addressable of Bazel's repository cache
}

func rootDir(i int) string { return fmt.Sprintf("live/r%02d", i) }

func newComparison(b *testing.B, roots int) *comparison {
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
	stripped := filepath.Join(b.TempDir(), "aws") // as HashiCorp releases it
	c.run(exec.Command("strip", "-o", stripped, aws[0]))
	required, resources := c.publish("hashicorp/aws", stripped), ""
	c.must(os.Remove(stripped))
	for i := range smallProviders {
		required += c.publish(fmt.Sprint("partner/small", i), random[0]) // after aws by name, as null, random and tls are
		resources += fmt.Sprintf("resource \"random_pet\" \"pet%d\" { provider = small%[1]d }\n", i)
	}
	c.firstJob(roots, "terraform {\n  backend \"local\" {}\n  required_providers {\n"+required+"  }\n}\n"+resources)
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

// firstJob installs the rules, commits the roots with their lock files, and saves both caches.
func (c *comparison) firstJob(roots int, configuration string) {
	checkout, err := filepath.Abs("../..")
	c.must(err)
	_, err = c.ws.Install(c.Context(), checkout)
	c.must(err)
	c.must(c.ws.Append("MODULE.bazel", fmt.Sprintf( // the registry cannot sign as HashiCorp
		"tf.local(terraform = %q)\ntf.download(platforms = [%q], signers = {\"hashicorp/aws\": [%q]})\n",
		testtools.Terraform(c), hostPlatform, c.reg.DefaultKey().Fingerprint())))
	first := c.ws.Path(rootDir(0))
	c.must(c.ws.Write(rootDir(0)+"/main.tf", configuration))
	plugins := c.TempDir()
	c.run(c.script(first, append(c.terraformEnv(), "TF_PLUGIN_CACHE_DIR="+plugins), `"$TERRAFORM" init`))
	c.plugins = saveCache(c.B, plugins)
	c.must(os.RemoveAll(plugins))
	c.must(os.RemoveAll(filepath.Join(first, ".terraform")))
	for i := 1; i < roots; i++ {
		c.must(os.CopyFS(c.ws.Path(rootDir(i)), os.DirFS(first)))
	}
	c.bazel("run", "//:sync")
	c.bazel("build", "--nobuild", "//...")
	c.must(c.ws.Shutdown(c.Context()))
	c.downloads = saveCache(c.B, c.ws.Downloads())
	c.must(c.ws.Commit(c.Context()))
	c.run(exec.Command("git", "-C", c.ws.Dir, "branch", baseBranch))
	for i := range roots {
		c.must(c.ws.Append(rootDir(i)+"/main.tf", "output \"pet\" { value = random_pet.pet0.id }\n"))
	}
	c.must(c.ws.Commit(c.Context()))
}

func (c *comparison) run(cmd *exec.Cmd) string {
	out, err := cmd.CombinedOutput()
	if err != nil {
		c.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return string(out)
}

// script returns a command that runs as a step of GitHub Actions does.
func (c *comparison) script(dir string, env []string, text string) *exec.Cmd {
	cmd := exec.CommandContext(c.Context(), "bash", "-eo", "pipefail", "-c", text)
	cmd.Dir = dir
	cmd.Env = env
	return cmd
}

func (c *comparison) terraformEnv() []string {
	return append(c.reg.Env(), "HOME="+c.TempDir(), "CHECKPOINT_DISABLE=1", "TERRAFORM="+testtools.Terraform(c))
}

// newJob returns a clone in a new home directory, and a function that removes both.
func (c *comparison) newJob() (job *workspace.Workspace, home string, remove func()) {
	home = c.TempDir()
	job, err := c.ws.NewJob(c.Context(), home)
	c.must(err)
	return job, home, func() { c.must(workspace.RemoveAll(home)) }
}

// terraformJob plans the first roots, one on each core. It installs from the restored plugin cache with -plugin-dir, which is
// faster than TF_PLUGIN_CACHE_DIR, and asks no registry.
func (c *comparison) terraformJob(roots int) cost {
	job, home, remove := c.newJob()
	defer remove()
	plugins := filepath.Join(home, "plugins")
	var dirs []string
	for i := range roots {
		dirs = append(dirs, rootDir(i))
	}
	plan := fmt.Sprintf(`cd "$0" && "$TERRAFORM" init -no-color -plugin-dir=%q && "$TERRAFORM" plan -no-color`, plugins)
	script := fmt.Sprintf("echo %s | xargs -n 1 -P %d sh -c '%s'", strings.Join(dirs, " "), runtime.NumCPU(), plan)
	total := c.measure(job.Dir, c.terraformEnv(), c.plugins.restoreStep(plugins)+script)
	total.restored = c.plugins.bytes
	return total
}

// bazelJob runs a script that writes ~/.bazelrc and calls `bazel`. Bazel itself keeps the real HOME, where it may be installed.
func (c *comparison) bazelJob(script string, variables ...string) cost {
	job, home, remove := c.newJob()
	defer remove()
	job.RepositoryCache = filepath.Join(home, ".cache/bazel-downloads")
	launcher := filepath.Join(home, "bin", "bazel")
	c.must(os.Mkdir(filepath.Dir(launcher), 0o755))
	text := fmt.Sprintf("#!/bin/sh\nHOME=%q exec %q --nohome_rc --bazelrc=%q --output_base=%q \"$@\"\n",
		os.Getenv("HOME"), job.Bazel, filepath.Join(home, ".bazelrc"), job.OutputBase)
	c.must(os.WriteFile(launcher, []byte(text), 0o755))
	c.must(os.WriteFile(filepath.Join(home, ".bazelrc"), []byte("startup "+strings.Join(job.Startup, " ")+"\n"), 0o644))
	defer func() { _ = job.Shutdown(context.Background()) }()

	env := append(job.Env, "HOME="+home, "RUNNER_TEMP="+home, "BAZEL="+launcher, "PATH="+filepath.Dir(launcher)+":"+c.path,
		"NO_PROXY=", "no_proxy=") // the proxy counts every request
	total := c.measure(job.Dir, append(env, variables...), c.downloads.restoreStep(job.Downloads())+script)
	total.restored = c.downloads.bytes
	pid, err := os.ReadFile(filepath.Join(job.OutputBase, "server", "server.pid.txt"))
	c.must(err)
	total.add(c.usage(strings.TrimSpace(string(pid)))) // the server is no child of the script
	return total
}

// measure runs the script of a job.
func (c *comparison) measure(dir string, env []string, script string) cost {
	// The counters of a shell include those of its finished children.
	counters := filepath.Join(c.TempDir(), "io")
	cmd := c.script(dir, env, fmt.Sprintf("(%s\n)\necho \"$(</proc/$$/io)\" >%q", script, counters))
	c.reg.Reset()
	start := time.Now()
	output := c.run(cmd)
	total := cost{
		elapsed: time.Since(start), cpu: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), read: c.bytesRead(counters),
		plans: strings.Count(output, fmt.Sprintf("Plan: %d to add", smallProviders)),
	}
	total.requests = c.reg.Count(registry.Filter{NotEndpoint: registry.EndpointConnect})
	return total
}

// usage returns what a running process and its finished children have used.
func (c *comparison) usage(pid string) cost {
	const tick = 10 * time.Millisecond
	stat, err := os.ReadFile(filepath.Join("/proc", pid, "stat"))
	c.must(err)
	total := cost{read: c.bytesRead(filepath.Join("/proc", pid, "io"))}
	afterName := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	for _, field := range afterName[11:15] { // utime, stime, cutime and cstime
		ticks, err := strconv.Atoi(field)
		c.must(err)
		total.cpu += time.Duration(ticks) * tick
	}
	return total
}

// bytesRead reads a file in the format of /proc/PID/io.
func (c *comparison) bytesRead(file string) (count int64) {
	text, err := os.ReadFile(file)
	c.must(err)
	_, err = fmt.Sscanf(string(text), "rchar: %d", &count)
	c.must(err)
	return count
}
