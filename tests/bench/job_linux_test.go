package bench

import (
	"flag"
	"fmt"
	"testing"
	"time"
)

var rootCount = flag.Int("roots", 16, "number of root modules in BenchmarkSharedJobs")

// BenchmarkSecondJob compares two CI jobs that plan a new clone of one root module, with hashicorp/aws and ten small providers.
// One runs `terraform init` and `plan`. The other has a restored content_addressable, no Go and no Bazel server, and runs
// `bazel run … -- plan`. Both find terraform installed, and neither time includes the clone or the restore.
//
//	go test ./tests/bench -run '^$' -bench SecondJob -benchtime 3x -timeout 30m
func BenchmarkSecondJob(b *testing.B) {
	c := newComparison(b, 1)
	script := readRecipe(b).settings + "bazel run --lockfile_mode=error //" + rootDir(0) + ":tf -- plan -no-color"
	plain, bazel := cost{name: "Terraform"}, cost{name: "Bazel"}
	for b.Loop() {
		plain.add(c.terraformJob(0))
		bazel.add(c.bazelJob(script))
	}
	c.report(1, plain, bazel)
}

// BenchmarkSharedJobs plans such roots in two jobs with the workflow of docs/guides/ci.md, for a pull request that changes them
// all. It compares the total with that of one plain job for each root. Jobs run one after the other, as if each had a runner.
//
//	go test ./tests/bench -run '^$' -bench SharedJobs -benchtime 1x -timeout 1h
func BenchmarkSharedJobs(b *testing.B) {
	const jobs = 2
	c := newComparison(b, *rootCount)
	recipe := readRecipe(b)
	script := recipe.settings + recipe.build + recipe.plan
	plain, bazel := cost{name: fmt.Sprintf("Terraform, %d jobs", *rootCount)}, cost{name: fmt.Sprintf("Bazel, %d jobs", jobs)}
	for b.Loop() {
		for job := range jobs {
			for root := job; root < *rootCount; root += jobs {
				plain.add(c.terraformJob(root))
			}
			bazel.add(c.bazelJob(script, fmt.Sprint("JOB=", job), fmt.Sprint("JOBS=", jobs), "GITHUB_BASE_REF="+baseBranch))
		}
	}
	c.report(*rootCount, plain, bazel)
}

// cost is what some jobs have used and done.
type cost struct {
	name       string
	elapsed    time.Duration
	cpu        time.Duration // user and system time of all their processes
	read       int64         // bytes, by all their processes
	requests   int
	downloaded int64
	plans      int
}

func (c *cost) add(job cost) {
	c.elapsed += job.elapsed
	c.cpu += job.cpu
	c.read += job.read
	c.requests += job.requests
	c.downloaded += job.downloaded
	c.plans += job.plans
}

// report prints the means of an iteration as a table of docs/reference/benchmarks.md.
func (c *comparison) report(roots int, plain, bazel cost) {
	table := "\n| | Requests | Downloaded | Read | CPU time | Time | Speedup |\n|---|---|---|---|---|---|---|"
	n := float64(c.N)
	for i, total := range []cost{plain, bazel} {
		if total.plans != roots*c.N {
			c.Errorf("%s made %d plans, want %d", total.name, total.plans, roots*c.N)
		}
		if i > 0 && total.requests != 0 {
			c.Errorf("%s sent %d requests", total.name, total.requests)
		}
		table += fmt.Sprintf("\n| %s | %d | %.0f MB | %.0f MB | %.1f s | %.1f s | %.2f |",
			total.name, total.requests/c.N, float64(total.downloaded)/1e6/n, float64(total.read)/1e6/n,
			total.cpu.Seconds()/n, total.elapsed.Seconds()/n, plain.elapsed.Seconds()/total.elapsed.Seconds())
	}
	c.Log(table)
	c.ReportMetric(c.cacheMB(), "cache-MB")
	c.ReportMetric(0, "ns/op")
}
