package changed

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/fact"
	"rules_tf_mirror/tools/internal/gather"
	"rules_tf_mirror/tools/internal/gitenv"
	"rules_tf_mirror/tools/internal/module"
	"rules_tf_mirror/tools/internal/provider"
	"rules_tf_mirror/tools/internal/rootgraph"
	"rules_tf_mirror/tools/internal/tree"
)

const vpc = "registry.terraform.io/acme/vpc/aws"

var files = map[string]string{
	"MODULE.bazel": `tf = use_extension("@rules_tf_mirror//tf:extensions.bzl", "tf_repositories")
tf.download(version = "1.9.5", mirror = ["hashicorp/random:3.1.0"], mirror_json = "//:providers.json")  # comment
tf.module(source = "acme/vpc/aws", version = "5.0.0")
include("//:more.MODULE.bazel")
`,
	"more.MODULE.bazel": `local_path_override(module_name = "lib", path = "../lib")`,
	"MODULE.bazel.lock": `{"facts": {"@@rules_tf_mirror+//tf:extensions.bzl%tf_repositories": {
"resolve/registry.terraform.io/hashicorp/aws/~> 6.0": {"version": "6.1.0"}, "hash/a/b/c/1": {"linux_amd64": "h1:x"},
"module/package/` + vpc + `/5.0.0": {"sha256": "aaa"}, "tool/terraform/1.9.5/linux_amd64": {"sha256": "bbb"}}}}`,
	"providers.json":   `[{"entry": "hashicorp/aws:~> 6.0", "wanted_by": ["net/main.tf"]}]`,
	".bazelrc":         "try-import %workspace%/ci.rc\n",
	"ci.rc":            "old",
	"../lib/file":      "old",
	"../scripts/a.py":  "old",
	"../scripts/b.py":  "old",
	"net-notes/readme": "old",
	"net/main.tf":      "module \"vpc\" {\nsource = \"acme/vpc/aws\"\nversion = \"5.0.0\"\n}\n",
	"pet/main.tf":      "resource \"random_pet\" \"it\" {}\ndata \"external\" \"it\" { program = [\"../../scripts/a.py\"] }\n",
}

// The workspace is a subdirectory of the repository. tests/roots covers Bazel's graph.
func TestSelect(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("needs a POSIX shell")
	}
	dir := filepath.Join(t.TempDir(), "ws")
	write := func(name, text string) {
		if err := tree.Write(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for name, text := range files {
		write(name, text)
	}
	cmd := exec.Command("sh", "-ec", "ln -s loop/x ws/pet/loop; git init; git add .; git -c user.name=test -c user.email=test commit -m base")
	cmd.Dir, cmd.Env = filepath.Dir(dir), append(gitenv.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	g := &rootgraph.Graph{Rules: map[string]*rootgraph.Rule{}}
	for _, pkg := range []string{"//net", "//pet"} {
		g.Roots = append(g.Roots, pkg+":tf")
		g.Rules[pkg+":m"] = &rootgraph.Rule{Label: pkg + ":m", Kind: rootgraph.ModuleKind}
		g.Rules[pkg+":tf"] = &rootgraph.Rule{
			Label: pkg + ":tf", Kind: rootgraph.RootKind, Inputs: []string{pkg + ":m"},
			Attributes: []rootgraph.Attribute{{Name: "module", Text: pkg + ":m"}},
		}
	}
	facts := fact.Facts{}
	facts.Set(fact.ResolveModuleKey(vpc, "5.0.0"), map[string]string{"version": "5.0.0"})
	facts.Set(fact.ModuleCallsKey(vpc+"/5.0.0", ""), fact.ModuleCalls{
		Tool: provider.Terraform, Modules: []fact.Module{}, Providers: map[string]string{"registry.terraform.io/hashicorp/aws": ""},
	})
	const net, pet, all = "//net:tf", "//pet:tf", "//net:tf //pet:tf"
	for _, edit := range []struct{ file, old, new, want string }{
		{"MODULE.bazel", "3.1.0", "3.2.0", pet},
		{"MODULE.bazel", "5.0.0", "5.1.0", net},
		{"MODULE.bazel", "1.9.5", "1.9.8", all},
		{"MODULE.bazel", "comment", "remark", ""},
		{"MODULE.bazel", "\n", "\r\n", ""},
		{"MODULE.bazel.lock", "6.1.0", "6.2.0", net}, // through the remote module
		{"MODULE.bazel.lock", "aaa", "ccc", net},
		{"MODULE.bazel.lock", "bbb", "ccc", all},
		{"MODULE.bazel.lock", "h1:x", "h1:y", ""},
		{"MODULE.bazel.lock", "{", "<", all},
		{"providers.json", "6.0", "7.0", net},
		{"providers.json", "main.tf", "versions.tf", ""},
		{"ci.rc", "old", "new", all},
		{"../lib/file", "old", "new", all},
		{"../scripts/a.py", "old", "new", pet},
		{"../scripts/b.py", "old", "new", ""},
		{"net-notes/readme", "old", "new", ""},
	} {
		write(edit.file, strings.ReplaceAll(files[edit.file], edit.old, edit.new))
		c, err := Since(t.Context(), dir, "HEAD", gather.Options{Tool: provider.Terraform, Remote: module.Known(facts, provider.Terraform)})
		if err != nil {
			t.Fatal(err)
		}
		if got := c.Select(g); strings.Join(slices.Sorted(maps.Keys(got)), " ") != edit.want {
			t.Errorf("%q: got %q", edit, got)
		}
		write(edit.file, files[edit.file])
	}
}

func TestUpwardPaths(t *testing.T) {
	for text, want := range map[string][]string{
		`["../a","../../b/c"]`:                 {"../a", "../../b/c"},
		`"${path.module}/../envs/x${var.env}"`: {"../envs"},
		`"../envs/${var.env}"`:                 {"../envs"},
		`"${path.root}/.."`:                    {".."},
		`"cp ../a/b ../c/*.txt"`:               {"../a", "../c"},
		`merge(maps ...)`:                      nil,
		`# see ../README.md`:                   nil,
	} {
		if got := upwardPaths(text); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
