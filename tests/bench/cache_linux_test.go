package bench

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// ciCache is a directory as actions/cache keeps it between jobs: in a tar archive, compressed with zstd.
type ciCache struct {
	archive string
	bytes   int64 // what a job would download
}

func saveCache(b *testing.B, dir string) ciCache {
	b.Helper()
	archive := filepath.Join(b.TempDir(), "cache.tzst")
	cmd := exec.CommandContext(b.Context(), "tar", "-cf", archive, "--use-compress-program=zstd -T0", "-C", dir, ".")
	if out, err := cmd.CombinedOutput(); err != nil {
		b.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	info, err := os.Stat(archive)
	if err != nil {
		b.Fatal(err)
	}
	return ciCache{archive: archive, bytes: info.Size()}
}

// restoreStep returns the line with which a job's script begins, so that the job's time includes the restore.
func (c ciCache) restoreStep(dir string) string {
	return fmt.Sprintf("mkdir -p %q; tar -xf %q --use-compress-program=unzstd -C %[1]q\n", dir, c.archive)
}
