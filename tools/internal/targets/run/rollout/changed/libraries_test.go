package changed

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
)

var polyglot = map[string]string{
	"MODULE.bazel": `bazel_dep(name = "rules_go", version = "0.50.0")
tf = use_extension("@rules_tf_mirror//tf:extensions.bzl", "tf_repositories")
tf.download(version = "1.9.5", cli_config = "//:terraformrc")
go_deps = use_extension("@gazelle//:extensions.bzl", "go_deps")
go_deps.from_file(go_work = "//:go.work")
use_repo(go_deps, "com_github_acme_old")
crate = use_extension("@rules_rust//crate_universe:extensions.bzl", "crate")
crate.from_cargo(cargo_lockfile = "//:Cargo.lock")
pip = use_repo_rule("//:pip.bzl", "pip")
pip(name = "pypi", lock = "//:requirements.txt")
`,
	"MODULE.bazel.lock": `{"moduleExtensions": {"@@rules_rust+//crate_universe:extensions.bzl%crate": {"digest": "aaa"},
"@@rules_tf_mirror+//tf:extensions.bzl%tf_repositories": {"digest": "bbb"}},
"facts": {"@@rules_go+//go:extensions.bzl%go_sdk": {"1.25": "ccc"}}}`,
	"pip.bzl":            `LOCK = Label("//:package-lock.json")  # old`,
	"go.work":            "old",
	"svc/go.mod":         "old",
	"Cargo.lock":         "old",
	"requirements.txt":   "old",
	"package-lock.json":  "old",
	"terraformrc":        "old",
	"plain/BUILD.bazel":  `load("@rules_go//go:def.bzl", "go_binary")`,
	"loads/BUILD.bazel":  `load(":versions.bzl", "VERSION")`,
	"loads/versions.bzl": `load("@pypi//:versions.bzl", "ALL")`,
}

func TestLibrariesSelectRootsWithBuiltInputs(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) {
		if err := fsutil.Save(filepath.Join(dir, name), text); err != nil {
			t.Fatal(err)
		}
	}
	g := &graph.Graph{Rules: map[string]*graph.Rule{
		"//app:zip":      {Label: "//app:zip", Kind: "genrule"},
		"//policy:check": {Label: "//policy:check", Kind: "tf_check", Inputs: []string{"//app:zip"}},
	}}
	for pkg, input := range map[string]string{"plain": "//policy:check", "loads": "//loads:a", "built": "//app:zip", "remote": "@pypi//:a"} {
		root, module := "//"+pkg+":tf", "//"+pkg+":m"
		write(pkg+"/main.tf", "")
		g.Roots = append(g.Roots, root)
		g.Rules[module] = &graph.Rule{Label: module, Kind: graph.ModuleKind}
		g.Rules[root] = &graph.Rule{
			Label: root, Kind: graph.RootKind, Inputs: []string{module, input}, Attributes: []graph.Attribute{{Name: "module", Text: module}},
		}
	}
	for name, text := range polyglot {
		write(name, text)
	}
	runner := git.Runner{Dir: dir}
	for _, command := range []string{"init", "add -A", "commit -m a"} {
		if _, err := runner.Run(t.Context(), strings.Fields(command)...); err != nil {
			t.Fatal(err)
		}
	}
	const some, all = "//built:tf //loads:tf //remote:tf", "//built:tf //loads:tf //plain:tf //remote:tf"
	for _, edit := range []struct{ file, old, new, want string }{
		{"go.work", "old", "new", some},
		{"svc/go.mod", "old", "new", some},
		{"Cargo.lock", "old", "new", some},
		{"requirements.txt", "old", "new", some},
		{"package-lock.json", "old", "new", some},
		{"MODULE.bazel", "acme_old", "acme_new", some},
		{"MODULE.bazel.lock", "aaa", "new", some},
		{"MODULE.bazel.lock", "ccc", "new", some},
		{"MODULE.bazel.lock", "bbb", "new", all},
		{"MODULE.bazel", "0.50.0", "0.51.0", all},
		{"pip.bzl", "old", "new", all},
		{"terraformrc", "old", "new", all},
	} {
		write(edit.file, strings.ReplaceAll(polyglot[edit.file], edit.old, edit.new))
		c, err := Since(t.Context(), dir, "HEAD", config.Options{Tool: provider.Terraform})
		if err != nil {
			t.Fatal(err)
		}
		if got := c.Select(g); strings.Join(slices.Sorted(maps.Keys(got)), " ") != edit.want {
			t.Errorf("%q: got %q", edit, got)
		}
		write(edit.file, polyglot[edit.file])
	}
}
