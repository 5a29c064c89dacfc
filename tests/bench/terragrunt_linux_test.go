package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

// service has nine resources, which every plan refreshes from the S3 server. The provider sleeps for over a second when it reads the
// versioning, as a slow API would. The resources do not depend on the unit, so one applied state serves all.
const service = `terraform {
  required_providers {
%s  }
}
provider "aws" {` + testtools.AWSSettings + `}
variable "parent" { default = "service" }
resource "aws_s3_bucket" "it" { bucket = "service" }
resource "aws_s3_bucket_versioning" "it" {
  bucket = aws_s3_bucket.it.id
  versioning_configuration { status = "Enabled" }
}
resource "aws_s3_object" "it" {
  count   = 7
  bucket  = "` + testtools.S3Bucket + `"
  key     = "objects/${count.index}"
  content = var.parent
}
output "id" { value = aws_s3_bucket.it.id }
`

// rootOfUnits declares the backend as remote_state, from which Terragrunt can read a dependency's outputs without starting terraform.
const rootOfUnits = `remote_state {
  backend  = "s3"
  generate = { path = "backend.tf", if_exists = "overwrite" }
  config = {
    key = path_relative_to_include()
%s  }
}
`

const (
	unit       = "include \"root\" { path = find_in_parent_folders(\"root.hcl\") }\nterraform { source = \"../../modules/service\" }\n"
	dependency = "dependency \"parent\" { config_path = \"../%s\" }\ninputs = { parent = dependency.parent.outputs.id }\n"

	unitsPerLayer = 4 // each depends on one of the layer before
)

// newTerragruntRepository has units in live, the same configuration in root, and a root with a small provider in small. All are
// applied, and have committed lock files.
func newTerragruntRepository(b *testing.B, units int) *comparison {
	terragrunt := testtools.Optional(b, "TERRAGRUNT")
	c := newComparison(b, "No changes.")
	c.must(os.Symlink(terragrunt, filepath.Join(c.tools, "terragrunt")))
	configuration := fmt.Sprintf(service, c.publish("hashicorp/aws", awsProvider(b)))
	c.must(c.ws.Write("modules/service/main.tf", configuration))
	c.must(c.ws.Write("root/main.tf", configuration+c.s3.Backend("root")))
	c.must(c.ws.Write("small/main.tf", "terraform {\n  required_providers {\n"+c.publish("hashicorp/random", randomProvider(b))+"  }\n}\n"+
		c.s3.Backend("small")+"resource \"random_pet\" \"it\" {}\n"))
	c.savePlugins("terraform apply -auto-approve", "root", "small")
	c.writeUnits(units)
	c.install(`mirror = ["hashicorp/aws:1.0.0", "hashicorp/random:1.0.0"]`)
	c.lockAndFill()
	return c
}

func (c *comparison) writeUnits(count int) {
	state := c.s3.Get(c, "root")
	lockFile, err := os.ReadFile(c.ws.Path("root/.terraform.lock.hcl"))
	c.must(err)
	c.must(c.ws.Write("live/root.hcl", fmt.Sprintf(rootOfUnits, c.s3.Settings())))
	name := func(i int) string { return fmt.Sprintf("u%02d", i) }
	for i := range count {
		text := unit
		if width := min(unitsPerLayer, (count+1)/2); i >= width {
			text += fmt.Sprintf(dependency, name(i-width))
		}
		c.must(c.ws.Write("live/"+name(i)+"/terragrunt.hcl", text))
		c.must(c.ws.Write("live/"+name(i)+"/.terraform.lock.hcl", string(lockFile)))
		c.s3.Put(c, name(i), state)
	}
}
