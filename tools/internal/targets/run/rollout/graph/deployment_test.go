package graph

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"testing"

	"github.com/bazelbuild/buildtools/build"
	"github.com/bazelbuild/buildtools/labels"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
)

// Neither may believe the default of a variable that gets its value when the root runs.
func TestQueryAndBuildFileAgree(t *testing.T) {
	const reader = `variable "path" { default = "../net/terraform.tfstate" }
data "terraform_remote_state" "it" {
  backend = "local"
  config  = { path = var.path }
}`
	for _, c := range []struct {
		written, queried string
		isKnown          bool
	}{
		{`tfvars = {"path": "x"}`, `{"name": "tfvars", "stringValue": "{\"path\": \"x\"}"}`, true},
		{`tfvars_deps = {"path": ":x"}`, `{"name": "tfvars_deps",
			"labelKeyedStringDictValue": [{"key": "//app:x", "value": "path"}]}`, false},
		{`tfvars_contents = {"path": ":x"}`, `{"name": "tfvars_contents",
			"labelKeyedStringDictValue": [{"key": "//app:x", "value": "path"}]}`, false},
		{`tfvars_from = {"path": "//net:tf#out"}`, `{"name": "tfvars_from", "stringListValue": ["//net:tf"]},
			{"name": "tfvars_from_outputs", "stringListValue": ["{\"path\": \"out\"}"]}`, false},
	} {
		dir := t.TempDir()
		if err := fsutil.Write(filepath.Join(dir, "app/main.tf"), []byte(reader), 0o644); err != nil {
			t.Fatal(err)
		}
		rule := &Rule{Label: "//app:tf", Kind: RootKind}
		if err := json.Unmarshal([]byte(`[{"name": "module", "stringValue": "//app:m"}, `+c.queried+"]"), &rule.Attributes); err != nil {
			t.Fatal(err)
		}
		file, err := build.ParseBuild("BUILD", []byte(`tf_root_module(module = ":m", `+c.written+")"))
		if err != nil {
			t.Fatal(err)
		}
		split := func(text string) (string, string) {
			label := labels.ParseRelative(text, "app")
			return label.Package, label.Target
		}
		written := deployment.Written{Label: rule.Label, Attribute: file.Rules(RootKind)[0].Attr, Split: split}.Describe()
		both := []deployment.Deployment{written, (&Graph{}).Describe(rule, provider.Terraform)}
		for _, e := range deployment.NewEvaluator(dir, provider.Terraform).EvaluateAll(both) {
			isKnown := e.References[0].Arguments["config"].IsWhollyKnown()
			if isKnown != c.isKnown || e.State.Address.Location != "app/terraform.tfstate" || !slices.Equal(e.Upstream, written.Upstream) {
				t.Errorf("%s: %+v", c.written, e)
			}
		}
	}
}
