package root

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
)

// useFunction has the root call a module that zips var.text into its own directory, and uploads that to top/uploaded.
func (p *project) useFunction() {
	p.useProviders("archive")
	p.Directories = append(p.Directories, "_main/function")
	p.write("live/main.tf", "variable \"text\" {}\nmodule \"it\" {\nsource = \"../function\"\ntext = var.text\n}\n")
	p.write("function/main.tf", `variable "text" {}
data "archive_file" "it" {
  type                    = "zip"
  source_content          = var.text
  source_content_filename = "main.py"
  output_path             = "${path.module}/build/function.zip"
}
resource "terraform_data" "upload" {
  triggers_replace = data.archive_file.it.output_sha256
  provisioner "local-exec" { command = "cp ${data.archive_file.it.output_path} $HOME/uploaded" }
}
output "sum" { value = data.archive_file.it.output_sha256 }`)
	p.write("live/outputs.tf", `output "sum" { value = module.it.sum }`)
}

func (p *project) planFunction(text string) step.Request {
	p.Setenv("TF_VAR_text", text)
	plan := p.step(step.Request{Action: step.Plan, ArchiveDir: p.TempDir()})
	p.must(os.Unsetenv("TF_VAR_text"))
	return step.Request{Action: step.Apply, Plan: plan.Plan, Archives: plan.Archives}
}

func (p *project) wantPlannedUpload(apply step.Request) {
	p.Helper()
	p.step(apply)
	got, err := provider.FileSHA256(p.top + "/uploaded")
	p.must(err)
	if want := p.step(step.Request{Action: step.Outputs}).Reading.Outputs["sum"].Value; encode(got) != string(want) {
		p.Errorf("uploaded %s, planned %s", got, want)
	}
}

func TestArchiveOverwrittenByAnotherPlan(t *testing.T) {
	withBoth(t, func(p *project) {
		p.useFunction()
		apply := p.planFunction("production")
		p.planFunction("staging")
		p.wantPlannedUpload(apply)
	})
}

// No digest of the module's files covers such an archive.
func TestArchiveOutsideTheModule(t *testing.T) {
	p := withTerraform(t)
	p.useFunction()
	p.write("function/override.tf", `data "archive_file" "it" { output_path = "../build/function.zip" }`)
	p.ok("plan", "-var=text=production")
	p.Setenv("TF_WORKSPACE", "staging")
	p.ok("plan", "-var=text=staging")
	p.want(0, "1 added", "apply")
	p.Setenv("TF_WORKSPACE", "")
	p.stops(errLostFlags, "apply")
}

// Showing a plan starts every provider again, so it is left to the files that the digest of the module may miss.
func TestWrittenFilesThatNeedThePlan(t *testing.T) {
	p := withTerraform(t)
	p.useFunction()
	script := fmt.Sprintf("#!/bin/sh\necho \"$1\" >> %q\nexec %q \"$@\"\n", p.top+"/commands", p.program)
	p.program = p.top + "/terraform"
	testtools.WriteScript(t, p.program, script)
	for path, want := range map[string]bool{
		`"${path.module}/build/function.zip"`:         false,
		`"${path.module}/${count.index}.zip"`:         false,
		`"${path.module}/../build/function.zip"`:      false,
		`"function.zip"`:                              false,
		`"../build/${count.index}.zip"`:               true,
		`".terraform/function.zip"`:                   true,
		`replace("../build/N.zip", "N", count.index)`: true,
	} {
		p.write("function/main.tf", `variable "text" {}
data "archive_file" "it" {
  count                   = 1
  type                    = "zip"
  source_content          = var.text
  source_content_filename = "main.py"
  output_path             = `+path+`
}
output "sum" { value = data.archive_file.it[0].output_sha256 }`)
		p.must(os.RemoveAll(p.top + "/commands"))
		p.ok("plan", "-var=text=production")
		if got := strings.Contains(fsutil.Load(p.top+"/commands"), "show"); got != want {
			t.Errorf("%s: the plan is shown: %t", path, got)
		}
	}
}

func TestArchiveInAnotherCheckout(t *testing.T) {
	for _, inPlace := range []*bool{nil, new(false)} {
		checkout := func() *project {
			p := withTerraform(t)
			p.InPlace = inPlace
			p.useFunction()
			return p
		}
		first := checkout()
		apply := first.planFunction("production")
		second := checkout()
		second.must(os.RemoveAll(first.top))
		second.wantPlannedUpload(apply)
		second.wantStates("live/terraform.tfstate")
	}
}
