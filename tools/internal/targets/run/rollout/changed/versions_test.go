package changed

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
)

// The lock file gains a package of the module, which only dev's record selects.
func TestUpgradedModuleSelectsOnlyItsUsers(t *testing.T) {
	t.Parallel()
	const call = "module \"vpc\" {\nsource = \"acme/vpc/aws\"\nversion = \"~> 5.0\"\n}\n"
	record := func(version string) string {
		return "id = \"3fa29c1e\"\nmodule \"acme/vpc/aws\" {\n  version = \"" + version + "\"\n}\n"
	}
	lock := func(packages ...string) string {
		return `{"facts": {"//tf:extensions.bzl%tf_repositories": {` + strings.Join(packages, ",") + "}}}"
	}
	packaged := func(version, sum string) string {
		return `"module/package/` + vpc + "/" + version + `": {"sha256": "` + sum + `"}`
	}
	runner := git.Runner{Dir: t.TempDir()}
	write := func(files map[string]string) {
		for name, text := range files {
			if err := fsutil.Save(filepath.Join(runner.Dir, name), text); err != nil {
				t.Fatal(err)
			}
		}
	}
	write(map[string]string{
		"dev/main.tf": call, "dev/locked.tfversions": record("5.0.0"), "prod/main.tf": call, "prod/locked.tfversions": record("5.0.0"),
		"MODULE.bazel.lock": lock(packaged("5.0.0", "a")),
	})
	for _, command := range []string{"init", "add .", "commit -m base"} {
		if _, err := runner.Run(t.Context(), strings.Fields(command)...); err != nil {
			t.Fatal(err)
		}
	}
	g, facts := &graph.Graph{Rules: map[string]*graph.Rule{}, Roots: []string{"//dev:tf", "//prod:tf"}}, fact.Facts{}
	for _, label := range g.Roots {
		own := strings.TrimSuffix(label, "tf") + "m"
		g.Rules[own] = &graph.Rule{Label: own, Kind: graph.ModuleKind}
		g.Rules[label] = &graph.Rule{
			Label: label, Kind: graph.RootKind, Inputs: []string{own}, Attributes: []graph.Attribute{{Name: "module", Text: own}},
		}
	}
	for _, version := range []string{"5.0.0", "5.1.0"} {
		facts.Set(fact.ResolveModuleKey(vpc, version), map[string]string{"version": version})
		facts.Set(fact.ModuleCallsKey(vpc+"/"+version, ""), fact.ModuleCalls{Tool: provider.Terraform, Modules: []fact.Module{}})
	}
	for sumOfProd, want := range map[string]string{"a": "//dev:tf", "replaced": "//dev:tf //prod:tf"} {
		write(map[string]string{
			"dev/locked.tfversions": record("5.1.0"), "MODULE.bazel.lock": lock(packaged("5.0.0", sumOfProd), packaged("5.1.0", "b")),
		})
		options := config.Options{Tool: provider.Terraform, Remote: module.Known(facts, provider.Terraform)}
		change, err := Since(t.Context(), runner.Dir, "HEAD", options)
		if err != nil {
			t.Fatal(err)
		}
		if got := change.Select(g); strings.Join(slices.Sorted(maps.Keys(got)), " ") != want {
			t.Errorf("got %q, want %s", got, want)
		}
	}
}

func TestVersionsFileSelectsItsRoots(t *testing.T) {
	t.Parallel()
	block := func(version string) string {
		return "provider \"hashicorp/random\" {\n  version = \"" + version + "\"\n}\n"
	}
	own := func(version string) string { return "id = \"3fa29c1e\"\n" + block(version) }
	section := func(dir, version string) string { return "directory \"" + dir + "\" {\n" + own(version) + "}\n" }
	const pet, line = "resource \"random_pet\" \"it\" {}\n", `{"provider": "hashicorp/random", "version": "3.1.0"}`
	base := map[string]string{
		"dev/main.tf": pet, "dev/locked.tfversions": own("3.1.0"), "prod/main.tf": pet, "locked.tfversions": section("prod", "3.1.0"),
		"providers.json": "[" + line + "]",
	}
	dir := t.TempDir()
	write := func(files map[string]string) {
		for name, text := range files {
			if err := fsutil.Write(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
			if text == "" {
				os.Remove(filepath.Join(dir, name))
			}
		}
	}
	write(base)
	for _, args := range []string{"init", "add .", "commit -m base"} {
		cmd := exec.Command("git", strings.Fields(args)...)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	g := &graph.Graph{Rules: map[string]*graph.Rule{}, Roots: []string{"//dev:listed", "//dev:tf", "//prod:tf"}}
	for _, label := range g.Roots {
		module := label[:strings.Index(label, ":")] + ":m"
		g.Rules[module] = &graph.Rule{Label: module, Kind: graph.ModuleKind}
		g.Rules[label] = &graph.Rule{
			Label: label, Kind: graph.RootKind, Inputs: []string{module}, Attributes: []graph.Attribute{{Name: "module", Text: module}},
		}
	}
	listed := g.Rules["//dev:listed"]
	listed.Attributes = append(listed.Attributes, graph.Attribute{Name: "providers", List: []string{"hashicorp/random:3.1.0"}})
	bothLines := "[" + line + "," + strings.Replace(line, "3.1.0", "3.2.0", 1) + "]"
	for _, c := range []struct {
		edits map[string]string
		want  string
	}{
		{map[string]string{"dev/locked.tfversions": own("3.2.0"), "providers.json": bothLines}, "//dev:tf"},
		{map[string]string{"locked.tfversions": section("prod", "3.2.0")}, "//prod:tf"},
		{map[string]string{"dev/locked.tfversions": own("3.1.0") + "target \":tf\" {\n" + block("3.2.0") + "}\n"}, "//dev:tf"},
		{map[string]string{"dev/locked.tfversions": own("3.1.0") + "target \":other\" {\n" + block("3.2.0") + "}\n"}, ""},
		{map[string]string{"dev/locked.tfversions": "# comment\n" + own("3.1.0"), "providers.json": bothLines}, ""},
		{map[string]string{"locked.tfversions": "", "prod/locked.tfversions": own("3.1.0")}, ""},
		{map[string]string{"dev/locked.tfversions": ""}, "//dev:tf"},
		{map[string]string{"dev/locked.tfversions": "<<<"}, "//dev:listed //dev:tf //prod:tf"},
	} {
		write(c.edits)
		change, err := Since(t.Context(), dir, "HEAD", config.Options{Tool: provider.Terraform})
		if err != nil {
			t.Fatal(err)
		}
		if got := change.Select(g); strings.Join(slices.Sorted(maps.Keys(got)), " ") != c.want {
			t.Errorf("%q: got %q", c.edits, got)
		}
		write(map[string]string{"prod/locked.tfversions": ""})
		write(base)
	}
}
