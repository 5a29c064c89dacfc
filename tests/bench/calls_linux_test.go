package bench

import (
	"flag"
	"fmt"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
)

var callCount = flag.Int("calls", 100, "number of module calls in BenchmarkManyCalls")

const modulesInRepository = 200 // of five files each

// callSteps run init in one directory, each with the calls of a tag.
var callSteps = []struct {
	name, tag string
	maxRatio  float64 // of our CPU time to the plain tool's; 0 for a repeated init, in which only the wrapper verifies the copies
}{
	{"first", "v1.0.0", 1.5},
	{"second", "v1.0.0", 0},
	{"third", "v1.0.0", 0},
	{"new-tag", "v2.0.0", 1},
}

// BenchmarkManyCalls initializes a root whose calls all lead into one Git repository of 1,000 files. Plain Terraform clones that once, with
// depth=1, and copies it for each call. Bazel only sets the wrapper's variables, beforehand. "growth" compares our CPU time with that
// for a tenth of the calls.
//
//	unshare -rn go test ./tests/bench -run '^$' -bench ManyCalls -benchtime 3x
func BenchmarkManyCalls(b *testing.B) {
	const maxGrowth = 12
	c := newComparison(b, "has been successfully initialized")
	url := c.publishModules()
	for _, step := range callSteps {
		c.must(c.ws.Write(step.tag+"/main.tf", callsOf(url, step.tag, *callCount)))
	}
	c.install("")
	c.lockAndFill()
	job := c.newRunner(task{hasLockFiles: true})
	job.measure(job.restoreDownloads()+withMirror+`--locked --env=sh >"$HOME/variables"; bazel shutdown`, 0)

	const wrapped = `. "$HOME/variables"; `
	plain, ours, tenth := map[string]load{}, map[string]load{}, map[string]load{}
	for b.Loop() {
		job.online().initCalls(plain, "", url, *callCount)
		job.initCalls(ours, wrapped, url, *callCount)
		job.initCalls(tenth, wrapped, url, *callCount/10)
	}
	for _, step := range callSteps {
		plain[step.name].report(b, step.name+"-plain")
		ours[step.name].report(b, step.name)
		ratio := ours[step.name].cpu.Seconds() / plain[step.name].cpu.Seconds()
		growth := ours[step.name].cpu.Seconds() / tenth[step.name].cpu.Seconds()
		b.ReportMetric(ratio, step.name+"-cpu-ratio")
		b.ReportMetric(growth, step.name+"-growth")
		if step.maxRatio > 0 && ratio > step.maxRatio {
			b.Errorf("%s: %.2f times the plain tool's CPU time, want at most %v", step.name, ratio, step.maxRatio)
		}
		if growth > maxGrowth {
			b.Errorf("%s: ten times the calls take %.1f times the CPU time, want at most %d", step.name, growth, maxGrowth)
		}
	}
	b.ReportMetric(0, "ns/op")
}

// publishModules returns the URL of a repository with two tags, which differ in one file.
func (c *comparison) publishModules() string {
	files := registry.Files{}
	for i := range modulesInRepository {
		for _, name := range []string{"main.tf", "variables.tf", "outputs.tf", "versions.tf", "README.md"} {
			files[fmt.Sprintf("m%d/%s", i, name)] = fmt.Sprintf("# %d %s\n", i, name) + strings.Repeat("# nothing\n", 200)
		}
	}
	repository := c.reg.Host("git.example.com").Repository("acme/modules")
	repository.Tag("v1.0.0", repository.Commit(files))
	files["m0/main.tf"] = "# changed\n"
	return repository.Tag("v2.0.0", repository.Commit(files)).URL()
}

func callsOf(url, tag string, count int) string {
	var text strings.Builder
	for i := range count {
		fmt.Fprintf(&text, "module \"m%d\" { source = \"git::%s//m%d?depth=1&ref=%s\" }\n", i, url, i%modulesInRepository, tag)
	}
	return text.String()
}

// initCalls adds the load of each step to sums. It deletes no data directory, because ext4 creates files more slowly after many deletions.
func (j runner) initCalls(sums map[string]load, setup, url string, count int) {
	script := fmt.Sprintf("%sTF_DATA_DIR=%q terraform -chdir=live init -no-color", setup, j.TempDir())
	for _, step := range callSteps {
		j.must(j.ws.Write("live/main.tf", callsOf(url, step.tag, count)))
		sum := sums[step.name]
		sum.add(j.measure(script, 1))
		sums[step.name] = sum
	}
}
