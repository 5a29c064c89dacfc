package fsutil

import (
	"path/filepath"
	"testing"
)

func TestOnceWithoutLock(t *testing.T) {
	content, err := Once(filepath.Join(t.TempDir(), "missing", "file"), func() ([]byte, error) { return []byte("computed"), nil })
	if err != nil || string(content) != "computed" {
		t.Errorf("got %q, %v", content, err)
	}
}
