//go:build unix

package wrapper_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/serve/checkout/records/recordstest"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// batchingBazel fetches the repositories of its labels that are in ~/unfetched.
const batchingBazel = `#!/bin/sh
echo bazel >> "$HOME/commands"
for label; do
  case $label in @@*) name=${label#@@}; mv "$HOME/unfetched/${name%//*}" "$HOME/external" || code=1;; esac
done
exit ${code-0}
`

// newUnfetchedBed calls a, which calls b, which calls c, and through a local module also d. Only c requires a provider.
// A pin gives the directory the older c.
func newUnfetchedBed(t *testing.T) *bed {
	t.Parallel()
	type object = map[string]any
	b := newBed(t, provider.Terraform)
	flags := slices.Concat(b.flags, []string{"--index", b.home + "/execroot/index.json", "--fast-plans=false"})
	b.withProviders().flags = flags
	b.must(os.Rename(b.home+"/external", b.home+"/unfetched"), os.Mkdir(b.home+"/external", 0o755))
	var modules, packages []object
	for _, repository := range []string{"demo_1.0.0", "demo_1.1.0", "other_1.0.0"} {
		name, version, _ := strings.Cut(repository, "_")
		packages = append(packages, object{"source": source(name), "version": version, "repository": repository})
	}
	facts, address := object{}, func(name string) string { return source(name) + "/aws" }
	for _, repository := range []string{"a_1.0.0", "b_1.0.0", "c_1.0.0", "c_1.1.0", "d_1.0.0", "unused_1.0.0"} {
		name, version, _ := strings.Cut(repository, "_")
		text, calls := "# "+repository+"\n", fact.ModuleCalls{Tool: b.Tool}
		if next := map[string]string{"a": "b", "b": "c"}[name]; next != "" {
			text += moduletest.Call("next", address(next), "~> 1.0")
			calls.Modules = []fact.Module{{Source: address(next), Version: "~> 1.0"}}
		} else if name == "c" {
			text += requires("demo", "< 1.1")
			calls.Providers = map[string]string{source("demo"): "< 1.1"}
		}
		dir := filepath.Join(b.home, "unfetched", repository)
		p := pack(t, dir+"/module.zip", registry.Files{"main.tf": text})
		b.must(fsutil.SaveJSON(dir+"/package.json", object{"archive": "module.zip", "package": p}))
		facts[fact.ModuleCallsKey(address(name)+"/"+version, "")] = calls
		m := object{"source": address(name), "version": version, "package": p, "repository": repository}
		if repository != "c_1.0.0" {
			m["constraints"] = []string{"~> 1.0"}
		}
		modules = append(modules, m)
	}
	b.must(fsutil.SaveJSON(b.home+"/execroot/index.json", object{
		"deferred": object{"modules": modules, "packages": packages},
	}))
	recordstest.Write(t, b.path("."), recordstest.Module(address("c"), "1.0.0"))
	const extension = "@@rules_tf_mirror+//tf:extensions.bzl%tf_repositories"
	b.must(fsutil.SaveJSON(b.home+"/MODULE.bazel.lock", object{"facts": object{extension: facts}}))
	b.write("main.tf", moduletest.Call("a", address("a"), "~> 1.0")+`module "own" { source = "./own" }`)
	b.write("own/main.tf", moduletest.Call("d", address("d"), "~> 1.0"))
	testtools.WriteScript(t, b.home+"/bazel", batchingBazel)
	return b.with("BAZEL=" + b.home + "/bazel")
}

func (b *bed) wantFetched(want string) {
	b.Helper()
	entries, _ := os.ReadDir(b.home + "/external")
	var names []string
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	if got := strings.Join(names, " "); got != want {
		b.Errorf("Bazel has fetched %q, want %q", got, want)
	}
}

const neededModules = "a_1.0.0 b_1.0.0 c_1.0.0 d_1.0.0"

func TestFirstInitStartsBazelOnce(t *testing.T) {
	b := newUnfetchedBed(t)
	b.want(0, "bazel init", "init")
	b.wantFetched(neededModules + " demo_1.0.0")
	b.wantIn(b.read(".terraform/modules/a.next.next/main.tf"), "c_1.0.0")
	b.want(0, "init", "init")
}

func TestGetFetchesNoProviderAndNoInstalledModule(t *testing.T) {
	b := newUnfetchedBed(t)
	b.want(0, "bazel get", "get")
	b.wantFetched(neededModules)

	b.remove(b.home + "/external")
	b.must(os.Mkdir(b.home+"/external", 0o755))
	b.write("more.tf", moduletest.Call("new", source("unused")+"/aws", "~> 1.0"))
	b.want(0, "bazel get", "get")
	b.wantFetched("unused_1.0.0")
}

func TestInitWithoutFactsFetchesNestedModulesOneByOne(t *testing.T) {
	b := newUnfetchedBed(t)
	b.write(b.home+"/MODULE.bazel.lock", "{}")
	b.want(0, "bazel bazel bazel bazel init", "init")
	b.wantFetched(neededModules + " demo_1.0.0")
}

func TestFailedPackagesOfAForecastAreNotRetried(t *testing.T) {
	b := newUnfetchedBed(t)
	b.remove(b.home + "/unfetched/b_1.0.0")
	b.remove(b.home + "/unfetched/d_1.0.0")
	b.wantIn(b.want(1, "bazel", "init").Stderr, source("b"), source("d"))
}
