//go:build unix

package directories

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Each directory applies its own content, although both write the module's archive, and the apply job has no file of the plan job.
func TestSharedArchive(t *testing.T) {
	d := newDeployer(t, "terraform").withTerragrunt()
	programs, _ := filepath.Glob(filepath.Join(testtools.Providers(t), "*/hashicorp/archive/*/*/terraform-provider-*"))
	d.LockProviderScript("registry.terraform.io/hashicorp/archive", "2.8.0", "#!/bin/bash -p\nexec "+shell.Word(programs[0])+` "$@"`)
	d.Write("providers.json", `["hashicorp/archive:2.8.0"]`)
	function := `variable "word" {}
data "archive_file" "it" {
  type        = "zip"
  output_path = "${path.module}/../../.build/function.zip"
  source {
    content  = var.word
    filename = "word"
  }
}
resource "terraform_data" "upload" {
  input = data.archive_file.it.output_path
}
` + givesValue("filesha256(terraform_data.upload.output) == data.archive_file.it.output_sha256 ? var.word : \"another\"")
	calls := func(name string) sources {
		return d.root(name, "module.it.value", fmt.Sprintf("module \"it\" {\n  source = \"../../modules/function\"\n  word = %q\n}\n", name))
	}
	packs := `terraform {
  before_hook "pack" {
    commands = ["plan"]
    execute  = ["sh", "-c", "mkdir -p .build && echo true >'.build/my step' && chmod +x .build/*"]
  }
`
	hooked := sources{
		"live/hooked/terragrunt.hcl": strings.Replace(d.unitText("hooked", `"hooked"`), "terraform {\n", packs, 1),
		"live/hooked/step.tf":        runs("'.build/my step'"),
	}
	d.merge(sources{"modules/function/main.tf": function}, calls("a"), calls("b"), calls("c"), hooked)
	plans := d.plan(0, "a planned, b planned, c planned, hooked planned")
	var saved struct {
		Roots map[string]struct{ Archives map[string]string }
	}
	d.Must(fsutil.ReadJSON(d.Path("plans/manifest.json"), &saved))
	d.equal(xslices.Map(slices.Sorted(maps.Keys(saved.Roots["live/hooked"].Archives)), filepath.Base), []string{"my step"})
	d.apply(plans, 0)
	d.expectValues("a=a b=b c=c hooked=hooked")
}
