package bench

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

var rootCount = flag.Int("roots", 8, "number of root modules in BenchmarkRootsInFreshJob")

const (
	smallProviders = 10
	baseBranch     = "base" // the commit before the one that changes all roots
)

// BenchmarkRootsInFreshJob compares two CI jobs that restore a cache and plan the same root modules of a new clone. Each has
// hashicorp/aws, ten small providers, a new resource of each, and a committed lock file. One job runs `terraform init` and `plan`,
// for as many roots at a time as Bazel. The other has no Go and no Bazel server, and runs the workflow of
// docs/targets/testing-in-ci.md. Both find terraform installed.
//
//	unshare -rn go test ./tests/bench -run '^$' -bench RootsInFreshJob -benchtime 1x -timeout 30m
func BenchmarkRootsInFreshJob(b *testing.B) {
	c := newChangedRoots(b, *rootCount)
	recipe := readRecipe(b)
	c.compareJobs(*rootCount, "JOB=0 JOBS=1 GITHUB_BASE_REF="+baseBranch+"\n"+recipe.settings+recipe.build+recipe.plan)
}

func rootDir(i int) string { return fmt.Sprintf("live/r%02d", i) }

// newFirstRoot writes one root with aws and the small providers, and saves the plain tool's cache.
func newFirstRoot(b *testing.B) *comparison {
	c := newComparison(b, fmt.Sprintf("Plan: %d to add", 1+smallProviders))
	required := c.publish("hashicorp/aws", awsProvider(b))
	resources := "provider \"aws\" {" + testtools.AWSSettings + "}\nresource \"aws_s3_bucket\" \"it\" { bucket = \"new\" }\n"
	random := randomProvider(b)
	for i := range smallProviders {
		required += c.publish(fmt.Sprint("partner/small", i), random) // after aws by name, as null, random and tls are
		resources += fmt.Sprintf("resource \"random_pet\" \"pet%d\" { provider = small%[1]d }\n", i)
	}
	c.must(c.ws.Write(rootDir(0)+"/main.tf", "terraform {\n  backend \"local\" {}\n  required_providers {\n"+required+"  }\n}\n"+resources))
	c.savePlugins("", rootDir(0))
	return c
}

// newChangedRoots commits the roots, and then a change of each.
func newChangedRoots(b *testing.B, roots int) *comparison {
	c := newFirstRoot(b)
	for i := 1; i < roots; i++ {
		c.must(os.CopyFS(c.ws.Path(rootDir(i)), os.DirFS(c.ws.Path(rootDir(0)))))
	}
	c.install("")
	c.bazel("run", "//:sync")
	c.bazel("build", "--nobuild", "//...")
	c.saveDownloads()

	c.run(exec.Command("git", "-C", c.ws.Dir, "branch", baseBranch))
	for i := range roots {
		c.must(c.ws.Append(rootDir(i)+"/main.tf", "output \"pet\" { value = random_pet.pet0.id }\n"))
	}
	c.must(c.ws.Commit(c.Context()))
	return c
}

// compareJobs plans the first roots with terraform, and with a script that calls Bazel.
func (c *comparison) compareJobs(roots int, script string) {
	var dirs []string
	for i := range roots {
		dirs = append(dirs, rootDir(i))
	}
	atOnce := max(runtime.NumCPU(), min(2*runtime.NumCPU(), 4)) // the default of //:roots
	loop := fmt.Sprintf(`echo %s | xargs -n 1 -P %d sh -c 'cd "$0" && terraform init -no-color && terraform plan -no-color -lock=false'`,
		strings.Join(dirs, " "), atOnce)
	var plain, bazel load
	for c.Loop() {
		theirs := c.newRunner(task{hasLockFiles: true})
		plain.add(theirs.measure(theirs.restorePlugins()+theirs.withPlugins()+loop, roots))
		theirs.close()

		ours := c.newRunner(task{hasLockFiles: true})
		bazel.add(ours.measure(ours.restoreDownloads()+script, roots))
		ours.close()
	}
	plain.report(c.B, "plain")
	bazel.report(c.B, "bazel")
	c.ReportMetric(float64(c.plugins.bytes)/1e6, "plain-cache-MB")
	c.ReportMetric(float64(c.downloads.bytes)/1e6, "bazel-cache-MB")
	c.ReportMetric(plain.elapsed.Seconds()/bazel.elapsed.Seconds(), "speedup")
	c.ReportMetric(0, "ns/op")
}
