package testtools

import (
	"fmt"
	"path/filepath"
	"runtime"
	"testing"
)

// AWSProvider returns the binary of hashicorp/aws in $AWS_MIRROR. It skips the test if that is unset.
func AWSProvider(t testing.TB) string {
	t.Helper()
	platform := runtime.GOOS + "_" + runtime.GOARCH
	binaries, _ := filepath.Glob(Optional(t, "AWS_MIRROR") + "/*/hashicorp/aws/*/" + platform + "/terraform-provider-aws*")
	if len(binaries) == 0 {
		t.Fatal("AWS_MIRROR lacks hashicorp/aws")
	}
	return binaries[0]
}

// AWSSettings are the arguments of a provider "aws" block for StartIsolatedS3. S3.Environ has the rest.
const AWSSettings = `
  region                      = "us-east-1"
  s3_use_path_style           = true
  skip_credentials_validation = true
  skip_metadata_api_check     = true
  skip_requesting_account_id  = true
`

// AWSFirst returns a configuration with a bucket of that name, an alias, and the objects NAME/lost and NAME/removed in S3Bucket.
func AWSFirst(name string) string { return fmt.Sprintf(awsBucket+awsRemoved, name, "one") }

// AWSSecond returns its next version. It changes an object, imports NAME/found without a resource block, and drops the only
// resource of a type, which is then in the state alone.
func AWSSecond(name string) string { return fmt.Sprintf(awsBucket+awsImport, name, "two") }

// AWSFunction adds the call of a provider's function to either. It needs Terraform 1.8.
const AWSFunction = "output \"service\" { value = provider::aws::arn_parse(aws_s3_bucket.it.arn).service }\n"

const (
	awsBucket = `terraform {
  required_providers {
    aws = { source = "hashicorp/aws" }
  }
}
provider "aws" {` + AWSSettings + `}
provider "aws" {
  alias = "tagged"
  default_tags { tags = { team = "platform" } }` + AWSSettings + `}
resource "aws_s3_bucket" "it" { bucket = "%[1]s" }
resource "aws_s3_object" "lost" {
  bucket  = "` + S3Bucket + `"
  key     = "%[1]s/lost"
  content = "lost"
}
resource "aws_s3_object" "tagged" {
  provider = aws.tagged
  bucket   = aws_s3_bucket.it.id
  key      = "tagged"
  content  = %[2]q
}
`
	awsRemoved = `resource "aws_s3_bucket_object" "removed" {
  bucket  = "` + S3Bucket + `"
  key     = "%[1]s/removed"
  content = "removed"
}
`
	awsImport = `import {
  to = aws_s3_object.found
  id = "` + S3Bucket + `/%[1]s/found"
}
`
)
