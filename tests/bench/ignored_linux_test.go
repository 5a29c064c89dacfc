package bench

import (
	"fmt"
	"testing"
	"time"
)

// pythonJob has ten Terraform directories beside Python packages, each with a __pycache__ that Git ignores.
func pythonJob(b *testing.B, packages int) *job {
	j := patternJob(b, 10)
	j.write(b, ".gitignore", "/.cache\n__pycache__/\n")
	for i := range packages {
		dir := fmt.Sprintf("python/app%d/p%d/", i/20, i%20)
		for _, name := range []string{"__init__", "main", "model"} {
			j.writeBelow(b, dir+name+".py", "")
			j.writeBelow(b, dir+"__pycache__/"+name+".pyc", "")
		}
	}
	j.run(b, j.command(b, "git", "add -A"))
	j.run(b, j.command(b, "git", "commit -qm python"))
	return j
}

// BenchmarkIgnored measures the check of a pull request beside 4,000 ignored directories, relative to that beside 400.
//
//	go test -run '^$' -bench Ignored -benchtime 3x ./tests/bench
func BenchmarkIgnored(b *testing.B) {
	const limit = 15 // a walk that costs files × ignored directories approaches 100
	jobs := []*job{pythonJob(b, 400), pythonJob(b, 4000)}
	check := patternStep{name: "check_base", args: lockPattern + " --check --base HEAD"}
	var cpu [2]time.Duration
	for b.Loop() {
		for i, j := range jobs {
			state, _ := check.run(b, j)
			cpu[i] += state.UserTime() + state.SystemTime()
		}
	}
	ratio := cpu[1].Seconds() / cpu[0].Seconds()
	if ratio > limit {
		b.Errorf("ten times the directories cost %.1f times as much, want at most %d", ratio, limit)
	}
	b.ReportMetric(cpu[1].Seconds()/float64(b.N), "cpu-s/op")
	b.ReportMetric(ratio, "cpu-ratio")
	b.ReportMetric(0, "ns/op") // leaves the column out
}
