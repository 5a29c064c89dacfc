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
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
)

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
