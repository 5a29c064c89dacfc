package git

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestSubmodules(t *testing.T) {
	top := t.TempDir()
	at := func(name string) string { return filepath.Join(top, name) }
	for _, dir := range []string{".git", "infra/a b/.git", "infra/a b/nested", "c#", "vendored/files", "empty"} {
		if err := os.MkdirAll(at(dir), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for name, text := range map[string]string{
		".gitmodules": "[submodule \"a\"]\r\n\tpath = infra/a b ; ours\r\n[submodule \"c\"]\nPath=\"c#\"\n# path = empty\n" +
			"[submodule \"former\"]\npath = vendored\n[submodule \"self\"]\npath = .\n[submodule \"above\"]\npath = ..\n",
		"infra/a b/.gitmodules": "[submodule \"n\"]\npath = nested",
	} {
		if err := os.WriteFile(at(name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, want := Submodules(at("infra")), []string{at("infra/a b"), at("infra/a b/nested"), at("c#")}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	for name, want := range map[string]bool{"c#": true, "infra/a b/nested/x/y": true, "infra/a b/typo": false, "empty": false} {
		if got := InAbsentSubmodule(at(name)); got != want {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}
