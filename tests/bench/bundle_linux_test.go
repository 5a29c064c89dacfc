package bench

import (
	"fmt"
	"path/filepath"
)

// maxImageWritesMB bounds what a job writes that starts from an unpacked bundle.
const maxImageWritesMB = 50

// exportUnpacked returns the unpacked bundle of an image.
func (c *comparison) exportUnpacked() string {
	dir := filepath.Join(c.TempDir(), "unpacked")
	job := c.newRunner(task{hasLockFiles: true})
	defer job.close()
	job.measure(job.restoreDownloads()+fmt.Sprintf("bazel run --lockfile_mode=error @tf_toolchains//:bundle -- --unpacked %q", dir), 0)
	return dir
}

// inImage runs a task as a new container does whose image has the unpacked bundle: with an empty home, and without restoring anything.
func (c *comparison) inImage(t task, unpacked string) load {
	job := c.newRunner(t)
	defer job.close()
	start := fmt.Sprintf(`rm "$BAZEL"; XDG_CACHE_HOME="$HOME/.cache" %q `, filepath.Join(unpacked, "with_mirror"))
	l := job.measure(start+t.command, t.plans)
	if t.plans == 1 && l.writtenMB >= maxImageWritesMB {
		c.Errorf("the job has written %.0f MB, want less than %d", l.writtenMB, maxImageWritesMB)
	}
	return l
}

// withoutBazel returns the start of a script that runs a command through the short command with_mirror, in a job that has no Bazel.
func (j runner) withoutBazel() string {
	return fmt.Sprintf(`rm -f "$BAZEL"; XDG_CACHE_HOME="$HOME/.cache" %q `, j.ws.Path(".rules_tf_mirror/bin/with_mirror"))
}
