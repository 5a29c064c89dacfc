package bench

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tests/harness/workspace"
)

// comparison is a repository that the plain tools and Bazel both work in, with a registry and an S3 server. A first job fills
// the cache of each side: see savePlugins and saveDownloads.
type comparison struct {
	monorepo
	reg       *registry.Registry
	s3        *testtools.S3
	archives  string  // a directory with the published packages
	tools     string  // a directory with the programs that both sides find installed
	path      string  // those, and all others but Go
	planned   string  // what each plan must print
	plugins   ciCache // Terraform's plugin cache
	downloads ciCache // content_addressable of Bazel's repository cache
}

func newComparison(b *testing.B, planned string) *comparison {
	testtools.Optional(b, "AWS_MIRROR")
	ws := &workspace.Workspace{
		Bazel: testtools.RequireBazel(b), Dir: b.TempDir(), OutputBase: b.TempDir(), RepositoryCache: b.TempDir(),
		Env: append(os.Environ(), "CHECKPOINT_DISABLE=1"),
	}
	c := &comparison{B: b, ws: ws, s3: testtools.StartIsolatedS3(b), tools: b.TempDir(), planned: planned}
	c.archives = b.TempDir()
	c.reg = registry.Start(b) // now that loopback is up
	b.Cleanup(func() {
		_ = ws.Shutdown(context.Background())
		c.must(workspace.RemoveAll(ws.OutputBase))
		c.must(workspace.RemoveAll(ws.RepositoryCache))
	})
	c.must(ws.Connect(c.reg))
	c.must(os.Symlink(testtools.Terraform(b), filepath.Join(c.tools, "terraform")))
	others, err := workspace.PathWithoutGo(b.TempDir())
	c.must(err)
	c.path = c.tools + ":" + others
	return c
}

// in returns the comparison for a sub-benchmark.
func (c comparison) in(b *testing.B) *comparison {
	c.B = b
	return &c
}

// publish serves a binary as a provider, and returns its line of required_providers.
func (c *comparison) publish(source, binary string) string {
	version := c.reg.Host("registry.terraform.io").Provider(source).Version("1.0.0", []string{hostPlatform})
	c.pack(binary, version.ExecutableName(), c.archiveOf(source))
	version.Zip(hostPlatform).RawFile(c.archiveOf(source))
	return fmt.Sprintf("    %s = { source = %q }\n", filepath.Base(source), source)
}

func (c *comparison) archiveOf(source string) string { return filepath.Join(c.archives, source+".zip") }

// savePlugins initializes directories, which writes their lock files, runs a script in each, and saves the plugin cache.
func (c *comparison) savePlugins(script string, dirs ...string) {
	plugins := c.TempDir()
	env := append(c.environ(c.reg.Env(), c.TempDir()), "TF_PLUGIN_CACHE_DIR="+plugins)
	for _, dir := range dirs {
		c.run(c.script(c.ws.Path(dir), env, "terraform init\n"+script+"\nrm -r .terraform"))
	}
	c.plugins = saveCache(c.B, plugins)
	c.must(os.RemoveAll(plugins))
}

// install sets up the rules, with more attributes of tf.download.
func (c *comparison) install(attributes string) {
	checkout, err := filepath.Abs("../..")
	c.must(err)
	_, err = c.ws.Install(c.Context(), checkout)
	c.must(err)
	c.must(c.ws.Append("MODULE.bazel", fmt.Sprintf( // the registry cannot sign as HashiCorp
		"tf.local(terraform = %q)\ntf.download(platforms = [%q], signers = {\"registry.terraform.io/hashicorp\": [%q]}, %s)\n",
		testtools.Terraform(c), hostPlatform, c.reg.DefaultKey().Fingerprint(), attributes)))
}

// lockAndFill commits a lock, and returns the cache with all its packages.
func (c *comparison) lockAndFill() ciCache {
	c.bazel("run", "//:providers_lock")
	c.bazel("build", "--@rules_tf_mirror//tf:on_demand", "@tf_toolchains//:bundle", "@tf_toolchains//:with_mirror")
	c.saveDownloads()
	return c.downloads
}

// saveDownloads saves Bazel's cache, and commits everything.
func (c *comparison) saveDownloads() {
	c.must(c.ws.Shutdown(c.Context()))
	c.downloads = saveCache(c.B, c.ws.Downloads())
	c.must(c.ws.Commit(c.Context()))
}

// environ completes the environment of a job. The registry's proxy counts every request that does not go to S3.
func (c *comparison) environ(base []string, home string) []string {
	return append(append(base, c.s3.Environ()...), "HOME="+home, "PATH="+filepath.Join(home, "bin")+":"+c.path,
		"CHECKPOINT_DISABLE=1", "NO_PROXY=127.0.0.1", "no_proxy=127.0.0.1")
}

// script returns a command that runs as a step of GitHub Actions does.
func (c *comparison) script(dir string, env []string, text string) *exec.Cmd {
	cmd := exec.CommandContext(c.Context(), "bash", "-eo", "pipefail", "-c", text)
	cmd.Dir = dir
	cmd.Env = env
	return cmd
}
