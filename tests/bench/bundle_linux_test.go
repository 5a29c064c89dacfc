package bench

import (
	"fmt"
	"path/filepath"
)

// maxImageWritesMB bounds what a job writes that starts from an unpacked bundle.
const maxImageWritesMB = 50

// artifact is the thin bundle that the first job of a workflow passes to the others, and the unpacked bundle of an image.
type artifact struct {
	archive  string
	firstJob load
	unpacked string
}

// exportBundle runs that first job: it restores the cache, checks an unchanged lock, and packs the bundle. Afterwards, it exports the
// unpacked one.
func (c *comparison) exportBundle() artifact {
	const script = `bazel run --lockfile_mode=off //:providers_lock -- --check --base "$(git rev-parse HEAD)"
bazel run --lockfile_mode=error @tf_toolchains//:bundle -- --thin "$HOME/bundle"
tar -czf %q -C "$HOME" bundle`
	archive := filepath.Join(c.TempDir(), "bundle.tgz")
	job := c.newRunner(task{hasLockFiles: true})
	defer job.close()
	a := artifact{archive: archive, unpacked: filepath.Join(c.TempDir(), "unpacked")}
	a.firstJob = job.measure(job.restoreDownloads()+fmt.Sprintf(script, archive), 0)
	job.measure(fmt.Sprintf("bazel run --lockfile_mode=error @tf_toolchains//:bundle -- --unpacked %q", a.unpacked), 0)
	return a
}

// inImage runs a task as a new container does whose image has the unpacked bundle: with an empty home, and without restoring anything.
func (c *comparison) inImage(t task, a artifact) load {
	job := c.newRunner(t)
	defer job.close()
	start := fmt.Sprintf(`rm "$BAZEL"; XDG_CACHE_HOME="$HOME/.cache" %q `, filepath.Join(a.unpacked, "with_mirror"))
	l := job.measure(start+t.command, t.plans)
	if t.plans == 1 && l.writtenMB >= maxImageWritesMB {
		c.Errorf("the job has written %.0f MB, want less than %d", l.writtenMB, maxImageWritesMB)
	}
	return l
}

// fromBundle returns the start of a script that unpacks the artifact, and runs a command through it without Bazel.
func (j runner) fromBundle(a artifact) string {
	return fmt.Sprintf(`rm "$BAZEL"; tar -xzf %q -C "$HOME"; XDG_CACHE_HOME="$HOME/.cache" "$HOME/bundle/with_mirror" --repository_cache=%q `,
		a.archive, j.ws.RepositoryCache)
}
