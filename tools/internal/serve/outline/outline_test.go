package outline

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tools/internal/format/wantedby"
	"rules_tf_mirror/tools/internal/serve/stage"
	"rules_tf_mirror/tools/internal/serve/staleness"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// repository writes the files of a repository with some directories, and returns its index.
func repository(t *testing.T, top string, directories int) (Sources, stage.Mirror) {
	var reasons []wantedby.Reason
	for i := range directories {
		reasons = append(reasons, wantedby.Reason{Kind: wantedby.Pin, Place: fmt.Sprint("live/", i)})
	}
	mirror := stage.Mirror{
		MirrorJSON: "providers.json", Packages: []stage.Package{{Source: "example.com/acme/demo", Version: "1.0.0"}},
		Pins: []stage.Pin{{WantedBy: reasons}}, Selected: []stage.Selection{{WantedBy: reasons}},
		ModuleEntries: []stage.ModuleEntry{{WantedBy: reasons}},
	}
	s := Sources{Index: filepath.Join(top, "index.json"), Workspace: top, Extension: "@@rules_tf_mirror+//tf:extensions.bzl%tf_repositories"}
	must(t, fsutil.SaveJSON(s.Index, mirror))
	must(t, fsutil.SaveJSON(filepath.Join(top, mirror.MirrorJSON), []map[string]any{{"entry": "acme/demo:1.0.0", "wanted_by": reasons}}))
	return s, mirror
}

func TestOutlineHasTheSameSizeForAnyRepositoryAndDetailsHaveTheRest(t *testing.T) {
	t.Parallel()
	top, sizes := t.TempDir(), map[int]bool{}
	for _, directories := range []int{1, 50} {
		sources, want := repository(t, top, directories)
		o, err := Read(sources)
		must(t, err)
		text, _ := json.Marshal(o)
		sizes[len(text)] = true

		var mirror stage.Mirror
		must(t, json.Unmarshal(o.Index, &mirror))
		mirror, shell, err := o.Details.AddTo(mirror, o.Shell)
		must(t, err)
		wantShell, err := staleness.Take(top, sources.Extension, []string{want.MirrorJSON})
		must(t, err)
		if diff := cmp.Diff([]any{want, wantShell}, []any{mirror, shell}); diff != "" || len(shell.Files[1].Holders) < directories {
			t.Errorf("%d directories have %d holders (-want +got):\n%s", directories, len(shell.Files[1].Holders), diff)
		}
	}
	if len(sizes) != 1 {
		t.Errorf("the outlines have the sizes %v", sizes)
	}
}

func TestDamagedDetailsAreRefusedAndWrittenAgain(t *testing.T) {
	t.Parallel()
	sources, _ := repository(t, t.TempDir(), 2)
	o, err := Read(sources)
	must(t, err)
	must(t, os.WriteFile(string(o.Details), []byte("{}"), 0o644))
	if _, _, err := o.Details.AddTo(stage.Mirror{}, o.Shell); !errors.Is(err, ErrDamaged) {
		t.Errorf("got %v, want %v", err, ErrDamaged)
	}
	o, err = Read(sources)
	must(t, err)
	_, _, err = o.Details.AddTo(stage.Mirror{}, o.Shell)
	must(t, err)
}
