package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tests/harness/workspace"
)

// The platforms that are resolved when a tag names none.
var defaultPlatforms = registry.Platforms("darwin_amd64", "darwin_arm64", "linux_amd64", "linux_arm64", "windows_amd64")

const (
	terraformHost = "registry.terraform.io"
	acmeHost      = "registry.acme.dev"
	extensionName = "//tf:extensions.bzl%tf_repositories"

	mirror   = "@tf_toolchains//:mirror"
	manifest = "@tf_toolchains//:manifest.json" // building it evaluates the extension and fetches no package
)

// lockBuild is a BUILD file with the lock target; %s is for more attributes.
const lockBuild = `load("@rules_tf_mirror//tf:defs.bzl", "tf_providers_lock")

tf_providers_lock(name = "providers_lock"%s)
`

func hostPlatform() string { return runtime.GOOS + "_" + runtime.GOARCH }

// project is one workspace, the registry it uses and the directory that holds both.
type project struct {
	t       *testing.T
	reg     *registry.Registry
	ws      *workspace.Workspace
	scratch string
}

// newProject makes a workspace with the module text and a lock target. The registry has the providers of stock.
// The workspace uses the helper that all tests share, which saves linking it in every output base.
func newProject(t *testing.T, module workspace.Module) *project {
	t.Helper()
	if runtime.GOOS == "windows" { // the binary would need the suffix .exe
		return newSourceProject(t, module)
	}
	module.Deps = append(slices.Clone(module.Deps),
		`prebuilt = use_extension("@rules_tf_mirror//tf:extensions.bzl", "tfmirror")`,
		fmt.Sprintf(`prebuilt.local(binary = "//prebuilt:tfmirror", platform = %q)`, hostPlatform()))
	p := newSourceProject(t, module)
	p.write("prebuilt/BUILD.bazel", `exports_files(["tfmirror"])`+"\n")
	p.write("prebuilt/.gitignore", "tfmirror\n")
	// A symlink would dangle in the sandbox, which has its own /tmp.
	testtools.CopyProgram(t, testtools.Helper(t), p.ws.Path("prebuilt/tfmirror"))
	return p
}

// newSourceProject is like newProject, but Bazel builds the helper from source.
func newSourceProject(t *testing.T, module workspace.Module) *project {
	t.Helper()
	bazel := testtools.RequireBazel(t)
	requireFacts(t)
	reg := registry.Start(t)
	stock(reg)
	scratch := t.TempDir()
	p := &project{t: t, reg: reg, scratch: scratch}
	p.ws = &workspace.Workspace{
		Bazel:           bazel,
		Dir:             filepath.Join(scratch, "ws"),
		RepositoryCache: filepath.Join(scratch, "repository_cache"),
		Env:             environment(scratch),
		Startup:         workspace.ShortLived(),
		Flags:           strings.Fields(os.Getenv("BAZEL_FLAGS")),
	}
	if err := p.ws.Connect(reg); err != nil {
		t.Fatal(err)
	}
	if module.Source == "" {
		module.Source = moduleDir
	}
	p.write("MODULE.bazel", module.String())
	p.write("BUILD.bazel", fmt.Sprintf(lockBuild, ""))
	p.newOutputBase("first")
	return p
}

// stock fills the registry with what most tests use: acme/random at three versions, acme/null, and acme/widget on a
// host that has to be discovered. All are signed by reg.DefaultKey(), which may not sign for official namespaces.
func stock(reg *registry.Registry) {
	host := reg.Host(terraformHost)
	for _, version := range []string{"3.1.0", "3.1.3", "3.3.2"} {
		host.Provider("acme/random").Version(version, defaultPlatforms)
	}
	host.Provider("acme/null").Version("3.2.1", defaultPlatforms)
	reg.Host(acmeHost).Provider("acme/widget").Version("1.4.0", defaultPlatforms)
}

// writeHello adds the target //hello, which needs no provider. Like most targets it asks for a toolchain, so Bazel
// looks at all that are registered.
func (p *project) writeHello() {
	p.t.Helper()
	p.write("hello/hello.bzl", `def _impl(ctx):
    out = ctx.actions.declare_file("hello.txt")
    ctx.actions.write(out, "hello")
    return DefaultInfo(files = depset([out]))

hello = rule(_impl, toolchains = [config_common.toolchain_type("//hello:toolchain", mandatory = False)])
`)
	p.write("hello/BUILD.bazel", `load(":hello.bzl", "hello")

hello(name = "hello")

toolchain_type(name = "toolchain")
`)
}

// environment is what Bazel and the tools get besides the registry's variables.
func environment(scratch string) []string {
	env := isolate.Environ(filepath.Join(scratch, "home"), goEnv...)
	for _, name := range []string{"GOGC", "GOMEMLIMIT", "JAVA_HOME"} {
		if value, ok := os.LookupEnv(name); ok {
			env = append(env, name+"="+value)
		}
	}
	return env
}

func inspect(t *testing.T, bazel string) workspace.Installation {
	t.Helper()
	installation, err := workspace.Inspect(bazel)
	if err != nil {
		t.Fatal(err)
	}
	return installation
}

// setDown makes every host of stock dead, those that serve its packages too, or alive again.
func (p *project) setDown(down bool) {
	for _, host := range []string{terraformHost, acmeHost} {
		p.reg.Host(host).SetDown(down)
		p.reg.Host("releases." + host).SetDown(down)
	}
}

// useDefaultServer removes the startup options that make a server cheaper.
func (p *project) useDefaultServer() {
	p.ws.Startup = slices.DeleteFunc(p.ws.Startup, func(option string) bool { return slices.Contains(workspace.ShortLived(), option) })
}

// setEnv adds a variable to the environment of the following commands.
func (p *project) setEnv(assignment string) { p.ws.Env = append(p.ws.Env, assignment) }

// newOutputBase continues with a new server and an empty output base.
func (p *project) newOutputBase(name string) {
	p.t.Helper()
	if p.ws.OutputBase != "" {
		p.shutdown()
	}
	dir := filepath.Join(p.scratch, "output_base_"+name)
	p.ws.OutputBase = dir
	p.t.Cleanup(func() {
		other := p.ws.WithOutputBase(dir)
		if _, err := os.Stat(dir); err == nil {
			_ = other.Shutdown(context.Background())
		}
		if err := workspace.RemoveAll(dir); err != nil {
			p.t.Errorf("removing the output base: %v", err)
		}
	})
}

func (p *project) shutdown() {
	p.t.Helper()
	if err := p.ws.Shutdown(p.t.Context()); err != nil {
		p.t.Fatal(err)
	}
}

func (p *project) must(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

func (p *project) write(name, text string) {
	p.t.Helper()
	if err := p.ws.Write(name, text); err != nil {
		p.t.Fatal(err)
	}
}

func (p *project) read(name string) string {
	p.t.Helper()
	data, err := os.ReadFile(p.ws.Path(name))
	if err != nil {
		p.t.Fatal(err)
	}
	return string(data)
}

// replace substitutes text in a file of the workspace; not finding it fails the test.
func (p *project) replace(name, old, new string) {
	p.t.Helper()
	text := p.read(name)
	if !strings.Contains(text, old) {
		p.t.Fatalf("%s does not contain %q:\n%s", name, old, text)
	}
	p.write(name, strings.ReplaceAll(text, old, new))
}

// setAttribute adds an attribute to the tag in MODULE.bazel.
func (p *project) setAttribute(text string) {
	p.t.Helper()
	p.replace("MODULE.bazel", "tf.download(", "tf.download(\n    "+text+",")
}

// bazel runs a command and returns what it left.
func (p *project) bazel(command string, args ...string) workspace.Result {
	p.t.Helper()
	result, err := p.ws.Run(p.t.Context(), command, args...)
	if err != nil {
		p.t.Fatal(err)
	}
	// Bazel is told not to use colours, so an escape is foreign text that nobody has cleaned.
	if strings.Contains(result.Stdout+result.Stderr, "\x1b") {
		p.t.Errorf("a terminal escape is printed: %q", result.Stdout+result.Stderr)
	}
	return result
}

// pass runs a command that must succeed.
func (p *project) pass(command string, args ...string) workspace.Result {
	p.t.Helper()
	result := p.bazel(command, args...)
	if result.ExitCode != 0 {
		p.t.Fatalf("want exit code 0: %s", result)
	}
	return result
}

// fail runs a command that must fail and print all of the texts.
func (p *project) fail(texts []string, command string, args ...string) workspace.Result {
	p.t.Helper()
	result := p.bazel(command, args...)
	if result.ExitCode == 0 {
		p.t.Fatalf("want a failure: %s", result)
	}
	for _, text := range texts {
		if !strings.Contains(result.Stderr+result.Stdout, text) {
			p.t.Errorf("the output does not contain %q: %s", text, result)
		}
	}
	return result
}

// lock runs the lock target with arguments and wants an exit code and texts in what it prints.
func (p *project) lock(exitCode int, texts []string, args ...string) workspace.Result {
	p.t.Helper()
	result := p.bazel("run", append([]string{"//:providers_lock", "--"}, args...)...)
	if result.ExitCode != exitCode {
		p.t.Fatalf("want exit code %d: %s", exitCode, result)
	}
	for _, text := range texts {
		if !strings.Contains(result.Stderr+result.Stdout, text) {
			p.t.Errorf("the output does not contain %q: %s", text, result)
		}
	}
	return result
}

// lockfile returns the lockfile's bytes.
func (p *project) lockfile() string { p.t.Helper(); return p.read("MODULE.bazel.lock") }

// facts returns the facts of the extension in the workspace's lockfile.
func (p *project) facts() map[string]map[string]any {
	p.t.Helper()
	var lock struct {
		Facts map[string]map[string]map[string]any `json:"facts"`
	}
	if err := json.Unmarshal([]byte(p.lockfile()), &lock); err != nil {
		p.t.Fatal(err)
	}
	for id, facts := range lock.Facts {
		if strings.HasSuffix(id, extensionName) {
			return facts
		}
	}
	return nil
}

// wantRequests compares the number of requests by endpoint, and starts a new count.
func (p *project) wantRequests(want map[string]int) {
	p.t.Helper()
	got := p.reg.Counts()
	delete(got, registry.EndpointConnect)
	if diff := cmp.Diff(want, got); diff != "" {
		p.t.Errorf("requests (-want +got):\n%s", diff)
	}
	p.reg.Reset()
}

// wantSilence fails if anything at all reached the proxy or the registry, and starts a new count.
func (p *project) wantSilence() {
	p.t.Helper()
	for _, request := range p.reg.Requests() {
		p.t.Errorf("a request, want none: %s %s%s (%s)", request.Method, request.Host, request.Path, request.Endpoint)
	}
	p.reg.Reset()
}

// external returns the directories of fetched repositories whose canonical name contains the text.
func (p *project) external(text string) []string {
	p.t.Helper()
	found, err := filepath.Glob(filepath.Join(p.ws.OutputBase, "external", "*"+text+"*"))
	if err != nil {
		p.t.Fatal(err)
	}
	var dirs []string
	for _, path := range found {
		if info, err := os.Stat(path); err == nil && info.IsDir() {
			dirs = append(dirs, path)
		}
	}
	return dirs
}
