package bench

import (
	"fmt"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
)

const computedUnit = `include "root" {
  path   = find_in_parent_folders("root.hcl")
  expose = true
}
terraform { source = "${include.root.locals.base}//app" }
`

const generatingRoot = `locals {
  base = %q
  env  = read_terragrunt_config(find_in_parent_folders("env.hcl"))
}
generate "versions" {
  path      = "versions_override.tf"
  if_exists = "overwrite"
  contents  = <<EOT
` + requires + `EOT
}
`

// lockedUnitsJob has units with a generated constraint, whose computed sources are one archive of 1,000 files.
func lockedUnitsJob(b *testing.B, units int) *job {
	j := &job{reg: registry.Start(b), dir: b.TempDir(), helper: testtools.Helper(b)}
	host := j.reg.Host("registry.terraform.io")
	host.Provider("acme/p000").Version("1.0.0", platforms)
	files := registry.Files{"app/main.tf": fmt.Sprintf(requires, 0, ">= 1.0")}
	for i := range 999 {
		files[fmt.Sprintf("m%d/f%d.tf", i/10, i)] = fmt.Sprintf("variable \"v%d\" {}\n", i)
	}
	j.writeBelow(b, "live/root.hcl", fmt.Sprintf(generatingRoot, host.File("/all.tar.gz", files.TarGz()), 0, "${local.env.locals.version}"))
	for i := range units {
		j.writeBelow(b, fmt.Sprintf("live/e%d/env.hcl", i/10), `locals { version = "~> 1.0" }`)
		j.writeBelow(b, fmt.Sprintf("live/e%d/u%d/terragrunt.hcl", i/10, i), computedUnit)
	}
	j.lockUnits(b)
	return j
}

func (j *job) lockUnits(b *testing.B) {
	j.write(b, ".gitignore", "/.cache\n") // this is also the home directory
	j.write(b, "MODULE.bazel.lock", "{\n  \"lockFileVersion\": 26,\n  \"moduleExtensions\": {},\n  \"facts\": {}\n}\n")
	j.writeJSON(b, "request.json", map[string]any{
		"schema": 1, "tool": "terraform", "platforms": platforms, "mirror_json": "providers.json", "providers": []any{}, "has_facts": true,
	})
	j.run(b, j.command(b, "git", "init -q"))
	j.run(b, j.command(b, j.helper, lockPattern))
}

// BenchmarkLockUnits measures the lock target with Terragrunt units. It evaluates each unit, and verifies their source once.
//
//	go test -run '^$' -bench LockUnits -benchtime 3x ./tests/bench
func BenchmarkLockUnits(b *testing.B) {
	for _, units := range sizes(30, 300, 3000) {
		b.Run(fmt.Sprint(units), func(b *testing.B) {
			j := lockedUnitsJob(b, units)
			var cpu time.Duration
			for b.Loop() {
				cmd := j.command(b, j.helper, lockPattern)
				requests, _ := j.run(b, cmd)
				if requests == 0 {
					b.Fatal("no source was locked")
				}
				cpu += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
				b.ReportMetric(float64(requests), "requests/op")
			}
			b.ReportMetric(cpu.Seconds()/float64(b.N), "cpu-s/op")
			b.ReportMetric(0, "ns/op") // leaves the column out
		})
	}
}
