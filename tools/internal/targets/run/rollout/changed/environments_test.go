package changed

import (
	"maps"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/affected/changeset"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
)

var environmentFiles = map[string]string{
	"MODULE.bazel.lock": `{"facts": {"@@rules_tf_mirror+//tf:extensions.bzl%tf_repositories": {
"package/registry.terraform.io/hashicorp/random/3.1.0/linux_amd64": {"sha256": "aaa"},
"package/registry.terraform.io/hashicorp/random/3.2.0/linux_amd64": {"sha256": "bbb"}}}}`,
	"app/BUILD.bazel": `load("@rules_tf_mirror//tf:defs.bzl", "tf_module", "tf_root_module")
tf_module(name = "app", data = [], providers = ["hashicorp/random:3.2.0"])
tf_root_module(name = "dev", providers = ["hashicorp/random:3.2.0"])
tf_root_module(name = "prod", providers = ["hashicorp/random:3.1.0"], workspace = "live")
`,
	"app/main.tf":              "# Run with dev.tfvars.\nresource \"random_pet\" \"it\" {}\noutput \"o\" { value = file(\"read.tfvars\") }\n",
	"app/dev.tfvars":           "old",
	"app/dev/terraform.tfvars": "old",
	"app/read.tfvars":          "old",
	"app/stray.tfvars":         "old",
	"app/data.tfvars":          "old",
	"app/a.auto.tfvars":        "old",
	"app/state/dev.hcl":        "old",
	"state/prod.tfbackend":     "old",
	"values/prod.tfvars":       "old",
	"values/shell.tfvars":      "old",
	"values/unused.tfvars":     "old",
}

func environmentGraph() *graph.Graph {
	sources := []string{"//app:main.tf", "//app:dev.tfvars", "//app:read.tfvars", "//app:stray.tfvars", "//app:a.auto.tfvars"}
	data := []string{"//app:data.tfvars"}
	sources = append(sources, data...)
	g := &graph.Graph{Roots: []string{"//app:dev", "//app:prod"}, Rules: map[string]*graph.Rule{
		"//app:app": {Label: "//app:app", Kind: graph.ModuleKind, Inputs: sources, Attributes: []graph.Attribute{
			{Name: "srcs", List: sources}, {Name: "data", List: data},
		}},
	}}
	for label, attributes := range map[string][]graph.Attribute{
		"//app:dev": {
			{Name: "var_files", List: []string{"//app:dev.tfvars", "//app:read.tfvars", "//app:a.auto.tfvars", "//app:dev/terraform.tfvars"}},
			{Name: "backend_files", List: []string{"//app:state/dev.hcl"}},
			{Name: "providers", List: []string{"hashicorp/random:3.2.0"}},
		},
		"//app:prod": {
			{Name: "var_files", List: []string{"//values:prod.tfvars", "//app:data.tfvars"}},
			{Name: "env", Dict: []graph.Entry{{Key: "TF_CLI_ARGS_init", Value: "-backend-config '../state/prod.tfbackend'"}}},
			{Name: "providers", List: []string{"hashicorp/random:3.1.0"}},
		},
	} {
		g.Rules[label] = &graph.Rule{
			Label: label, Kind: graph.RootKind, Inputs: append([]string{"//app:app"}, attributes[0].List...),
			Attributes: append(attributes, graph.Attribute{Name: "module", Text: "//app:app"}),
		}
	}
	return g
}

func TestSelectEnvironments(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("needs a POSIX shell")
	}
	dir := t.TempDir()
	write := func(name, text string) {
		if err := fsutil.Write(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for name, text := range environmentFiles {
		write(name, text)
	}
	cmd := exec.Command("sh", "-ec", "git init; git add .; git commit -m base")
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	g := environmentGraph()
	o := config.Options{Tool: provider.Terraform, Inputs: config.Inputs{Environ: []string{"TF_CLI_ARGS_plan=-var-file=values/shell.tfvars"}}}
	const dev, prod, both = "//app:dev", "//app:prod", "//app:dev //app:prod"
	for _, edit := range []struct{ file, old, new, want, unused string }{
		{"app/dev.tfvars", "old", "new", dev, ""},
		{"app/dev/terraform.tfvars", "old", "new", dev, ""},
		{"app/state/dev.hcl", "old", "new", dev, ""},
		{"values/prod.tfvars", "old", "new", prod, ""},
		{"state/prod.tfbackend", "old", "new", prod, ""},
		{"app/read.tfvars", "old", "new", both, ""},
		{"app/data.tfvars", "old", "new", both, ""},
		{"app/a.auto.tfvars", "old", "new", both, ""},
		{"values/shell.tfvars", "old", "new", both, ""},
		{"app/stray.tfvars", "old", "new", both, "app/stray.tfvars"},
		{"values/unused.tfvars", "old", "new", "", "values/unused.tfvars"},
		{"app/BUILD.bazel", "3.2.0", "3.3.0", dev, ""},
		{"app/BUILD.bazel", "live", "other", prod, ""},
		{"app/BUILD.bazel", "data = []", `data = ["a"]`, both, ""},
		{"app/BUILD.bazel", "(name", "((name", both, ""},
		{"MODULE.bazel.lock", "3.2.0", "3.3.0", dev, ""},
		{"MODULE.bazel.lock", "aaa", "ccc", prod, ""},
	} {
		write(edit.file, strings.ReplaceAll(environmentFiles[edit.file], edit.old, edit.new))
		c, err := Since(t.Context(), dir, "HEAD", o)
		if err != nil {
			t.Fatal(err)
		}
		got, unused := c.Select(g), c.UnusedValues(g)
		if strings.Join(slices.Sorted(maps.Keys(got)), " ") != edit.want || strings.Join(unused, " ") != edit.unused {
			t.Errorf("%q: selected %q, unused %q", edit, got, unused)
		}
		write(edit.file, environmentFiles[edit.file])
	}
}

func TestOnlyVersion(t *testing.T) {
	c := &Change{Set: &changeset.Set{Tool: provider.Terraform}}
	random, err := provider.ParseAddress("hashicorp/random", provider.Terraform)
	if err != nil {
		t.Fatal(err)
	}
	for entries, want := range map[string]string{
		"hashicorp/random:3.1.0,hashicorp/null:1.0.0":   "3.1.0",
		"hashicorp/random:3.1.0,hashicorp/random:3.2.0": "",
		"hashicorp/random:3.1.0,*":                      "",
		"hashicorp/random:~> 3.1":                       "",
		"hashicorp/random":                              "",
	} {
		root := &graph.Rule{Attributes: []graph.Attribute{{Name: "providers", List: strings.Split(entries, ",")}}}
		if got := c.onlyVersion(root, random, provider.Constraint{}); got != want {
			t.Errorf("%s: got %q, want %q", entries, got, want)
		}
	}
}
