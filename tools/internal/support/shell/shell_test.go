package shell

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestShellsReadWordsBack(t *testing.T) {
	texts := []string{"", "plain", "a b", "it's", `"$HOME"`, "`id`", "$(id)", `a\b`, "two\nlines", "~", "=ls", "a=b", "{a,b}", "é", "/*"}
	for c := byte(1); c < 0x80; c++ {
		texts = append(texts, string(c), "a"+string(c)+"b")
	}
	for _, name := range []string{"sh", "bash", "zsh"} {
		t.Run(name, func(t *testing.T) {
			if _, err := exec.LookPath(name); err != nil {
				t.Skip(err)
			}
			out, err := exec.CommandContext(t.Context(), name, "-c", `printf '%s\0' `+Words(texts...)).Output()
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(texts, strings.Split(strings.TrimSuffix(string(out), "\x00"), "\x00")); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestLabelsAndFlagsNeedNoQuotes(t *testing.T) {
	const command = "bazel run @tf_toolchains//:bundle -- --upgrade=acme/demo:1.2.0 --root=//live/..."
	if got := Words(strings.Fields(command)...); got != command {
		t.Errorf("got %s, want %s", got, command)
	}
}
