package bench

import (
	"fmt"
	"path/filepath"
)

// artifact is the thin bundle that the first job of a workflow passes to the others.
type artifact struct {
	archive  string
	firstJob load
}

// exportBundle runs that first job: it restores the cache, checks an unchanged lock, and packs the bundle.
func (c *comparison) exportBundle() artifact {
	const script = `bazel run --lockfile_mode=off //:providers_lock -- --check --base "$(git rev-parse HEAD)"
bazel run --lockfile_mode=error @tf_toolchains//:bundle -- --thin "$HOME/bundle"
tar -czf %q -C "$HOME" bundle`
	archive := filepath.Join(c.TempDir(), "bundle.tgz")
	job := c.newRunner(task{hasLockFiles: true})
	defer job.close()
	return artifact{archive: archive, firstJob: job.measure(job.restoreDownloads()+fmt.Sprintf(script, archive), 0)}
}

// fromBundle returns the start of a script that unpacks the artifact, and runs a command through it without Bazel.
func (j runner) fromBundle(a artifact) string {
	return fmt.Sprintf(`rm "$BAZEL"; tar -xzf %q -C "$HOME"; XDG_CACHE_HOME="$HOME/.cache" "$HOME/bundle/with_mirror" --repository_cache=%q `,
		a.archive, j.ws.RepositoryCache)
}
