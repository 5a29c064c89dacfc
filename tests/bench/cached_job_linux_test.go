package bench

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/forges"
)

// BenchmarkCachedJob compares two CI jobs that restore a cache, and run init and plan in one root of a new clone. The root has
// hashicorp/aws and ten small providers. Plain Terraform links them from its cached plugin directory. Our job has the short commands on
// PATH, and must not start Bazel. Both find terraform installed. Only "committed" has a .terraform.lock.hcl.
//
//   - "setup" has the steps of the setup action, with its check, in place of the short commands.
//   - "second-root" is what one more root with the same providers adds to a job.
//   - "many-versions" locks 300 tiny providers for another directory.
//   - "replaced-aws" follows an upgrade of aws, so our cache has two versions. That of plain Terraform has one.
//
// To run it:
//
//	unshare -rn go test ./tests/bench -run '^$' -bench CachedJob -benchtime 3x -timeout 1h
func BenchmarkCachedJob(b *testing.B) {
	reportSHAInstructions(b)
	c := newFirstRoot(b)
	c.must(os.CopyFS(c.ws.Path(rootDir(1)), os.DirFS(c.ws.Path(rootDir(0)))))
	c.ws.Env = append(c.ws.Env, "TF_REGISTRY_CLIENT_TIMEOUT=300") // the registry hashes each package at the first request
	c.install("")
	c.lockAndFill()
	b.Run("committed", func(b *testing.B) { c.in(b).compareCachedJobs(runner.restoreDownloads) })

	c.run(exec.Command("git", "-C", c.ws.Dir, "rm", "--quiet", "*.terraform.lock.hcl"))
	c.must(c.ws.Append(".gitignore", ".terraform.lock.hcl\n"))
	c.lockAndFill()
	b.Run("none", func(b *testing.B) { c.in(b).compareCachedJobs(runner.restoreDownloads) })
	b.Run("setup", func(b *testing.B) { c.in(b).compareCachedJobs(runner.withSetupAction) })
	b.Run("second-root", func(b *testing.B) { c.in(b).compareSecondRoots() })
	b.Run("many-versions", func(b *testing.B) {
		c := c.in(b)
		c.lockTinyProviders(slices.Max(sizes(3, 300)))
		c.compareCachedJobs(runner.restoreDownloads)
		c.run(exec.Command("git", "-C", c.ws.Dir, "reset", "--quiet", "--hard", "HEAD~"))
	})
	b.Run("replaced-aws", func(b *testing.B) {
		c := c.in(b)
		c.republish("hashicorp/aws", "1.1.0")
		c.bazel("run", "//:providers_lock", "--", "--upgrade=hashicorp/aws")
		c.lockAndFill()
		c.compareCachedJobs(runner.restoreDownloads)
	})
}

func (c *comparison) lockTinyProviders(count int) {
	var required strings.Builder
	for i := range count {
		c.reg.Host("registry.terraform.io").Provider(fmt.Sprint("partner/tiny", i)).Version("1.0.0", []string{hostPlatform})
		fmt.Fprintf(&required, "    tiny%d = { source = \"partner/tiny%[1]d\" }\n", i)
	}
	c.must(c.ws.Write("other/main.tf", "terraform {\n  required_providers {\n"+required.String()+"  }\n}\n"))
	c.lockAndFill()
}

// planIn returns the lines that initialize and plan a root.
func planIn(root int) string { return "cd " + rootDir(root) + "\n" + planRoot }

// withSetupAction returns the steps of that action for a pull request, whose cache has an exact match. The repository is private, because
// the cache of a public one would lack the packages of our registry.
func (j runner) withSetupAction() string {
	const variables = `export GITHUB_EVENT_NAME=pull_request GITHUB_WORKSPACE=$PWD RUNNER_OS=Linux RUNNER_ARCH=X64
export GITHUB_ENV=$RUNNER_TEMP/env GITHUB_PATH=$RUNNER_TEMP/path GITHUB_OUTPUT=$RUNNER_TEMP/outputs REPOSITORY_IS_PRIVATE=true`
	step := func(function string) string { return forges.ActionStep(function, nil) }
	return strings.Join([]string{
		variables, step("choose_cache"), j.restoreDownloads(), step("find_helper"), step("check_lock"), step("set_variables"),
		forges.BetweenSteps,
	}, "\n")
}

// compareCachedJobs takes the steps of our job before its first command.
func (c *comparison) compareCachedJobs(prepare func(runner) string) {
	c.compareRunners(
		func(plain runner) load { return plain.measure(plain.restorePlugins()+plain.withPlugins()+planIn(0), 1) },
		func(short runner) load { return short.measure(prepare(short)+planIn(0), 1) },
	)
}

func (c *comparison) compareSecondRoots() {
	c.compareRunners(
		func(plain runner) load {
			plain.measure(plain.restorePlugins()+plain.withPlugins()+planIn(0), 1)
			return plain.measure(plain.withPlugins()+planIn(1), 1)
		},
		func(short runner) load {
			short.measure(short.restoreDownloads()+planIn(0), 1)
			return short.measure(planIn(1), 1)
		},
	)
}

// compareRunners alternates two jobs, each on a new runner whose clone stays as it is committed.
func (c *comparison) compareRunners(measurePlain, measureShort func(runner) load) {
	var plain, short load
	for c.Loop() {
		theirs := c.newRunner(task{hasLockFiles: true})
		plain.add(measurePlain(theirs))
		theirs.close()

		ours := c.newRunner(task{hasLockFiles: true}).withShortCommands()
		short.add(measureShort(ours))
		ours.wantNoBazel()
		ours.close()
	}
	plain.report(c.B, "plain")
	short.report(c.B, "short")
	c.ReportMetric(float64(c.plugins.bytes)/1e6, "plain-cache-MB")
	c.ReportMetric(float64(c.downloads.bytes)/1e6, "short-cache-MB")
	c.ReportMetric(plain.elapsed.Seconds()/short.elapsed.Seconds(), "speedup")
	c.ReportMetric(0, "ns/op")
}
