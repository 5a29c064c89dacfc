package bench

import (
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// BenchmarkExclusion takes 1,000 directories off a release with exclude_versions. An upgrade of that source takes turns with it, and has
// to lock the same versions. It needs GNU time.
//
//	go test -run '^$' -bench Exclusion -benchtime 3x ./tests/bench
func BenchmarkExclusion(b *testing.B) {
	gnuTime, err := exec.LookPath("time") // see BenchmarkPattern
	if err != nil {
		b.Skip("GNU time is not on PATH")
	}
	usage := filepath.Join(b.TempDir(), "usage")
	j := patternJob(b, 1000)
	j.reg.Host("registry.terraform.io").Provider("acme/p000").Version("1.1.1", platforms)

	type cost struct {
		cpu       time.Duration
		kilobytes int // at the peak
	}
	measure := func(total *cost, flag string, excluded ...string) {
		j.run(b, j.command(b, "git", "restore --source=HEAD ."))
		j.writeJSON(b, "request.json", map[string]any{
			"schema": 1, "tool": "terraform", "platforms": platforms, "mirror_json": "providers.json", "providers": []any{}, "has_facts": true,
			"exclude_versions": excluded,
		})
		cmd := j.command(b, gnuTime, lockPattern+" "+flag)
		cmd.Args = slices.Insert(cmd.Args, 1, "--format=%M", "--output="+usage, j.helper)
		j.run(b, cmd)
		total.cpu += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
		total.kilobytes = max(total.kilobytes, readKilobytes(b, usage))
		j.run(b, j.command(b, "git", "restore request.json"))
		j.run(b, j.command(b, "git", "grep -qF p000/1.1.1 MODULE.bazel.lock"))
	}
	var upgrade, exclusion cost
	for b.Loop() {
		measure(&upgrade, "--upgrade=acme/p000")
		j.run(b, j.command(b, "git", "add -A"))
		measure(&exclusion, "", "acme/p000:1.1.0")
		j.run(b, j.command(b, "git", "diff --exit-code -- *.tfversions")) // only the upgrade keeps the replaced release
	}
	b.ReportMetric(exclusion.cpu.Seconds()/float64(b.N), "cpu-s/op")
	b.ReportMetric(exclusion.cpu.Seconds()/upgrade.cpu.Seconds(), "cpu/upgrade")
	b.ReportMetric(float64(exclusion.kilobytes)/1024, "peak-MB")
	b.ReportMetric(float64(exclusion.kilobytes)/float64(upgrade.kilobytes), "memory/upgrade")
	b.ReportMetric(0, "ns/op") // leaves the column out
}
