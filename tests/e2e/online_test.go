package e2e

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tests/harness/workspace"
)

// The module e2e/online with both tools. With ONLINE=1, as in the weekly run of CI, everything comes from the real
// registries and release sites, on all systems. Otherwise the fixture registry plays them.
func TestOnline(t *testing.T) {
	t.Parallel()
	for _, tool := range []string{"terraform", "tofu"} {
		t.Run(tool, func(t *testing.T) {
			t.Parallel()
			testOnline(t, newOnlineProject(t, tool), tool)
		})
	}
}

func testOnline(t *testing.T, p *project, tool string) {
	p.pass("mod", "deps")
	p.pass("build", "--lockfile_mode=error", manifest) // all is recorded
	p.pass("run", "@tf_toolchains//:docs")
	p.pass("test", "--test_output=errors", "//...")
	p.pass("run", "//:root", "--", "apply", "-auto-approve", "-no-color")
	if out := p.pass("run", "//:root", "--", "state", "list").Stdout; !strings.Contains(out, "null_resource.it") {
		t.Errorf("the state has no null_resource.it: %s", out)
	}
	p.pass("run", "//:root", "--", "destroy", "-auto-approve", "-no-color")
	if hasFacts() {
		p.lock(0, []string{"MODULE.bazel.lock is up to date"}, "--check")
	}

	if said := p.pass("run", "@tf_toolchains//:with_mirror", "--", "terragrunt", "--version").Stdout; !strings.Contains(said, "v1.0.6") {
		t.Errorf("another Terragrunt has run: %s", said)
	}

	// Without the rules: the tool itself takes its providers from the folder that Bazel has built.
	const tree = "@tf_toolchains//:mirror_tree"
	p.pass("build", tree)
	p.pass("run", "@tf_toolchains//:"+tool, "--", "-chdir="+p.ws.Dir, "init", "-no-color", "-plugin-dir="+p.outputs(tree)[0])
	p.pass("run", "@tf_toolchains//:"+tool, "--", "-chdir="+p.ws.Dir, "validate", "-no-color")
}

// minimum_release_age also counts from the time at which OpenTofu's registry has discovered a version. No protocol promises that member.
func TestOnlineDiscoveryTimes(t *testing.T) {
	if os.Getenv("ONLINE") == "" {
		t.Skip("needs ONLINE=1, and the public registries")
	}
	type version struct{ Discovered time.Time }
	client := http.Client{Timeout: time.Minute}
	for _, source := range []string{"providers/hashicorp/null", "modules/cloudposse/label/null"} {
		response, err := client.Get("https://registry.opentofu.org/v1/" + source + "/versions")
		if err != nil {
			t.Fatal(err)
		}
		var list struct {
			Versions []version
			Modules  []struct{ Versions []version }
		}
		err = json.NewDecoder(response.Body).Decode(&list)
		response.Body.Close()
		for _, module := range list.Modules {
			list.Versions = append(list.Versions, module.Versions...)
		}
		if !slices.ContainsFunc(list.Versions, func(v version) bool { return !v.Discovered.IsZero() }) {
			t.Errorf("%s: none of %d versions has a discovery time; status %d, error: %v", source, len(list.Versions), response.StatusCode, err)
		}
	}
}

// newOnlineProject copies the module.
func newOnlineProject(t *testing.T, tool string) *project {
	t.Helper()
	var p *project
	online := os.Getenv("ONLINE") != ""
	if !online {
		p = newProject(t, workspace.Module{})
	} else {
		scratch := shortTempDir(t)
		p = &project{t: t, scratch: scratch, ws: &workspace.Workspace{
			Bazel: testtools.RequireBazel(t), Dir: filepath.Join(scratch, "ws"), Env: os.Environ(),
		}}
		p.newOutputBase("o")
	}
	for _, name := range []string{"MODULE.bazel", "BUILD.bazel", "main.tf", "README.md"} {
		p.write(name, string(readFile(t, moduleDir, "e2e", "online", name)))
	}
	p.replace("MODULE.bazel", `"../.."`, strconv.Quote(filepath.ToSlash(moduleDir)))
	if tool == "tofu" {
		p.replace("MODULE.bazel", "use_tofu = False", "use_tofu = True")
	}
	if online { // modules have their own release dates
		p.replace("MODULE.bazel", "use_repo(", "tf.module(source = \"cloudposse/label/null\")\nuse_repo(")
	} else {
		p.serveFixtures(tool)
	}
	return p
}

// serveFixtures offers what the module names, signed with another key.
func (p *project) serveFixtures(tool string) {
	program, host := "", terraformHost
	if tool == "tofu" {
		program, host = testtools.Tofu(p.t), "registry.opentofu.org"
	} else {
		program = testtools.Terraform(p.t)
	}
	p.offer(tool, "1.11.4", program)
	tflint, _ := testtools.TFLint(p.t)
	p.offer("tflint", "0.64.0", tflint)
	p.offer("terraform-docs", "0.20.0", testtools.TerraformDocs(p.t))
	p.reg.Tool("terragrunt").Version("1.0.6", defaultPlatforms) // TestEachDirectoryRunsItsVersion has the real binary
	p.publishNull(host)
	p.write("acme.asc", p.reg.DefaultKey().Armored())
	p.setAttribute(`tool_key = "//:acme.asc"`)
	p.setAttribute(`signers = {"hashicorp/null": ["` + p.reg.DefaultKey().Fingerprint() + `"]}`)
}

// publishNull offers the provider of e2e/online, with its release date.
func (p *project) publishNull(host string) {
	provider := testtools.Provider(p.t)
	null := p.reg.Host(host).Provider("hashicorp/null").Version("3.2.4", defaultPlatforms).Protocols("6.0")
	null.Zip(hostPlatform()).Files(registry.File{Name: null.ExecutableName(), Mode: 0o755, Path: provider})
	p.reg.Host(terraformHost).File("/v2/providers/hashicorp/null",
		[]byte(`{"included": [{"type": "provider-versions", "attributes": {"version": "3.2.4", "published-at": "2025-01-01T00:00:00Z"}}]}`))
	p.reg.Host("api.opentofu.org").File("/registry/docs/providers/hashicorp/null/index.json",
		[]byte(`{"versions": [{"id": "v3.2.4", "published": "2025-01-01T00:00:00Z"}]}`))
}

// shortTempDir returns a folder for an output base. On Windows most programs take paths of 259 characters at most, and
// Bazel's own are long.
func shortTempDir(t *testing.T) string {
	t.Helper()
	if runtime.GOOS != "windows" {
		return t.TempDir()
	}
	dir, err := os.MkdirTemp(`C:\`, "b")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = workspace.RemoveAll(dir) })
	return dir
}
