package bench

import (
	"archive/zip"
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

const otherVersions = 4

// BenchmarkOtherVersions shows what other directories cost a fresh job that restores its cache, and plans one root with hashicorp/aws
// and ten small providers through with_mirror. No lock file is committed. The jobs take turns:
//
//   - "one" is the repository with only this root.
//   - "five" has four more versions of aws in other directories, and in its cache.
//   - "on-demand" is "five" with //tf:on_demand.
//   - "short" is "five" through the short command with_mirror, without Bazel.
//
// To run it:
//
//	unshare -rn go test ./tests/bench -run '^$' -bench OtherVersions -benchtime 3x -timeout 1h
func BenchmarkOtherVersions(b *testing.B) {
	c := newFirstRoot(b)
	c.must(os.Remove(c.ws.Path(rootDir(0) + "/.terraform.lock.hcl")))
	c.ws.Env = append(c.ws.Env, "TF_REGISTRY_CLIENT_TIMEOUT=300") // the registry hashes each package at the first request
	c.install("")
	ofOne := c.lockAndFill()
	for i := 1; i <= otherVersions; i++ {
		version := fmt.Sprintf("0.%d.0", i)
		c.republish("hashicorp/aws", version)
		const requires = "terraform {\n  required_providers {\n    aws = { version = %q }\n  }\n}\n"
		c.must(c.ws.Write(rootDir(i)+"/main.tf", fmt.Sprintf(requires, version)))
	}
	ofFive := c.lockAndFill()

	jobs := []struct {
		name, commit, flag string
		isShort            bool
		cache              ciCache
		restore, total     load
		unpacked           int64
	}{
		{name: "one", commit: "HEAD^", cache: ofOne},
		{name: "five", commit: "HEAD", cache: ofFive},
		{name: "on-demand", commit: "HEAD", cache: ofFive, flag: "--@rules_tf_mirror//tf:on_demand"},
		{name: "short", commit: "HEAD", cache: ofFive, isShort: true},
	}
	for b.Loop() {
		for i := range jobs {
			job := &jobs[i]
			ours := c.newRunner(task{dir: rootDir(0)})
			// The Bazel that fetches on demand takes its flags only from there.
			const settings = `git checkout -q %s; echo build %s --repo_env=XDG_CACHE_HOME="$HOME/.cache" >> ~/.bazelrc`
			ours.measure(fmt.Sprintf(settings, job.commit, job.flag), 0)
			restore := ours.measure(job.cache.restoreStep(ours.ws.Downloads()), 0)
			job.restore.add(restore)
			job.total.add(restore)
			wrapper := withMirror
			if job.isShort {
				wrapper = ours.withoutBazel()
			}
			job.total.add(ours.measure(wrapper+planRoot, 1))
			job.unpacked = ours.unpackedBytes()
			ours.close()
		}
	}
	for _, job := range jobs {
		job.total.report(b, job.name)
		b.ReportMetric(job.restore.elapsed.Seconds()/float64(b.N), job.name+"-restore-s")
		b.ReportMetric(float64(job.cache.bytes)/1e6, job.name+"-cache-MB")
		b.ReportMetric(float64(job.unpacked)/1e6, job.name+"-unpacked-MB")
	}
	one, onDemand := jobs[0], jobs[2]
	for _, job := range jobs[2:] {
		if one.unpacked == 0 || job.unpacked != one.unpacked {
			b.Errorf("the job %q unpacks %d bytes, and the job with one version %d", job.name, job.unpacked, one.unpacked)
		}
	}
	b.ReportMetric(onDemand.total.elapsed.Seconds()/one.total.elapsed.Seconds(), "on-demand-slowdown")
	b.ReportMetric(0, "ns/op")
}

// republish serves a provider's binary as another version, without compressing it again.
func (c *comparison) republish(source, number string) {
	version := c.reg.Host("registry.terraform.io").Provider(source).Version(number, []string{hostPlatform})
	first, err := zip.OpenReader(c.archiveOf(source))
	c.must(err)
	defer first.Close()
	file, err := os.Create(c.archiveOf(source + number))
	c.must(err)
	archive := zip.NewWriter(file)
	first.File[0].Name = version.ExecutableName()
	c.must(archive.Copy(first.File[0]))
	c.must(archive.Close())
	c.must(file.Close())
	version.Zip(hostPlatform).RawFile(file.Name())
}

// unpackedBytes returns the size of the providers in the job's output base, and in the store that a short command fills.
func (j runner) unpackedBytes() (size int64) {
	files, err := filepath.Glob(filepath.Join(j.ws.OutputBase, "external/*/mirror/*/*/*/*/*/*"))
	j.must(err)
	stored, err := filepath.Glob(filepath.Join(j.home, ".cache/rules_tf_mirror/store/*/mirror/*/*/*/*/*/*"))
	j.must(err)
	for _, file := range append(files, stored...) {
		info, err := os.Stat(file)
		j.must(err)
		size += info.Size()
	}
	return size
}
