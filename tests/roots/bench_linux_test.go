package roots

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/harness/testtools"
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

const requireAWS = "terraform {\nrequired_providers {\naws = { source = \"" + host + "/acme/aws\" }\n}\n}\n"

// aliases returns more configurations of the provider, each with a resource to create.
func aliases(count int) string {
	var text strings.Builder
	for i := range count {
		fmt.Fprintf(&text, "provider \"aws\" {\nalias = \"a%d\"%s}\n", i, testtools.AWSSettings)
		fmt.Fprintf(&text, "resource \"aws_s3_bucket\" \"a%d\" { provider = aws.a%[1]d }\n", i)
	}
	return requireAWS + text.String()
}

// chain returns configurations of the provider, of which each needs a data source of the one before.
func chain(count int) string {
	var text strings.Builder
	previous := `"none"`
	for i := range count {
		fmt.Fprintf(&text, "provider \"aws\" {\nalias = \"c%d\"\ndefault_tags { tags = { after = %s } }%s}\n", i, previous, testtools.AWSSettings)
		fmt.Fprintf(&text, "data \"aws_partition\" \"c%d\" { provider = aws.c%[1]d }\n", i)
		previous = fmt.Sprintf("data.aws_partition.c%d.id", i)
	}
	return requireAWS + text.String()
}

// largeState is a configuration of the null provider with 10 MB of state.
const largeState = `terraform {
  required_providers {
    null = { source = "` + host + `/acme/null" }
    # more
  }
}
resource "null_resource" "it" {
  count    = 100
  triggers = { text = join("", [for i in range(100) : format("%01000d", i + count.index)]) }
}
`

// newAWSMonorepo returns a monorepo with the real aws and null providers, and an S3 server. Plans say why they are not fast.
func newAWSMonorepo(b *testing.B) monorepo {
	mirror := testtools.Optional(b, "AWS_MIRROR")
	s3 := testtools.StartIsolatedS3(b)
	m := newMonorepo(b, nil, host+"/acme/aws:1.0.0", host+"/acme/null:1.0.0")
	m.publishStrippedAWS(mirror)
	m.publish(testtools.Providers(b), "null")
	return m.withEnv(append(s3.Environ(), "TFMIRROR_FAST_PLANS=explain")...)
}

// BenchmarkFastPlans plans applied roots with the default settings, beside Terragrunt and plain terraform, and reports medians.
//
//	unshare -rn go test -run '^$' -bench FastPlans -benchtime 3x -timeout 1h ./tests/roots
func BenchmarkFastPlans(b *testing.B) {
	m := newAWSMonorepo(b)
	b.Run("roots", func(b *testing.B) { benchmarkAWSRoots(b, m.in(b)) })
	single := strings.Replace(storage, `variable "parent" {}`, `variable "parent" { default = "top" }`, 1)
	withAWS := strings.Replace(largeState, "# more", `aws = { source = "`+host+`/acme/aws" }`, 1)
	for _, c := range []struct {
		name, configuration string
		isApplied, isFast   bool
	}{
		{"one", single, true, true},
		{"unversioned", strings.NewReplacer(versioning, "", "count   = 7", "count   = 8").Replace(single), true, true},
		{"aliases", aliases(10), false, true},
		{"chained", chain(18), false, false},
		{"small-provider-large-state", largeState, true, false},
		{"large-provider-large-state", withAWS, true, true},
	} {
		b.Run(c.name, func(b *testing.B) {
			m := m.in(b)
			ours := fmt.Sprintf("bazel run //%s:tf -- ", c.name)
			m.root(c.name, c.configuration, "", "")
			if c.isApplied {
				m.sh(0, ours+"apply -auto-approve")
			}
			_, log := m.sh(0, ours+"plan")
			m.equal(!strings.Contains(log, "Fast plans are not used"), c.isFast)
			// The plain tool gets the packages that the launcher has installed, and writes a plan file as the launcher does.
			theirs := fmt.Sprintf("TF_DATA_DIR=../.bazel-tf/%s+tf/data terraform -chdir=%[1]s plan -out=../../tfplan", c.name)
			m.compare(b, "", ours+"plan", theirs)
		})
	}
}

// benchmarkAWSRoots gives neither side a limit of parallelism.
func benchmarkAWSRoots(b *testing.B, m monorepo) {
	terragrunt := testtools.Optional(b, "TERRAGRUNT")
	count := number("ROOTS", 12)
	m.writeLayers(count)
	m.write("service/main.tf", storage)
	ours := "bazel run " + target + " -- "
	m.sh(0, ours+"apply --auto-approve //live/...")
	theirs := m.shareWithTerragrunt(terragrunt)
	m.equal(strings.Contains(m.read("live/r0/.terraform.lock.hcl"), `"h1:`), true) // so both sides verify the package
	m.commit()
	m.sh(0, "cd ../live/r0; "+theirs+"-- init; cd ..; "+theirs+"-- init")
	m.compare(b, "",
		"rm -rf ../plans; "+ours+"plan --detailed-exitcode --out=../plans //live/...",
		fmt.Sprintf("cd ../live; %s--out-dir=%s/tg --json-out-dir=%[2]s/tg -- plan -detailed-exitcode", theirs, m.top))
	files, _ := filepath.Glob(m.top + "/tg/*/tfplan.json")
	m.equal(len(files), count)
}

// BenchmarkFirstPlan plans one aws root in a fresh checkout, beside `terraform init` and `plan`, and reports medians.
//
//	unshare -rn go test -run '^$' -bench FirstPlan -benchtime 3x -timeout 1h ./tests/roots
func BenchmarkFirstPlan(b *testing.B) {
	m := newAWSMonorepo(b)
	m.writeLayers(1)
	m.write("service/main.tf", storage)
	m.sh(0, "bazel run //live/r0:tf -- apply -auto-approve")
	m.commit()
	m.sh(0, fmt.Sprintf("d=../zipped/%s/acme/aws; mkdir -p $d; ln ../aws.zip $d/terraform-provider-aws_1.0.0_%s.zip", host, platform))
	m.sh(0, "TF_DATA_DIR=../../../unpacked terraform -chdir=live/r0 init -plugin-dir="+m.top+"/zipped")
	const clean = "bazel clean --expunge; git clean -qfdx live .bazel-tf"
	const ourPlan = "bazel run //live/r0:tf -- plan"
	plainPlan := func(mirror string) string {
		return fmt.Sprintf("terraform -chdir=live/r0 init -plugin-dir=%s/%s; terraform -chdir=live/r0 plan", m.top, mirror)
	}
	b.Run("fresh", func(b *testing.B) { m.in(b).compare(b, clean, ourPlan, plainPlan("unpacked/providers")) })
	b.Run("phases", func(b *testing.B) { // of fresh
		m := m.in(b)
		results := samples{}
		for b.Loop() {
			m.sh(0, clean)
			results.add("server-s", m.seconds("bazel version"))
			results.add("build-s", m.seconds("bazel build //live/r0:tf"))
			results.add("plan-s", m.seconds(ourPlan))
		}
		results.reportMedians(b)
	})
	b.Run("zipped", func(b *testing.B) { // both have to unpack the provider
		m.in(b).compare(b, clean+"; rm -rf ../cache/contents", ourPlan, plainPlan("zipped"))
	})
}

// compare alternates two scripts, each after an unmeasured one.
func (m monorepo) compare(b *testing.B, before, ours, theirs string) {
	results := samples{}
	for b.Loop() {
		m.sh(0, before)
		our := m.observe(ours)
		m.sh(0, before)
		their := m.observe(theirs)
		our.addTo(results, "")
		their.addTo(results, "their-")
		results.add("speedup", their.seconds/our.seconds)
	}
	results.reportMedians(b)
	b.ReportMetric(0, "ns/op")
}

// cost is what a tree of processes has taken. A Bazel server is not a part of it.
type cost struct{ seconds, cpuSeconds, peakMB float64 }

func (c cost) addTo(results samples, prefix string) {
	results.add(prefix+"s", c.seconds)
	results.add(prefix+"cpu-s", c.cpuSeconds)
	results.add(prefix+"MB", c.peakMB)
}

func (m monorepo) observe(script string) (c cost) {
	var log strings.Builder
	cmd := m.command(script + "\nexit") // the shell stays the parent
	cmd.Stdout = &log
	cmd.Stderr = &log
	start := time.Now()
	m.must(cmd.Start())
	var err error
	c.peakMB = testtools.PeakMB(cmd.Process.Pid, func() { err = cmd.Wait() })
	c.seconds = time.Since(start).Seconds()
	if err != nil {
		m.Fatalf("%s: %v\n%s", script, err, &log)
	}
	c.cpuSeconds = (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
	return c
}
