package root

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/fastplan"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

var awsWithAllTools = flag.Bool("aws.all", false, "run TestFastPlansWithAWS with the oldest terraform and tofu too")

const awsFound = `resource "aws_s3_object" "found" {
  bucket = "` + testtools.S3Bucket + `"
  key    = "TWIN/found"
}
`

func TestFastPlansWithAWS(t *testing.T) {
	binary := testtools.AWSProvider(t)
	testtools.WithoutNetwork(t, func(t *testing.T) {
		for _, variable := range os.Environ() {
			if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
				t.Setenv(name, "")
			}
		}
		test := func(p *project) { testAWS(p, binary) }
		if *awsWithAllTools {
			withAllTools(t, test)
		} else {
			test(withTerraform(t))
		}
	}, fmt.Sprint("-aws.all=", *awsWithAllTools))
}

func testAWS(p *project, binary string) {
	s3 := testtools.StartIsolatedS3(p)
	for _, variable := range s3.Environ() {
		name, value, _ := strings.Cut(variable, "=")
		p.Setenv(name, value)
	}
	p.useBinary("aws", binary)
	w := newTwins(p)
	p.Setenv(fastplan.ModeVariable, "") // this provider needs no override
	w.writeBoth("main.tf", testtools.AWSFirst("TWIN"))
	// What init would leave, but for a hash that takes seconds in each command.
	w.write("bare/.terraform.lock.hcl", `provider "`+w.tool.DefaultHost()+`/hashicorp/aws" { version = "1.0.0" }`)
	w.must(fsutil.Link(w.top+"/plugins", w.checkout+"/bare/.terraform/providers"))
	w.step("create aws_s3_bucket.it, create aws_s3_bucket_object.removed, create aws_s3_object.lost, create aws_s3_object.tagged")

	for _, dir := range twinDirs {
		s3.Delete(w, "twin-"+dir+"/lost")
		s3.Put(w, "twin-"+dir+"/found", "found")
	}
	w.writeBoth("main.tf", testtools.AWSSecond("TWIN"))
	if w.since("1.8") {
		w.writeBoth("function.tf", testtools.AWSFunction)
	}
	flags := []string{"-generate-config-out=generated.tf"}
	if w.tool == provider.OpenTofu { // it generates arguments that the provider rejects
		w.both(1, "plan", "-generate-config-out=generated.tf")
		w.wantSameFile("generated.tf", `/found"`)
		w.wantCommands("fast-plan")
		w.writeBoth("generated.tf", awsFound)
		flags = nil
	}
	w.step("drift aws_s3_bucket.it, drift aws_s3_bucket_object.removed, drift aws_s3_object.lost, drift aws_s3_object.tagged, "+
		"delete aws_s3_bucket_object.removed, import aws_s3_object.found, create aws_s3_object.lost, update aws_s3_object.tagged",
		flags...)
	w.wantSameFile("generated.tf", `/found"`)
}
