//go:build unix

package roots

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
)

const service = `terraform {
  required_providers {
    random = { source = "` + host + `/acme/random" }
    null   = { source = "` + host + `/acme/null" }
  }
}
variable "parent" {}
resource "random_pet" "it" { prefix = var.parent }
resource "null_resource" "it" { triggers = { id = random_pet.it.id } }
output "id" { value = random_pet.it.id }
`

// writeLayers writes roots in three layers, for Bazel and in ../live for Terragrunt. Each reads an output of the layer before.
func (m monorepo) writeLayers(n int) {
	m.write("service/main.tf", service)
	m.write("service/BUILD.bazel", load+public+`tf_module(name = "service")`)
	width := (n + 2) / 3
	for i := range n {
		dir, from, unit := fmt.Sprintf("live/r%d", i), "", ""
		if i >= width {
			from = fmt.Sprintf(`tfvars_from = {"parent": "//live/r%d:tf#id"}`, i-width)
			unit = fmt.Sprintf("dependency \"up\" { config_path = \"../r%d\" }\ninputs = { parent = dependency.up.outputs.id }\n", i-width)
		}
		m.write("../"+dir+"/terragrunt.hcl", unit)
		m.root(dir, fmt.Sprintf(`terraform {
  backend "local" { path = "%s/state/%d.tfstate" }
}
variable "parent" { default = "top" }
module "service" {
  source = "../../service"
  parent = var.parent
}
output "id" { value = module.service.id }`, m.top, i), `deps = ["//service"]`, from)
	}
}

// publishStrippedAWS removes the debug symbols, with which Terragrunt's cache server refuses to unpack the provider.
func (m monorepo) publishStrippedAWS(mirror string) {
	stripped := filepath.Join(m.top, "stripped")
	m.sh(0, fmt.Sprintf("cp -RL %q %q; strip %[2]q/*/hashicorp/aws/*/*/terraform-provider-*", mirror, stripped))
	m.publish(stripped, "aws")
}

// shareWithTerragrunt gives all roots and units one lock file, and returns the start of a Terragrunt command.
func (m monorepo) shareWithTerragrunt(terragrunt string) string {
	m.sh(0, "terraform -chdir=service init; for d in live/*; do cp service/.terraform.lock.hcl $d; done; rm -r service/.terraform*")
	// Terragrunt runs in a copy of each unit, so the units contain the module.
	m.sh(0, `for d in live/*; do cp -R service $d/.terraform.lock.hcl ../$d
sed s,../../service,./service, $d/main.tf > ../$d/main.tf; done`)
	return fmt.Sprintf("%s run --all --non-interactive --tf-path=terraform --provider-cache --provider-cache-dir=%s/providers "+
		"--provider-cache-registry-names=%s ", terragrunt, m.top, host)
}

// samples has the values of each unit, one for each round.
type samples map[string][]float64

func (s samples) add(unit string, value float64) { s[unit] = append(s[unit], value) }

func (s samples) reportMedians(b *testing.B) {
	for unit, values := range s {
		b.Logf("%s: %.2f", unit, values)
		slices.Sort(values)
		b.ReportMetric(values[len(values)/2], unit)
	}
}

func (m monorepo) seconds(script string) float64 {
	start := time.Now()
	m.sh(0, script)
	return time.Since(start).Seconds()
}

// BenchmarkPlan plans $ROOTS applied roots with the real random and null providers, beside $TERRAGRUNT. Both use the
// same states and lock files. A fresh checkout keeps only the download caches: Bazel has no server and no output base.
// In "aws" the roots also require that provider, so terraform verifies it and loads its schema. Nothing configures it.
// Fast plans are off. It reports medians.
//
//	go test -run '^$' -bench . -benchtime 1x ./tests/roots
func BenchmarkPlan(b *testing.B) {
	b.Run("small", func(b *testing.B) { benchmarkPlan(b, "") })
	b.Run("aws", func(b *testing.B) {
		if os.Getenv("AWS_MIRROR") == "" {
			b.Skip("set AWS_MIRROR to an unpacked mirror with hashicorp/aws")
		}
		benchmarkPlan(b, os.Getenv("AWS_MIRROR"))
	})
}

func benchmarkPlan(b *testing.B, awsMirror string) {
	terragrunt, err := exec.LookPath(cmp.Or(os.Getenv("TERRAGRUNT"), "terragrunt"))
	if err != nil {
		b.Skip("no terragrunt: set TERRAGRUNT or put it on PATH")
	}
	m := newMonorepo(b, nil, host+"/acme/random:1.0.0", host+"/acme/null:1.0.0")
	m.publish(testtools.Providers(b), "random")
	m.publish(testtools.Providers(b), "null")
	m.writeLayers(number("ROOTS", 60))
	ours := fmt.Sprintf("bazel run %s %s -- --jobs=%d ", noFastPlans, target, runtime.NumCPU())
	m.sh(0, ours+"apply --auto-approve")
	if awsMirror != "" {
		m.publishStrippedAWS(awsMirror)
		m.replace("MODULE.bazel", `null:1.0.0"`, `null:1.0.0", "`+host+`/acme/aws:1.0.0"`)
		m.replace("service/main.tf", "required_providers {", "required_providers {\naws = { source = \""+host+"/acme/aws\" }")
		m.sh(0, "bazel build //live/r0:tf")
	}
	theirs := fmt.Sprintf("%s--parallelism=%d ", m.shareWithTerragrunt(terragrunt), runtime.NumCPU())
	// The lower bound for any runner: as many plans, of a root that is already initialized and reads no outputs.
	bare := fmt.Sprintf("ls live | TF_DATA_DIR=../../.bazel-tf/live+r0+tf/data xargs -P%d -I@ "+
		"terraform -chdir=live/r0 plan -lock=false -detailed-exitcode", runtime.NumCPU())
	m.commit()
	m.sh(0, "cd ../live/r0; "+theirs+"-- init")
	results := samples{}
	for b.Loop() {
		m.sh(0, "bazel clean --expunge; git clean -qfdx live .bazel-tf; rm -rf ../live/*/.terragrunt-cache ../live/*/.terraform")
		m.reg.Reset()
		for _, run := range []string{"fresh", "repeat"} {
			a, z := m.seconds(ours+"plan --detailed-exitcode"), m.seconds("cd ../live; "+theirs+"-- plan -detailed-exitcode")
			results.add(run+"-s", a)
			results.add(run+"-terragrunt-s", z)
			results.add(run+"-speedup", z/a)
		}
		results.add("terraform-only-s", m.seconds(bare))
		m.equal(m.reg.Counts()[registry.EndpointZip], 0)
	}
	results.reportMedians(b)
}

// BenchmarkList selects among $ROOTS roots after an edit of one, on a warm server. It includes `bazel run`.
func BenchmarkList(b *testing.B) {
	m := newMonorepo(b, nil)
	m.writeLayers(number("ROOTS", 1000))
	list := "bazel run " + target + " -- list"
	m.sh(0, list)
	m.commit()
	m.replace("live/r0/main.tf", `"top"`, `"other"`)
	m.sh(0, list+"; "+list)
	for b.Loop() {
		out, _ := m.sh(0, list+" --changed=HEAD")
		m.equal(strings.Count(out, "\n"), 3)
	}
}
