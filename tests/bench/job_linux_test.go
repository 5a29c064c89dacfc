package bench

import (
	"flag"
	"fmt"
	"testing"
	"time"
)

var rootCount = flag.Int("roots", 8, "number of root modules in BenchmarkRootsInFreshJob/many")

// BenchmarkRootsInFreshJob compares two CI jobs that restore a cache and plan the same root modules of a new clone. Each has
// hashicorp/aws, ten small providers and a committed lock file. One job runs `terraform init` and `plan`. The other has no Go and
// no Bazel server, and runs one root, or the workflow of docs/guides/ci.md. Both find terraform installed.
//
//	go test ./tests/bench -run '^$' -bench RootsInFreshJob -benchtime 1x -timeout 30m
func BenchmarkRootsInFreshJob(b *testing.B) {
	c := newComparison(b, *rootCount)
	recipe := readRecipe(b)
	for _, job := range []struct {
		name   string
		roots  int
		script string
	}{
		{"one", 1, recipe.settings + "bazel run --lockfile_mode=error //" + rootDir(0) + ":tf -- plan -no-color"},
		{"many", *rootCount, recipe.settings + recipe.build + recipe.plan},
	} {
		b.Run(job.name, func(b *testing.B) {
			c := *c
			c.B = b
			plain, bazel := cost{name: "Terraform"}, cost{name: "Bazel"}
			for b.Loop() {
				plain.add(c.terraformJob(job.roots))
				bazel.add(c.bazelJob(job.script, "JOB=0", "JOBS=1", "GITHUB_BASE_REF="+baseBranch))
			}
			c.report(job.roots, plain, bazel)
		})
	}
}

// cost is what some jobs have used and done.
type cost struct {
	name     string
	elapsed  time.Duration
	cpu      time.Duration // user and system time of all their processes
	read     int64         // bytes, by all their processes
	restored int64         // bytes of the compressed cache
	requests int
	plans    int
}

func (c *cost) add(job cost) {
	c.elapsed += job.elapsed
	c.cpu += job.cpu
	c.read += job.read
	c.restored += job.restored
	c.requests += job.requests
	c.plans += job.plans
}

// report prints the means of an iteration.
func (c *comparison) report(roots int, plain, bazel cost) {
	table := "\n| | Cache | Read | CPU time | Time | Speedup |\n|---|---|---|---|---|---|"
	n := float64(c.N)
	for _, total := range []cost{plain, bazel} {
		if total.plans != roots*c.N {
			c.Errorf("%s made %d plans, want %d", total.name, total.plans, roots*c.N)
		}
		if total.requests != 0 {
			c.Errorf("%s sent %d requests", total.name, total.requests)
		}
		table += fmt.Sprintf("\n| %s | %.0f MB | %.0f MB | %.1f s | %.1f s | %.2f |",
			total.name, float64(total.restored)/1e6/n, float64(total.read)/1e6/n,
			total.cpu.Seconds()/n, total.elapsed.Seconds()/n, plain.elapsed.Seconds()/total.elapsed.Seconds())
	}
	c.Log(table)
	c.ReportMetric(0, "ns/op")
}
