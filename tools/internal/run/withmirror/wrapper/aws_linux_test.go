package wrapper_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/run/root/fastplan"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

func s3Backend(s3 *testtools.S3, key string) string {
	return fmt.Sprintf(`terraform {
  backend "s3" {
    bucket                      = %q
    key                         = %q
    region                      = "us-east-1"
    endpoints                   = { s3 = %q }
    use_path_style              = true
    skip_credentials_validation = true
    skip_metadata_api_check     = true
    skip_requesting_account_id  = true
  }
}
`, testtools.S3Bucket, key, s3.URL)
}

// withS3 returns a bed that reaches S3 without the registry's proxy.
func (b *bed) withS3(s3 *testtools.S3) *bed {
	return b.with(s3.Environ()...).with("NO_PROXY=127.0.0.1", "no_proxy=127.0.0.1")
}

func TestS3Backend(t *testing.T) {
	testtools.Optional(t, "WEED")
	testtools.WithoutNetwork(t, func(t *testing.T) {
		s3 := testtools.StartIsolatedS3(t)
		forTools(t, func(b *bed) {
			w := newTwins(b.withS3(s3), "s3")
			w.writeBoth("main.tf", oneFile)
			w.write("backend.hcl", fmt.Sprintf("key = \"%s/mixed\"\n", b.Tool))
			w.reference.write("backend.hcl", fmt.Sprintf("key = \"%s/reference\"\n", b.Tool))
			w.writeBoth("backend.tf", s3Backend(s3, "unused"))
			w.bed = w.with("TF_CLI_ARGS_init=-backend-config=backend.hcl")
			w.reference = w.reference.with("TF_CLI_ARGS_init=-backend-config=backend.hcl")
			w.removeType("hidden-init apply hidden-state fast-plan fast-show apply hidden-output")

			// That program would inherit the hidden providers.
			w.write("profiles", "[profile other]\ncredential_process = false\n")
			for _, command := range []string{"init", "plan", "output"} {
				w.with("AWS_CONFIG_FILE=profiles").want(0, command, command)
			}
		})
	})
}

const (
	awsBucket = `terraform {
  required_providers {
    aws = { source = "hashicorp/aws" }
  }
}
provider "aws" {` + testtools.AWSSettings + `}
provider "aws" {
  alias = "tagged"
  default_tags { tags = { team = "platform" } }` + testtools.AWSSettings + `}
resource "aws_s3_bucket" "it" { bucket = "wrapped" }
resource "aws_s3_object" "lost" {
  bucket  = "` + testtools.S3Bucket + `"
  key     = "lost"
  content = "lost"
}
resource "aws_s3_object" "tagged" {
  provider = aws.tagged
  bucket   = aws_s3_bucket.it.id
  key      = "tagged"
  content  = "one"
}
`
	awsRemoved = `resource "aws_s3_bucket_object" "removed" {
  bucket  = "` + testtools.S3Bucket + `"
  key     = "removed"
  content = "removed"
}
`
	awsImport = `import {
  to = aws_s3_object.found
  id = "` + testtools.S3Bucket + `/found"
}
output "service" { value = provider::aws::arn_parse(aws_s3_bucket.it.arn).service }
`
)

// The cases of the roots' fast plans: an alias, drift, a type that only the state has, an import and a function.
func TestWithAWS(t *testing.T) {
	binaries, _ := filepath.Glob(testtools.Optional(t, "AWS_MIRROR") + "/*/hashicorp/aws/*/linux_*/terraform-provider-aws*")
	if len(binaries) == 0 {
		t.Fatal("AWS_MIRROR lacks hashicorp/aws")
	}
	testtools.WithoutNetwork(t, func(t *testing.T) {
		s3 := testtools.StartIsolatedS3(t)
		b := newBed(t, provider.Terraform).withS3(s3).with(fastplan.ModeVariable + "=") // this provider needs no override
		dir := b.unpack("registry.terraform.io/hashicorp/aws", "1.0.0", "")
		b.must(os.Symlink(fsutil.RealPath(binaries[0]), filepath.Join(dir, "terraform-provider-aws")))
		b.write("backend.tf", s3Backend(s3, "live"))
		b.write("main.tf", awsBucket+awsRemoved)
		b.want(0, "hidden-init", "init")
		b.wantIn(b.want(0, "hidden-state fast-plan", "plan", "-out=tfplan").Stdout, "4 to add")
		b.want(0, "apply", "apply", "tfplan")

		s3.Delete(t, "lost")
		s3.Put(t, "found", "found")
		b.write("main.tf", strings.Replace(awsBucket, `"one"`, `"two"`, 1)+awsImport)
		plan := []string{"plan", "-out=tfplan", "-generate-config-out=generated.tf"}
		want, generated := b.bare(plan...), b.read("generated.tf")
		b.remove("generated.tf")
		got := b.want(0, "hidden-state fast-plan", plan...)
		b.wantIn(got.Stdout, "1 to import, 1 to add, 1 to change, 1 to destroy")
		b.wantSame("plan", want, got)
		if b.read("generated.tf") != generated {
			t.Errorf("the plan has generated:\n%s\nwant:\n%s", b.read("generated.tf"), generated)
		}
		b.wantSame("show", b.bare("show", "-json", "tfplan"), b.want(0, "fast-show", "show", "-json", "tfplan"))
		b.want(0, "hidden-output", "output", "-json")
	})
}
