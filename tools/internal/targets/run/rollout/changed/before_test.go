package changed

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
)

// Literal rules need no second Bazel. The workspace is a subdirectory of the repository.
func TestAddressesBefore(t *testing.T) {
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	top := fsutil.RealPath(t.TempDir())
	dir := filepath.Join(top, "ws")
	write := func(name, text string) { must(fsutil.Write(filepath.Join(dir, name), []byte(text), 0o644)) }
	writeRoot := func(pkg, resource, settings, attributes string) {
		const load = `load("@rules_tf_mirror//tf:defs.bzl", "tf_root_module")` + "\n"
		const main = "terraform {\n  backend \"s3\" {\n    bucket = \"b\"\n    %s\n  }\n}\nresource \"a\" %q {}\n"
		write(pkg+"/main.tf", fmt.Sprintf(main, settings, resource))
		write(pkg+"/BUILD", load+`tf_root_module(name = "tf", module = ":m", `+attributes+")\n")
	}
	write("MODULE.bazel", "")
	writeRoot("attribute", "a", "", `backend_config = {"key": "attribute"}`)
	writeRoot("block", "b", `key = "block"`, "")
	writeRoot("file", "c", "", `backend_files = ["state.hcl"]`)
	write("file/state.hcl", `key = "file"`)
	writeRoot("old", "d", `key = "old"`, "")
	writeRoot("same", "e", `key = "same"`, "")
	runner := git.Runner{Dir: top}
	for _, command := range []string{"init", "add -A", "commit -m base", "mv ws/old ws/new"} {
		_, err := runner.Run(t.Context(), strings.Fields(command)...)
		must(err)
	}
	writeRoot("attribute", "a", "", `backend_config = {"key": "edited"}`)
	writeRoot("block", "b", `key = "edited"`, "")
	write("file/state.hcl", `key = "edited"`)
	writeRoot("new", "d", `key = "edited"`, "")

	g := &graph.Graph{Rules: map[string]*graph.Rule{}}
	for pkg, attribute := range map[string]graph.Attribute{
		"//attribute": {Name: "backend_config", Text: `{"key": "edited"}`},
		"//file":      {Name: "backend_files", List: []string{"//file:state.hcl"}},
		"//block":     {}, "//new": {}, "//same": {},
	} {
		g.Roots = append(g.Roots, pkg+":tf")
		g.Rules[pkg+":m"] = &graph.Rule{Label: pkg + ":m", Kind: graph.ModuleKind}
		g.Rules[pkg+":tf"] = &graph.Rule{
			Label: pkg + ":tf", Kind: graph.RootKind, Attributes: []graph.Attribute{{Name: "module", Text: pkg + ":m"}, attribute},
		}
	}
	c, err := Since(t.Context(), dir, "HEAD", config.Options{Tool: provider.Terraform})
	must(err)
	before, err := c.Before(t.Context(), &graph.Bazel{}, g, deployment.NewEvaluator(dir, provider.Terraform))
	must(err)
	if len(before.Addresses) != 5 {
		t.Errorf("addresses: %v", before.Addresses)
	}
	for label, address := range before.Addresses {
		if address.Location != "b/"+bazellabel.Package(label) {
			t.Errorf("%s had %s", label, address)
		}
	}
}
