package directories

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/shell"
)

const (
	perLayer = 4 // each directory reads one of the layer before

	awsModule = `terraform {
  required_providers {
    aws = { source = "hashicorp/aws" }
  }
}
provider "aws" {` + testtools.AWSSettings + `}
variable "word" {}
resource "aws_s3_bucket" "it" { bucket = "service" }
resource "aws_s3_object" "it" {
  count   = 7
  bucket  = aws_s3_bucket.it.id
  key     = "objects/${count.index}"
  content = var.word
}
output "value" { value = "applied" }
`
	smallModule = "variable \"word\" {}\nresource \"terraform_data\" \"it\" { input = var.word }\noutput \"value\" { value = \"applied\" }\n"

	appliedState = `{"version": 4, "serial": 1, "lineage": "%s", "outputs": {"value": {"value": "applied", "type": "string"}}}`

	// A job of ours also unpacks its programs and providers, and learns their schemas.
	freshPreview = "rm -rf ~/.cache/rules_tf_mirror; tfdeploy preview --diff --changed=origin/main"
)

// proposeLayers merges some directories that have states, and commits an edit of their module, which changes every plan.
func (d *deployer) proposeLayers(count int, areUnits bool, module string) {
	name := func(i int) string { return fmt.Sprintf("d%03d", i) }
	all := []sources{{"modules/echo/main.tf": smallModule + "# before\n"}}
	for i := range count {
		d.backend.states[name(i)] = fmt.Appendf(nil, appliedState, name(i))
		word, reads := `"first"`, ""
		switch isFirst := i%(3*perLayer) < perLayer; {
		case !isFirst && areUnits:
			word, reads = upstreamValue, dependsOn("../"+name(i-perLayer))
		case !isFirst:
			word, reads = outputOf(name(i-perLayer)), d.reads(name(i-perLayer))
		}
		if areUnits {
			all = append(all, d.unit(name(i), word, reads))
		} else {
			call := "module \"it\" {\n  source = \"../../modules/echo\"\n  word = " + word + "\n}\n"
			all = append(all, d.root(name(i), "module.it.value", reads, call))
		}
	}
	d.merge(all...)
	d.commit(sources{"modules/echo/main.tf": module})
}

// cost is what some jobs have taken.
type cost struct{ wall, cpu float64 }

func (d *deployer) measure(total *cost, line string) {
	d.Helper()
	d.sh(cleanCheckout + "true")
	cmd, start := d.command(line), time.Now()
	if out, err := cmd.CombinedOutput(); err != nil {
		d.Fatalf("%s: %v\n%s", line, err, out)
	}
	total.wall += time.Since(start).Seconds()
	total.cpu += (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
}

// compare runs a preview and a peer's commands in turns, and reports their means and ratios.
func (d *deployer) compare(b *testing.B, peerLine string) {
	var ours, peer cost
	for b.Loop() {
		d.measure(&ours, freshPreview)
		d.measure(&peer, peerLine)
	}
	for unit, value := range map[string]float64{
		"s": ours.wall / float64(b.N), "peer-s": peer.wall / float64(b.N), "speedup": peer.wall / ours.wall,
		"cpu-s": ours.cpu / float64(b.N), "peer-cpu-s": peer.cpu / float64(b.N), "ns/op": 0,
	} {
		b.ReportMetric(value, unit)
	}
}

// BenchmarkPreview plans twelve directories that use aws, in three layers. The peers link the provider from an unpacked -plugin-dir.
func BenchmarkPreview(b *testing.B) {
	terraform := shell.Word(testtools.Terraform(b))
	for name, peer := range map[string]string{
		"terraform":  "for dir in live/*; do " + terraform + " -chdir=$dir init; " + terraform + " -chdir=$dir plan -lock=false; done",
		"terragrunt": "cd live; TG_TF_PATH=" + terraform + " " + shell.Word(os.Getenv("TERRAGRUNT")) + " run --all --non-interactive plan",
	} {
		b.Run(name, func(b *testing.B) {
			d := newRepositoryWith(b, "terraform").withTerragrunt()
			d.env = append(d.env, testtools.StartIsolatedS3(b).Environ()...)
			aws := testtools.AWSProvider(b)
			version := filepath.Base(filepath.Dir(filepath.Dir(aws)))
			d.LockProviderScript("registry.terraform.io/hashicorp/aws", version, fsutil.Load(aws))
			d.Write("providers.json", `["hashicorp/aws:`+version+`"]`)
			d.proposeLayers(3*perLayer, name == "terragrunt", awsModule)
			d.compare(b, "export TF_CLI_ARGS_init=-plugin-dir="+shell.Word(os.Getenv("AWS_MIRROR"))+"; "+peer)
		})
	}
}

// BenchmarkManyDirectories shows tfdeploy's own time, because the peer runs the same commands through with_mirror, as many at once.
func BenchmarkManyDirectories(b *testing.B) {
	for _, count := range []int{30, 300} {
		b.Run(fmt.Sprint(count), func(b *testing.B) {
			d := newRepositoryWith(b, "terraform")
			d.proposeLayers(count, false, smallModule)
			d.compare(b, "ls -d live/* | with_mirror --locked xargs -P 4 -n 1 "+
				"sh -ec 'cd $0; terraform init; terraform plan -out=.terraform/p; terraform show -json .terraform/p'")
		})
	}
}
