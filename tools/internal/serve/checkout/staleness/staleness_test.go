package staleness

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

const (
	extension = "@@rules_tf_mirror+//tf:extensions.bzl%tf_repositories"
	locked    = `{"facts": {
"` + extension + `": {"resolve/a": {
"version": "1.0.0"}},
"@@rules_go+//go:extensions.bzl%go_sdk": {"go": "1.26"}}}`
)

type files map[string]string

// checkout writes the recorded files with some changes. An empty text removes a file.
func checkout(t *testing.T, dir string, changes files) string {
	all := files{bazelLockfile: locked, "providers.json": "[\n\"a/a\"]\n", "team/more.json": `["b/b"]`}
	maps.Copy(all, changes)
	for name, text := range all {
		err := fsutil.Save(filepath.Join(dir, name), text)
		if text == "" {
			err = os.Remove(filepath.Join(dir, name))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func record(t *testing.T) Baseline {
	r, err := Take(checkout(t, t.TempDir(), nil), extension, []string{"providers.json", "team/more.json"})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestCheck(t *testing.T) {
	lockWith := func(from, to string) files { return files{bazelLockfile: strings.ReplaceAll(locked, from, to)} }
	for name, c := range map[string]struct {
		changes files
		want    error
	}{
		"nothing":                {},
		"another extension":      {changes: lockWith("1.26", "1.27")},
		"another Bazel's name":   {changes: lockWith("+//", "~//")},
		"CRLF in the lockfile":   {changes: lockWith("\n", "\r\n")},
		"CRLF and a BOM":         {changes: files{"providers.json": "\ufeff[\r\n\"a/a\"]\r\n"}},
		"our facts":              {lockWith("1.0.0", "1.1.0"), ErrStale},
		"a merge conflict":       {lockWith("\n", "\n=======\n"), ErrStale},
		"the first mirror_json":  {files{"providers.json": `["a/a:2.0.0"]`}, ErrStale},
		"the record":             {files{"providers.json": `["a/a", {"locked": "resolve/a.dev/a/a/latest", "version": "2.0.0"}]`}, ErrStale},
		"the second mirror_json": {files{"team/more.json": ""}, ErrStale},
	} {
		t.Run(name, func(t *testing.T) {
			r := record(t)
			if err := r.Check(checkout(t, t.TempDir(), c.changes)); !errors.Is(err, c.want) {
				t.Errorf("a worktree with the change: %v, want %v", err, c.want)
			}
			checkout(t, r.Workspace, c.changes)
			for place, dir := range map[string]string{"the checkout": r.Workspace, "no checkout": "", "an unrelated one": t.TempDir()} {
				if err := r.Check(dir); !errors.Is(err, c.want) {
					t.Errorf("%s: %v, want %v", place, err, c.want)
				}
			}
			if err := r.Check(checkout(t, t.TempDir(), nil)); err != nil {
				t.Errorf("a worktree without the change: %v", err)
			}
		})
	}
}

func TestRescueCommandCanBePasted(t *testing.T) {
	dir := checkout(t, filepath.Join(t.TempDir(), "$HOME"), files{bazelLockfile: "<<<<<<< HEAD\n=======\n>>>>>>> main\n"})
	err := record(t).Check(dir)
	if want := "--detach '" + dir + "-rescue'"; !errors.Is(err, ErrStale) || !strings.HasSuffix(err.Error(), want) {
		t.Errorf("got %v, want a command that ends with %s", err, want)
	}
}

func TestNothingToCompare(t *testing.T) {
	r := record(t)
	if err := (Baseline{}).Check(r.Workspace); err != nil {
		t.Errorf("without a record: %v", err)
	}
	if err := r.Check(checkout(t, r.Workspace, files{bazelLockfile: "", "providers.json": "", "team/more.json": ""})); err != nil {
		t.Errorf("on a branch that locks nothing: %v", err)
	}
	if err := os.RemoveAll(r.Workspace); err != nil {
		t.Fatal(err)
	}
	if err := r.Check(""); err != nil {
		t.Errorf("without the checkout: %v", err)
	}
}

func TestConflictAdvisesAWorktree(t *testing.T) {
	for _, name := range []string{bazelLockfile, "providers.json", "MODULE.bazel"} {
		r := record(t)
		checkout(t, r.Workspace, files{name: "<<<<<<< a\n=======\n>>>>>>> b\n", "team/more.json": `["c/c"]`})
		if err := r.Check(""); !errors.Is(err, ErrStale) || !strings.Contains(err.Error(), "git worktree add") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
