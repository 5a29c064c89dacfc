package terragrunt

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
)

func TestTrackedFilesWithin(t *testing.T) {
	t.Parallel()
	const all = "a-b/c a/b a/c b"
	top := t.TempDir()
	files := NewTrackedFiles(top, strings.Fields(all))
	for dir, want := range map[string]string{".": all, "..": all, "a": "a/b a/c", "a/b": "a/b", "c": "", "../a": ""} {
		got := xslices.Map(slices.Collect(files.Within(filepath.Join(top, dir))), func(file string) string { return fsutil.Relative(top, file) })
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %q, want %q", dir, got, want)
		}
	}
}
