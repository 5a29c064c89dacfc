package plancheck

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/usercheck"
)

func parse(t *testing.T, command string, environ ...string) tfcli.CommandLine {
	t.Helper()
	line, err := tfcli.Parse(strings.Fields(command), process.Env(environ).Get)
	if err != nil {
		t.Fatal(err)
	}
	return line
}

// stream returns an open file with a text.
func stream(t *testing.T, text string) *os.File {
	t.Helper()
	name := filepath.Join(t.TempDir(), "stream")
	if err := fsutil.Save(name, text); err != nil {
		t.Fatal(err)
	}
	file, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { file.Close() })
	return file
}

func TestApprove(t *testing.T) {
	for _, c := range []struct {
		command, stdin string
		want           error
	}{
		{"apply", "yes\n", nil},
		{"apply", "y\n", ErrNotApproved},
		{"apply", "", ErrNotApproved},
		{"apply -input=false", "yes\n", ErrNotApproved},
		{"apply -json", "yes\n", ErrNotApproved},
	} {
		root := &target.Root{}
		root.Terminal = process.Terminal{Stdin: stream(t, c.stdin), Stderr: stream(t, "")}
		if err := Approve(t.Context(), root, parse(t, c.command)); !errors.Is(err, c.want) {
			t.Errorf("%s with the input %q: got %v, want %v", c.command, c.stdin, err, c.want)
		}
	}
}

func TestOnlyATypedOverrideLetsAFailedCheckPass(t *testing.T) {
	params := target.Params{PlanChecks: []usercheck.Check{{Name: "policy"}, {Name: "cost"}}}
	results := usercheck.Results{{Name: "policy", Status: usercheck.Failed}, {Name: "cost", Status: usercheck.Passed}}
	for _, c := range []struct {
		typed, shell string
		want         error
	}{
		{typed: "--override-check=policy"},
		{want: ErrBlocked},
		{typed: "--override-check=cost", want: ErrBlocked},
		{typed: "--override-check=typo", want: ErrOverride},
		{shell: "--override-check=policy", want: ErrOverride},
	} {
		names, _, err := TakeOverrides(params, parse(t, "apply "+c.typed, "TF_CLI_ARGS="+c.shell))
		if err == nil {
			err = Blocked(slices.Clone(results).Override(names))
		}
		if !errors.Is(err, c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
