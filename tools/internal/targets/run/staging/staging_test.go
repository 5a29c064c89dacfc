package staging

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

// lay lays out a module of _main/live. files are its sources by path in the workspace.
func lay(t *testing.T, files map[string]string, m Module) (tree map[string]string) {
	t.Helper()
	workspace, out := t.TempDir(), filepath.Join(t.TempDir(), "out")
	m.Tool, m.Label, m.Dir, m.Out, m.Files = provider.Terraform, "//live:live", "_main/live", out, map[string]string{}
	write := func(name, text string) string {
		path := filepath.Join(workspace, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		return path
	}
	for name, text := range files {
		m.Files["_main/"+name] = write(name, text)
	}
	m.Mirror.Packages = slices.Clone(m.Mirror.Packages) // parallel tests share them
	for i, pkg := range m.Mirror.Packages {
		dir := pkg.Source + "/" + pkg.Version + "/linux_amd64"
		write("packages/"+pkg.Version+"/mirror/"+dir+"/provider", pkg.Version)
		m.Mirror.Packages[i].Stamp = write("packages/"+pkg.Version+"/package.json", "")
	}
	if err := Run(m); err != nil {
		t.Fatal(err)
	}
	tree = map[string]string{}
	err := filepath.WalkDir(out, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := os.ReadFile(path) // through links, which must not lead nowhere
		name, _ := filepath.Rel(out, path)
		tree[filepath.ToSlash(name)] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return tree
}

func requiring(source, version string) string {
	return `terraform {
  required_providers {
    demo = {
      source                = "` + source + `"
      version               = "` + version + `"
      configuration_aliases = [demo.east]
    }
  }
}
`
}

var packages = []stage.Package{
	{Source: "registry.terraform.io/acme/demo", Version: "1.4.0"},
	{Source: "registry.terraform.io/acme/demo", Version: "1.10.0"},
	{Source: "registry.terraform.io/acme/demo", Version: "2.0.0"},
	{Source: "registry.terraform.io/acme/other", Version: "1.0.0"},
}

// An entry with the module's own constraint decides, so that entries for others do not move it. What is refused there is
// not replaced by a newer one.
func TestOwnEntry(t *testing.T) {
	t.Parallel()
	const source = "registry.terraform.io/acme/demo"
	files := map[string]string{"live/main.tf": requiring("acme/demo", ">=1.0")}
	selected := []stage.Selection{
		{Source: source, Constraint: "~> 2.0", Version: "2.0.0"}, {Source: source, Constraint: ">= 1.0", Version: "1.4.0"},
	}
	tree := lay(t, files, Module{Mirror: stage.Mirror{Packages: packages, Selected: selected}})
	if lock := tree["src/_main/live/.terraform.lock.hcl"]; !strings.Contains(lock, `"1.4.0"`) {
		t.Errorf("lock:\n%s", lock)
	}
	selected[1].Version = "1.5.0"
	refused := []stage.Refusal{{Source: source, Version: "1.5.0", Reason: "ALARM"}}
	tree = lay(t, files, Module{Mirror: stage.Mirror{Packages: packages, Selected: selected, Refused: refused}})
	if tree[Problem] != "ALARM\n" {
		t.Errorf("problem %q", tree[Problem])
	}
}

// A module gets its files and those of the modules that it calls, and the newest provider that all of them accept.
func TestRun(t *testing.T) {
	t.Parallel()
	files := map[string]string{
		"live/main.tf":        requiring("acme/demo", ">= 1.0") + "module \"net\" {\n  source = \"../modules/net\"\n}\n",
		"modules/net/main.tf": requiring("acme/demo", "< 2.0"),
	}
	tree := lay(t, files, Module{Mirror: stage.Mirror{Packages: packages}})
	lock := tree["src/_main/live/.terraform.lock.hcl"]
	if !strings.Contains(lock, `"registry.terraform.io/acme/demo"`) || !strings.Contains(lock, `"1.10.0"`) ||
		strings.Contains(lock, "hashes") || strings.Contains(lock, "other") {
		t.Errorf("lock:\n%s", lock)
	}
	var aliases map[string]any
	_ = json.Unmarshal([]byte(tree["src/_main/live/"+aliasesFile]), &aliases)
	want := map[string]any{"provider": map[string]any{"demo": []any{map[string]any{"alias": "east"}}}}
	if diff := cmp.Diff(want, aliases); diff != "" {
		t.Errorf("aliases (-want +got):\n%s", diff)
	}
	delete(tree, "src/_main/live/.terraform.lock.hcl")
	delete(tree, "src/_main/live/"+aliasesFile)
	for name, text := range files {
		if tree["src/_main/"+name] != text {
			t.Errorf("%s is not laid out", name)
		}
		delete(tree, "src/_main/"+name)
	}
	rest := map[string]string{"providers/registry.terraform.io/acme/demo/1.10.0/linux_amd64/provider": "1.10.0"}
	if diff := cmp.Diff(rest, tree); diff != "" {
		t.Errorf("other files (-want +got):\n%s", diff)
	}
}

// What is wrong with a module is in a file, with the line that repairs it, and nothing else fails.
func TestProblems(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		text   string
		mirror stage.Mirror
		want   []string
	}{
		{requiring("acme/demo", "3.0.0"), stage.Mirror{Packages: packages}, []string{
			"//live:live requires acme/demo 3.0.0, and MODULE.bazel has 1.4.0, 1.10.0, 2.0.0.", `"acme/demo:3.0.0",`,
		}},
		{requiring("acme/demo", "3.0.0"), stage.Mirror{Packages: packages, MirrorJSON: "deps/providers.json"}, []string{
			"deps/providers.json has 1.4.0", syncCommand,
		}},
		{requiring("registry.acme.dev:8443/acme/x", "~> 1.0"), stage.Mirror{}, []string{
			"requires registry.acme.dev:8443/acme/x ~> 1.0, and MODULE.bazel does not have it.",
			`"registry.acme.dev:8443/acme/x:~> 1.0",`,
		}},
		{requiring("acme/demo", "1.0.0"), stage.Mirror{Refused: []stage.Refusal{
			{Source: "registry.terraform.io/acme/demo", Version: "1.0.0", Reason: "nobody has signed it"},
		}}, []string{"nobody has signed it"}},
		{requiring("acme/demo", "1.0.0"), stage.Mirror{Refused: []stage.Refusal{{Reason: "another platform"}}}, []string{"another platform"}},
		{"module \"net\" {\n  source = \"../modules/net\"\n}\n", stage.Mirror{}, []string{
			"live/main.tf:1: module.net",
			`deps of //live:live`, `"//modules/net",`,
		}},
		{"module \"vpc\" {\n  source = \"acme/vpc/aws\"\n}\n", stage.Mirror{}, []string{
			"tf.module(source = \"acme/vpc/aws\")",
		}},
		{"\nterraform {", stage.Mirror{}, []string{"live/main.tf:2: "}},
	} {
		tree := lay(t, map[string]string{"live/main.tf": c.text}, Module{Mirror: c.mirror})
		for _, want := range c.want {
			if !strings.Contains(tree[Problem], want) {
				t.Errorf("%s\ngot  %q\nwant %q", c.text, tree[Problem], want)
			}
		}
	}
}

// A target that is missing in deps is wanted by the module whose file has the call.
func TestMissingDeps(t *testing.T) {
	t.Parallel()
	call := func(source string) string { return "module \"it\" {\n  source = \"" + source + "\"\n}\n" }
	tree := lay(t, map[string]string{
		"live/main.tf":             call("../modules/net"),
		"live/tests/setup/main.tf": call("../../../modules/fixture"),
		"live/main.tftest.hcl":     "run \"setup\" {\n  module {\n    source = \"./tests/setup\"\n  }\n}\n",
		"modules/net/main.tf":      call("../names"),
		"live/top.tf":              "module \"top\" {\n  source = \"../\"\n}\n",
	}, Module{Tests: true})
	for _, want := range []string{
		"deps of //modules/net:\n    \"//modules/names\",  # modules/net/main.tf:1: module.it.module.it\n",
		"test_deps of //live:live:\n    \"//modules/fixture\",",
		"deps of //live:live:\n    \"//:module\",", // the directory exists, but has no files
	} {
		if !strings.Contains(tree[Problem], want) {
			t.Errorf("got  %s\nwant %s", tree[Problem], want)
		}
	}
}

// An older version never takes the place of one that cannot be had. Modules that accept only older ones go on.
func TestRefusedVersion(t *testing.T) {
	t.Parallel()
	const demo = "registry.terraform.io/acme/demo"
	for _, c := range []struct {
		constraint string
		refusal    stage.Refusal
		want       string // the version
	}{
		{">= 1.0", stage.Refusal{Source: demo, Version: "2.1.0"}, ""},
		{"< 2.0", stage.Refusal{Source: demo, Version: "2.1.0"}, "1.10.0"},
		{">= 1.0", stage.Refusal{Source: demo, Version: "1.2.0"}, "2.0.0"},
		{">= 1.0", stage.Refusal{Source: demo, Constraint: "~> 2.1.0"}, ""},
		{"~> 1.4", stage.Refusal{Source: demo, Constraint: "~> 2.1.0"}, "1.10.0"},
		{"< 2.0", stage.Refusal{Source: demo, Constraint: ">= 1.4"}, ""},
		{">= 1.0", stage.Refusal{Source: demo, Constraint: "~> 1.4.0"}, "2.0.0"},
		{">= 1.0", stage.Refusal{Source: demo}, ""}, // the newest of all
		{">= 1.0", stage.Refusal{Source: demo, Constraint: "1.x"}, ""},
		{">= 1.0", stage.Refusal{Source: demo, Constraint: "~> 9.0", FitsNone: true}, "2.0.0"}, // nobody has published one
		{"~> 9.0", stage.Refusal{Source: demo, Constraint: "~> 9.0", FitsNone: true}, ""},
		{">= 1.0", stage.Refusal{Source: "registry.terraform.io/acme/other", Version: "9.0.0"}, "2.0.0"},
	} {
		c.refusal.Reason = "refused"
		tree := lay(t, map[string]string{"live/main.tf": requiring("acme/demo", c.constraint)},
			Module{Mirror: stage.Mirror{Packages: packages, Refused: []stage.Refusal{c.refusal}}})
		if c.want == "" && tree[Problem] != "refused\n" ||
			c.want != "" && !strings.Contains(tree["src/_main/live/"+stage.LockFile], `"`+c.want+`"`) {
			t.Errorf("%s, refused %+v: want %q, got %q\n%s", c.constraint, c.refusal, c.want, tree[Problem],
				tree["src/_main/live/"+stage.LockFile])
		}
	}
}

// A module keeps the versions of its own lock file, as with terraform.
func TestLockedVersion(t *testing.T) {
	t.Parallel()
	lock := func(version string) string {
		return "provider \"registry.terraform.io/acme/demo\" {\n  version = \"" + version + "\"\n}\n"
	}
	for _, c := range []struct{ constraint, locked, version, problem string }{
		{">= 1.0", "1.4.0", "1.4.0", ""},
		{">= 1.0", "1.5.0", "", "live/.terraform.lock.hcl has acme/demo 1.5.0, and MODULE.bazel has 1.4.0, 1.10.0, 2.0.0."},
		{"~> 2.0", "1.4.0", "", "live/.terraform.lock.hcl has acme/demo 1.4.0, and the configuration requires ~> 2.0."},
		{"~> 9.0", "1.4.0", "", "//live:live requires acme/demo ~> 9.0, and MODULE.bazel has 1.4.0, 1.10.0, 2.0.0."},
	} {
		tree := lay(t, map[string]string{
			"live/main.tf":                    requiring("acme/demo", c.constraint) + "module \"net\" {\n  source = \"../modules/net\"\n}\n",
			"live/.terraform.lock.hcl":        lock(c.locked),
			"modules/net/main.tf":             "",
			"modules/net/.terraform.lock.hcl": lock("1.10.0"), // means nothing here
		}, Module{Mirror: stage.Mirror{Packages: packages}})
		if c.problem != "" && !strings.HasPrefix(tree[Problem], c.problem) || c.problem == "" && tree[Problem] != "" {
			t.Errorf("%+v: problem %q", c, tree[Problem])
		}
		if c.version != "" && !strings.Contains(tree["src/_main/live/"+stage.LockFile], `"`+c.version+`"`) {
			t.Errorf("%+v: lock\n%s", c, tree["src/_main/live/"+stage.LockFile])
		}
	}
}
