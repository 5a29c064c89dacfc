package bench

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
)

const (
	sharingRoot = `locals {
  account = read_terragrunt_config(find_in_parent_folders("account.hcl"))
  region  = read_terragrunt_config(find_in_parent_folders("region.hcl"))
}
generate "provider" {
  path      = "provider.tf"
  if_exists = "overwrite"
  contents  = "provider \"p\" { region = \"${local.region.locals.name}\" }"
}
inputs = { account = local.account.locals.name }
`
	sharingUnit = `include "root" { path = find_in_parent_folders("root.hcl") }
terraform { source = "${get_repo_root()}/modules//s%d" }
inputs = { name = "unit-%d" }
`
	sourceVariable = `variable "v%d" {
  description = "A setting of this module."
  type        = map(string)
  default     = {}
}
`
	sourceResource = `resource "p_thing" "r%[1]d" {
  for_each = var.v%[1]d
  name     = "${var.name}-${each.key}"
  tags     = merge(var.v%[1]d, { Name = var.name })
}
`
)

// sharedSourcesJob has 850 units in 10 accounts and 5 regions, which deploy 17 local sources of about 200 lines each.
func sharedSourcesJob(b *testing.B) *job {
	const accounts, regions, sources, resources = 10, 5, 17, 20
	j := &job{reg: registry.Start(b), dir: b.TempDir(), helper: testtools.Helper(b)}
	j.reg.Host("registry.terraform.io").Provider("acme/p000").Version("1.0.0", platforms)
	variables, main := "variable \"name\" {}\n", ""
	for i := range resources {
		variables += fmt.Sprintf(sourceVariable, i)
		main += fmt.Sprintf(sourceResource, i)
	}
	for i := range sources {
		j.writeBelow(b, fmt.Sprintf("modules/s%d/versions.tf", i), fmt.Sprintf(requires, 0, ">= 1.0"))
		j.writeBelow(b, fmt.Sprintf("modules/s%d/variables.tf", i), variables)
		j.writeBelow(b, fmt.Sprintf("modules/s%d/main.tf", i), main)
	}
	j.writeBelow(b, "live/root.hcl", sharingRoot)
	for i := range accounts * regions * sources {
		account := fmt.Sprintf("live/a%d", i/sources/regions)
		region := fmt.Sprintf("%s/r%d", account, i/sources%regions)
		j.writeBelow(b, account+"/account.hcl", fmt.Sprintf("locals { name = %q }", account))
		j.writeBelow(b, region+"/region.hcl", fmt.Sprintf("locals { name = %q }", region))
		j.writeBelow(b, fmt.Sprintf("%s/u%d/terragrunt.hcl", region, i%sources), fmt.Sprintf(sharingUnit, i%sources, i))
	}
	j.lockUnits(b)
	j.run(b, j.command(b, "git", "add --all"))
	j.run(b, j.command(b, "git", "commit --quiet --message=lock"))
	return j
}

// BenchmarkSharedSources measures the check of an unchanged lock, and of a changed one, for which it also reads the base. With
// BASELINE_HELPER, the tfmirror of another commit takes turns with ours, and the ratios of ours to it are reported too.
//
//	go test -run '^$' -bench SharedSources -benchtime 5x ./tests/bench
func BenchmarkSharedSources(b *testing.B) {
	j := sharedSourcesJob(b)
	b.Run("unchanged", j.measureCheck)

	j.reg.Host("registry.terraform.io").Provider("acme/p000").Version("1.1.0", platforms)
	j.run(b, j.command(b, j.helper, lockPattern+" --upgrade --root=//live/a0/..."))
	j.run(b, j.command(b, "git", "commit --quiet --all --message=upgrade"))
	j.run(b, j.command(b, j.helper, lockPattern+" --upgrade --root=//live/a1/...")) // the base has that version, so no request is needed
	j.run(b, j.command(b, "git", "add --all"))
	out, err := j.command(b, j.helper, lockPattern+" --check --base HEAD --json").Output()
	var report struct{ Changes, Warnings, Notes []any }
	if err != nil || json.Unmarshal(out, &report) != nil || len(report.Changes) == 0 || len(report.Warnings)+len(report.Notes) > 0 {
		b.Fatalf("want changes, and a comparison without a warning: %v, %v, %v", err, report.Warnings, report.Notes)
	}
	b.Run("changed", j.measureCheck)
}

func (j *job) measureCheck(b *testing.B) {
	gnuTime, err := exec.LookPath("time") // see BenchmarkPattern
	if err != nil {
		b.Skip("GNU time is not on PATH")
	}
	usage := filepath.Join(b.TempDir(), "usage")
	baseline := *j
	baseline.helper = os.Getenv("BASELINE_HELPER")
	check := patternStep{name: "check", args: lockPattern + " --check --base HEAD"}
	cpu, peak := map[*job]time.Duration{}, map[*job]int{}
	for b.Loop() {
		for _, side := range []*job{j, &baseline} {
			if side.helper != "" {
				state, _ := check.run(b, side, gnuTime, "--quiet", "--format=%M", "--output="+usage)
				cpu[side] += state.UserTime() + state.SystemTime()
				peak[side] = max(peak[side], readKilobytes(b, usage))
			}
		}
	}
	b.ReportMetric(cpu[j].Seconds()/float64(b.N), "cpu-s/op")
	b.ReportMetric(float64(peak[j])/1024, "peak-MB")
	b.ReportMetric(0, "ns/op") // leaves the column out
	if baseline.helper != "" {
		b.ReportMetric(cpu[j].Seconds()/cpu[&baseline].Seconds(), "cpu/baseline")
		b.ReportMetric(float64(peak[j])/float64(peak[&baseline]), "memory/baseline")
	}
}
