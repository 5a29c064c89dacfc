package bench

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

var unitCount = flag.Int("units", 12, "number of Terragrunt units in BenchmarkWithMirror")

// withMirror names the job's cache, because Bazel runs with the home directory in which it is installed.
const withMirror = `bazel run --lockfile_mode=error --{repo,run}_env=XDG_CACHE_HOME="$HOME/.cache" @tf_toolchains//:with_mirror -- `

// planUnits spares the plain tool a `terraform output` for each dependency, which would hash the provider again.
const planUnits = "terragrunt run --all --non-interactive --dependency-fetch-output-from-state -- plan -no-color -lock=false"

const planRoot = "sh -c 'terraform init -no-color && terraform plan -no-color'"

// BenchmarkWithMirror runs the same commands with the plain tool, and through the target and the short command with_mirror, each in a new
// clone, with committed lock files or none. "terragrunt" plans aws units with applied states. "root" initializes and plans one root with
// aws and ten small providers. The plain tool links its providers from a plugin cache with -plugin-dir, which is its fastest way. All
// sides find terraform and Terragrunt installed.
//
// "plain-fresh", "short" and "fresh" include restoring the cache. "short" has no Bazel, and "fresh" starts the target without a server or
// an output base. "plain" leaves the restoring out. It is compared with "short-warm" and "warm", which repeat those two jobs on the same
// machine, and with "image", a new container with an unpacked bundle. CPU time includes the server's, and memory lists it apart.
//
// "download" is Terraform's default for the root: a fresh job without a cache, whose init downloads. The registry is on loopback and has
// no latency, but shares the processors.
//
//	unshare -rn go test ./tests/bench -run '^$' -bench WithMirror/terragrunt/committed -benchtime 1x -timeout 1h
func BenchmarkWithMirror(b *testing.B) {
	reportSHAInstructions(b)
	b.Run("root", func(b *testing.B) {
		c := newFirstRoot(b)
		c.install("")
		c.lockAndFill()
		c.compareByLockFiles(task{dir: rootDir(0), command: planRoot, plans: 1})
	})
	b.Run("terragrunt", func(b *testing.B) {
		c := newTerragruntRepository(b, *unitCount)
		c.compareByLockFiles(task{dir: "live", command: planUnits, plans: *unitCount})
		b.Run("small", func(b *testing.B) { c.in(b).compareSmall() })
	})
}

func (c *comparison) compareByLockFiles(t task) {
	bundle := c.exportUnpacked()
	for _, lockFiles := range []string{"none", "committed"} {
		t.hasLockFiles = lockFiles == "committed"
		c.Run(lockFiles, func(b *testing.B) { c.in(b).compare(t, bundle) })
	}
}

// reportSHAInstructions prints a configuration line for the chart. Plain Terraform mostly hashes, so the speedups depend on it.
func reportSHAInstructions(b *testing.B) {
	info, err := os.ReadFile("/proc/cpuinfo")
	if err != nil {
		b.Fatal(err)
	}
	flags := strings.Fields(string(info))
	fmt.Println("sha-instructions:", slices.Contains(flags, "sha_ni") || slices.Contains(flags, "sha2")) // amd64 and arm64
}

func (c *comparison) compare(t task, bundle string) {
	var download, plain, restore, fresh, warm, short, shortWarm, image load
	hasDownload := t.plans == 1 // each Terragrunt unit would unpack its own gigabyte
	for c.Loop() {
		if hasDownload {
			uncached := c.newRunner(t).online()
			download.add(uncached.measure(t.command, t.plans))
			uncached.close()
		}

		theirs := c.newRunner(t)
		restore.add(theirs.measure(theirs.restorePlugins(), 0))
		plain.add(theirs.measure(theirs.withPlugins()+t.command, t.plans))
		theirs.close()

		ours := c.newRunner(t)
		fresh.add(ours.measure(ours.restoreDownloads()+withMirror+t.command, t.plans))
		ours.clean(t)
		ours.measure(withMirror+"true", 0)
		warm.add(ours.measure(withMirror+t.command, t.plans))
		ours.close()

		cached := c.newRunner(t)
		short.add(cached.measure(cached.restoreDownloads()+cached.withoutBazel()+t.command, t.plans))
		cached.clean(t)
		shortWarm.add(cached.measure(cached.withoutBazel()+t.command, t.plans))
		cached.close()

		image.add(c.inImage(t, bundle))
	}
	if hasDownload {
		download.report(c.B, "download")
	}
	plainFresh := plain
	plainFresh.add(restore)
	plain.report(c.B, "plain")
	warm.report(c.B, "warm")
	plainFresh.report(c.B, "plain-fresh")
	fresh.report(c.B, "fresh")
	short.report(c.B, "short")
	shortWarm.report(c.B, "short-warm")
	image.report(c.B, "image")
	c.ReportMetric(image.writtenMB, "image-written-MB")
	c.ReportMetric(plain.elapsed.Seconds()/image.elapsed.Seconds(), "image-speedup")
	c.ReportMetric(float64(c.plugins.bytes)/1e6, "plain-cache-MB")
	c.ReportMetric(float64(c.downloads.bytes)/1e6, "bazel-cache-MB")
	c.ReportMetric(plainFresh.elapsed.Seconds()/short.elapsed.Seconds(), "short-speedup")
	c.ReportMetric(plain.elapsed.Seconds()/shortWarm.elapsed.Seconds(), "short-warm-speedup")
	c.ReportMetric(plain.elapsed.Seconds()/warm.elapsed.Seconds(), "warm-speedup")
	c.ReportMetric(plainFresh.elapsed.Seconds()/fresh.elapsed.Seconds(), "fresh-speedup")
	c.ReportMetric(0, "ns/op")
}

// compareSmall alternates the wrapper and the bare tool on a root with hashicorp/random. Bazel only sets the variables, beforehand.
func (c *comparison) compareSmall() {
	const (
		repetitions = 20
		command     = "rm -rf .terraform; terraform init -no-color; terraform plan -no-color"
	)
	job := c.newRunner(task{dir: "small", hasLockFiles: true})
	defer job.close()
	job.measure(job.restorePlugins()+job.restoreDownloads()+withMirror+`--env=sh >"$HOME/variables"; bazel shutdown`, 0)
	var plain, wrapped load
	for c.Loop() {
		for range repetitions {
			plain.add(job.measure(job.withPlugins()+command, 1))
			wrapped.add(job.measure(`. "$HOME/variables"; `+command, 1))
		}
	}
	plain.report(c.B, "plain")
	wrapped.report(c.B, "wrapped")
	c.ReportMetric(wrapped.elapsed.Seconds()/plain.elapsed.Seconds(), "slowdown")
	c.ReportMetric(0, "ns/op")
}
