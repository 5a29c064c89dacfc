package bench

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

// BenchmarkRename measures the check of a pull request that runs `git mv live infra` with 2,000 directories, relative to the check of
// one without a change. All directories have the same files, so only their names tell them apart. It needs GNU time.
//
//	go test -run '^$' -bench Rename -benchtime 3x ./tests/bench
func BenchmarkRename(b *testing.B) {
	gnuTime, err := exec.LookPath("time")
	if err != nil {
		b.Skip("GNU time is not on PATH")
	}
	usage := filepath.Join(b.TempDir(), "usage")
	j := patternJob(b, 0)
	commit := func() {
		j.run(b, j.command(b, j.helper, lockPattern))
		j.run(b, j.command(b, "git", "add -A"))
		j.run(b, j.command(b, "git", "commit -qm a"))
	}
	for i := range 2000 {
		dir := fmt.Sprintf("live/team%d/d%d/", i/10, i%10)
		j.writeBelow(b, dir+"main.tf", fmt.Sprintf(requires, 1, "~> 1.0")+"module \"shared\" { source = \"../../../shared\" }\n")
		j.writeBelow(b, dir+"backend.tf", "terraform {\n  backend \"local\" {}\n}\n")
	}
	commit()
	j.run(b, j.command(b, "git", "update-ref refs/remotes/origin/main HEAD"))
	j.run(b, j.command(b, "git", "mv live infra"))
	commit()

	var cpu [2]time.Duration
	var peak [2]int
	for b.Loop() {
		for i, base := range []string{"HEAD", "origin/main"} {
			step := patternStep{name: base, args: lockPattern + " --check --forbid-downgrade --base " + base}
			state, _ := step.run(b, j, gnuTime, "--quiet", "--format=%M", "--output="+usage)
			cpu[i] += state.UserTime() + state.SystemTime()
			peak[i] = max(peak[i], readKilobytes(b, usage))
		}
	}
	b.ReportMetric(cpu[1].Seconds()/float64(b.N), "cpu-s/op")
	b.ReportMetric(float64(peak[1])/1024, "peak-MB")
	b.ReportMetric(cpu[1].Seconds()/cpu[0].Seconds(), "cpu-ratio")
	b.ReportMetric(float64(peak[1])/float64(peak[0]), "memory-ratio")
	b.ReportMetric(0, "ns/op") // leaves the column out
}
