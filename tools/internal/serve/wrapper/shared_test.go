//go:build unix

package wrapper_test

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// A shell may start plans for weeks.
func TestOldSchemasOfARunningProcessAreRemoved(t *testing.T) {
	t.Parallel()
	b := newBed(t, provider.Terraform)
	own := b.run(b.withMirror("printenv", "TFMIRROR_SHARED")).Stdout
	if !filepath.IsAbs(own) {
		t.Fatalf("the shared directory is %q", own)
	}
	dir := filepath.Join(filepath.Dir(own), strconv.Itoa(os.Getpid()))
	old, recent := filepath.Join(dir, "old.schema"), filepath.Join(dir, "recent.schema")
	yesterday := time.Now().Add(-24 * time.Hour)
	if err := errors.Join(fsutil.Save(old, "a"), fsutil.Save(recent, "b"), os.Chtimes(old, yesterday, yesterday)); err != nil {
		t.Fatal(err)
	}
	b.run(b.withMirror("true"))
	if fsutil.Exists(old) || !fsutil.Exists(recent) {
		t.Errorf("the old schema exists: %t, and the recent one: %t", fsutil.Exists(old), fsutil.Exists(recent))
	}
}
