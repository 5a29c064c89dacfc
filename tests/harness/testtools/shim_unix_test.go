//go:build unix

package testtools

import (
	"path/filepath"
	"testing"

	"rules_tf_mirror/tests/harness/isolate"
)

func TestToolBehindShim(t *testing.T) {
	for name, find := range map[string]func(testing.TB) string{"terraform": Terraform, "tofu": Tofu} {
		t.Run(name, func(t *testing.T) {
			want := behindShim(find(t))
			isolate.ReplaceUser(t)
			bin := t.TempDir()
			WriteScript(t, filepath.Join(bin, name), "#!/bin/sh\nexec \"$SELECTED\" \"$@\"\n")
			WriteScript(t, filepath.Join(bin, "uninstalled"), "#!/bin/sh\nexit 126\n")
			t.Setenv("PATH", bin)
			t.Setenv("SELECTED", want)
			if got := toolOnPath(name); got != want || got == "" {
				t.Errorf("got %q, want %q", got, want)
			}
			if got := toolOnPath("uninstalled"); got != "" {
				t.Errorf("got %q, which does not run", got)
			}
		})
	}
}
