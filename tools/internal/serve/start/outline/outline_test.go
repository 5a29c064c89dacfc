package outline

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestOutlineRecordsTheMirrorJSONOfTheIndex(t *testing.T) {
	t.Parallel()
	top := t.TempDir()
	s := Sources{Index: filepath.Join(top, "index.json"), Workspace: top, MirrorJSON: []string{"other.json"}}
	const index = `{"mirror_json":"providers.json"}`
	if err := os.WriteFile(s.Index, []byte(index), 0o644); err != nil {
		t.Fatal(err)
	}
	o, err := Read(s)
	var names []string
	for _, file := range o.Shell.Files {
		names = append(names, file.Name)
	}
	if err != nil || string(o.Index) != index || !slices.Equal(names, []string{"MODULE.bazel.lock", "other.json", "providers.json"}) {
		t.Errorf("got %s, %q and %v", o.Index, names, err)
	}
}
