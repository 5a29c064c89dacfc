package bench

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/registry"
)

// branchSteps run in this order. Each first gives all the calls of one directory a ref.
var branchSteps = []struct{ name, ref, flags string }{
	{"add", "main", ""},
	{"check", "main", " --check --base=HEAD"},
	{"leave", "v1.0.0", ""},
	{"join", "main", ""},
}

// BenchmarkManyBranchCalls locks and checks a directory whose calls all follow one Git branch. "growth" is the CPU time for 1,000 calls,
// divided by that for 100.
//
//	go test -run '^$' -bench ManyBranchCalls -benchtime 3x ./tests/bench
func BenchmarkManyBranchCalls(b *testing.B) {
	const maxGrowth = 12
	few, many := map[string]time.Duration{}, map[string]time.Duration{}
	for b.Loop() {
		lockBranchCalls(b, few, 100)
		lockBranchCalls(b, many, 1000)
	}
	for _, step := range branchSteps {
		growth := many[step.name].Seconds() / few[step.name].Seconds()
		b.ReportMetric(growth, step.name+"-growth")
		if growth > maxGrowth {
			b.Errorf("%s: ten times the calls take %.1f times the CPU time, want at most %d", step.name, growth, maxGrowth)
		}
	}
	b.ReportMetric(0, "ns/op") // leaves the column out
}

// lockBranchCalls adds the CPU time of each step to sums.
func lockBranchCalls(b *testing.B, sums map[string]time.Duration, calls int) {
	j := patternJob(b, 0)
	repository := j.reg.Host("git.example.com").Repository("acme/modules")
	repository.Tag("v1.0.0", repository.Commit(registry.Files{"main.tf": "# released"}))
	repository.Commit(registry.Files{"main.tf": "# tip"})
	for _, step := range branchSteps {
		var text strings.Builder
		for i := range calls {
			fmt.Fprintf(&text, "module \"m%d\" { source = \"git::%s?ref=%s\" }\n", i, repository.URL(), step.ref)
		}
		j.writeBelow(b, "live/main.tf", text.String())
		cmd := j.command(b, j.helper, lockPattern+step.flags)
		j.run(b, cmd)
		sums[step.name] += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
		j.run(b, j.command(b, "git", "add -A"))
		j.run(b, j.command(b, "git", "commit -qm a --allow-empty"))
	}
}
