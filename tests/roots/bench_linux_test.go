package roots

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/testtools"
)

// storage has nine resources, which every plan refreshes from the S3 server.
const storage = `terraform {
  required_providers {
    aws = { source = "` + host + `/acme/aws" }
  }
}
provider "aws" {` + testtools.AWSSettings + `}
variable "parent" {}
resource "aws_s3_bucket" "it" { bucket_prefix = "bench-" }
` + versioning + `resource "aws_s3_object" "it" {
  count   = 7
  bucket  = "` + testtools.S3Bucket + `"
  key     = "${aws_s3_bucket.it.id}/${count.index}"
  content = var.parent
}
output "id" { value = aws_s3_bucket.it.id }
`

// versioning makes the provider sleep for over a second in each refresh, as a slow API would.
const versioning = `resource "aws_s3_bucket_versioning" "it" {
  bucket = aws_s3_bucket.it.id
  versioning_configuration { status = "Enabled" }
}
`

// aliases returns more configurations of the provider, each with a resource to create.
func aliases(count int) string {
	var text strings.Builder
	fmt.Fprintf(&text, "terraform {\nrequired_providers {\naws = { source = \"%s/acme/aws\" }\n}\n}\n", host)
	for i := range count {
		fmt.Fprintf(&text, "provider \"aws\" {\nalias = \"a%d\"%s}\n", i, testtools.AWSSettings)
		fmt.Fprintf(&text, "resource \"aws_s3_bucket\" \"a%d\" { provider = aws.a%[1]d }\n", i)
	}
	return text.String()
}

// BenchmarkFastPlans plans applied roots of the real aws provider with //tf:fast_plans, and reports medians.
//
//	unshare -rn go test -run '^$' -bench FastPlans -benchtime 3x -timeout 1h ./tests/roots
func BenchmarkFastPlans(b *testing.B) {
	terragrunt := testtools.Optional(b, "TERRAGRUNT")
	mirror := testtools.Optional(b, "AWS_MIRROR")
	s3 := testtools.StartIsolatedS3(b)
	m := newMonorepo(b, nil, host+"/acme/aws:1.0.0").withEnv(s3.Environ()...)
	m.publish(mirror, "aws")
	count := number("ROOTS", 12)
	m.writeLayers(count)
	m.write("service/main.tf", storage)
	ours := fmt.Sprintf("bazel run %s %s -- --jobs=%d ", fastPlans, target, runtime.NumCPU())
	m.sh(0, ours+"apply --auto-approve")
	theirs := m.shareWithTerragrunt(terragrunt)
	m.equal(strings.Contains(m.read("live/r0/.terraform.lock.hcl"), `"h1:`), true) // so both sides verify the package
	m.commit()
	m.sh(0, "cd ../live/r0; "+theirs+"-- init; cd ..; "+theirs+"-- init")
	// Terragrunt's provider cache is an unpacked mirror.
	initialize := "terraform -chdir=live/r0 init -plugin-dir=" + m.top + "/providers"
	const plainPlan, ourPlan = "terraform -chdir=live/r0 plan", "bazel run " + fastPlans + " //live/r0:tf -- plan"

	b.Run("roots", func(b *testing.B) {
		ours := "rm -rf ../plans; " + ours + "plan --detailed-exitcode --out=../plans"
		theirs := fmt.Sprintf("cd ../live; %s--out-dir=%s/tg --json-out-dir=%[2]s/tg -- plan -detailed-exitcode", theirs, m.top)
		m := m.in(b)
		m.compare(b, "", ours, theirs)
		files, _ := filepath.Glob(m.top + "/tg/*/tfplan.json")
		m.equal(len(files), count)
	})
	b.Run("one", func(b *testing.B) {
		m.in(b).sh(0, initialize+"; "+ourPlan)
		m.in(b).compare(b, "", ourPlan, plainPlan)
	})
	b.Run("unversioned", func(b *testing.B) {
		m := m.in(b)
		use := func(configuration string) {
			m.write("service/main.tf", configuration)
			m.sh(0, "bazel run "+fastPlans+" //live/r0:tf -- apply -auto-approve; "+initialize+"; "+ourPlan)
		}
		use(strings.NewReplacer(versioning, "", "count   = 7", "count   = 8").Replace(storage))
		defer use(storage)
		m.compare(b, "", ourPlan, plainPlan)
	})
	b.Run("aliases", func(b *testing.B) {
		m := m.in(b)
		m.write("live/r0/aliases.tf", aliases(10))
		defer os.Remove(m.Path("live/r0/aliases.tf"))
		m.sh(0, initialize+"; "+ourPlan)
		m.compare(b, "", ourPlan, plainPlan)
	})
	const clean = "bazel clean --expunge; git clean -qfdx live .bazel-tf"
	b.Run("fresh", func(b *testing.B) { m.in(b).compare(b, clean, ourPlan, initialize+"; "+plainPlan) })
	b.Run("phases", func(b *testing.B) { // of fresh
		m := m.in(b)
		results := samples{}
		for b.Loop() {
			m.sh(0, clean)
			results.add("server-s", m.seconds("bazel version"))
			results.add("build-s", m.seconds("bazel build "+fastPlans+" //live/r0:tf"))
			results.add("plan-s", m.seconds(ourPlan))
		}
		results.reportMedians(b)
	})
	b.Run("zipped", func(b *testing.B) { // fresh, and both have to unpack the provider
		m := m.in(b)
		m.sh(0, fmt.Sprintf("d=../zipped/%s/acme/aws; mkdir -p $d; ln ../aws.zip $d/terraform-provider-aws_1.0.0_%s.zip", host, platform))
		unpack := "terraform -chdir=live/r0 init -plugin-dir=" + m.top + "/zipped"
		m.compare(b, clean+"; rm -rf ../cache/contents", ourPlan, unpack+"; "+plainPlan)
	})
}

// compare alternates two scripts, each after an unmeasured one.
func (m monorepo) compare(b *testing.B, before, ours, theirs string) {
	results := samples{}
	for b.Loop() {
		m.sh(0, before)
		ourSeconds, ourMB := m.observe(ours)
		m.sh(0, before)
		theirSeconds, theirMB := m.observe(theirs)
		results.add("s", ourSeconds)
		results.add("MB", ourMB)
		results.add("their-s", theirSeconds)
		results.add("their-MB", theirMB)
		results.add("speedup", theirSeconds/ourSeconds)
	}
	results.reportMedians(b)
	b.ReportMetric(0, "ns/op")
}

// observe returns the duration and the peak memory of a script, without the Bazel server's.
func (m monorepo) observe(script string) (seconds, peakMB float64) {
	var log strings.Builder
	cmd := m.command(script + "\nexit") // the shell stays the parent
	cmd.Stdout = &log
	cmd.Stderr = &log
	start := time.Now()
	m.must(cmd.Start())
	var err error
	peakMB = testtools.PeakMB(cmd.Process.Pid, func() { err = cmd.Wait() })
	if err != nil || strings.Contains(log.String(), "Fast plans are not used") {
		m.Fatalf("%s: %v\n%s", script, err, &log)
	}
	return time.Since(start).Seconds(), peakMB
}
