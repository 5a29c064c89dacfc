package e2e

import (
	"os"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/workspace"
)

// A module that is not the root adds providers to the same hub. The root module may isolate its own usage, which gives
// the facts another name in the lockfile.
func TestSeveralModules(t *testing.T) {
	t.Parallel()
	p := newProject(t, workspace.Module{
		Mirror: []string{"acme/random:3.3.2"},
		Deps: []string{
			`bazel_dep(name = "library", version = "1.0")`,
			`local_path_override(module_name = "library", path = "library")`,
		},
	})
	p.write("library/BUILD.bazel", "")
	p.write("library/MODULE.bazel", `module(name = "library", version = "1.0")

bazel_dep(name = "rules_tf_mirror")
tf = use_extension("@rules_tf_mirror//tf:extensions.bzl", "tf_repositories")
tf.download(mirror = ["acme/random:~> 3.1.0"], use_tofu = True, version = "1.11.14")
use_repo(tf, "tf_toolchains")
`)
	const random = "@tf_toolchains//:registry.terraform.io/acme/random/"
	p.pass("build", random+"3.1.3", random+"3.3.2")

	p.replace("MODULE.bazel", `"tf_repositories")`, `"tf_repositories", isolate = True)`)
	p.ws.Flags = append(p.ws.Flags, "--experimental_isolated_extension_usages")
	p.pass("build", random+"3.3.2")
	if !strings.Contains(p.lockfile(), extensionName+"%") {
		t.Fatalf("the usage is not isolated:\n%s", p.lockfile())
	}
	p.reg.Reset()
	p.replace("MODULE.bazel", `"acme/random:3.3.2",`, `"acme/random:3.3.2", "acme/null:3.2.1",`)
	p.pass("build", random+"3.3.2")
	p.wantRequests(map[string]int{
		registry.EndpointDownload: 5, registry.EndpointSums: 1, registry.EndpointSignature: 1,
	})
}

// Who works on this module has it as the root module. An edit of the helper's sources counts from the next command on.
func TestDevelopment(t *testing.T) {
	t.Parallel()
	p := newProject(t, workspace.Module{})
	if err := os.RemoveAll(p.ws.Dir); err != nil {
		t.Fatal(err)
	}
	commitCheckout(t, p.ws.Dir)
	installation, err := workspace.Inspect(p.ws.Bazel)
	p.must(err)
	// A local registry may lack our versions of rules_go and gazelle, and their stand-ins lack the extensions that `mod deps` evaluates.
	if installation.Override("rules_go") == "" {
		module, _, _ := strings.Cut(p.read("MODULE.bazel"), `bazel_dep(name = "rules_go"`)
		p.write("MODULE.bazel", module)
	}
	p.pass("build", "--nobuild", "//tf/...") // it names no provider
	p.replace("MODULE.bazel", `use_repo(tf, "tf_toolchains")`, `tf.download(mirror = ["acme/random:~> 3.1.0"])
use_repo(tf, "tf_toolchains")`)
	p.pass("build", mirror)
	p.pass("mod", "deps")
	p.pass("build", "--lockfile_mode=error", mirror)
	version := p.pass("run", "//tools:tfmirror", "--", "--version").Stdout
	p.replace("tools/tfmirror/main.go", "func main() {", "func main() {\n\tos.Stdout.WriteString(\"edited \")\n")
	if got := p.pass("run", "//tools:tfmirror", "--", "--version").Stdout; got != "edited "+version {
		t.Errorf("after the edit it prints %q, before it was %q", got, version)
	}
}
