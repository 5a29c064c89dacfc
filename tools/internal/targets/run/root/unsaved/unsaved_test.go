package unsaved

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/root/workdir"
)

const state, laterState = `{"serial": 1}`, `{"serial": 20}`

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newRoot returns //live:prod in an empty checkout.
func newRoot(t *testing.T) *target.Root {
	root := &target.Root{Checkout: t.TempDir()}
	root.Params = target.Params{Label: "//live:prod", Module: "_main/live"}
	root.Package = filepath.Join(root.Checkout, "live")
	root.Source = root.Package
	root.Store = target.NewStore(root.Checkout, root.Label)
	must(t, os.Mkdir(root.Package, 0o755))
	log, err := os.Create(filepath.Join(root.Checkout, "log"))
	must(t, err)
	t.Cleanup(func() { log.Close() })
	root.Stderr = log
	return root
}

// The user is told to push a collected state. That of another target in the same directory would replace this target's state.
func TestOnlyTheOwnWholeStateIsCollected(t *testing.T) {
	for name, c := range map[string]struct {
		stagedBecause  string
		before, during string // what is written to errored.tfstate
		command        string
		code           int
		want           string
		err            error
	}{
		"failed apply":                 {during: state, command: "apply", code: 1, want: state},
		"failed apply without a state": {command: "apply", code: 1},
		"file of an earlier run":       {before: state, command: "apply", code: 1},
		"that file is replaced":        {before: state, during: laterState, command: "apply", code: 1, want: laterState},
		"successful apply":             {during: state, command: "apply"},
		"failed plan":                  {during: state, command: "plan", code: 1},
		"killed run in a staged tree":  {stagedBecause: "test", before: state, command: "plan", want: state},
		"full disk":                    {during: state[:5], command: "apply", code: 1, err: ErrPrinted},
	} {
		root := newRoot(t)
		dir := workdir.New(root, c.stagedBecause)
		write := func(text string) {
			if text != "" {
				must(t, fsutil.Save(filepath.Join(dir.Path(), tfcli.ErroredState), text))
			}
		}
		write(c.before)
		watcher := Watch(root, dir)
		write(c.during)
		file, err := watcher.Collect(tfcli.Command(c.command), c.code)
		if got := fsutil.Load(file); got != c.want || !errors.Is(err, c.err) {
			t.Errorf("%s: got %q, %v; want %q, %v", name, got, err, c.want, c.err)
		}
		if left, err := Check(root); left != file || (err == nil) != (file == "") {
			t.Errorf("%s: the next run finds %q, %v; want %q", name, left, err, file)
		}
	}
}

func TestLaterFailureReplacesNoState(t *testing.T) {
	root := newRoot(t)
	dir := workdir.New(root, "test")
	for _, text := range []string{state, laterState} {
		watcher := Watch(root, dir)
		must(t, fsutil.Save(filepath.Join(dir.Path(), tfcli.ErroredState), text))
		_, err := watcher.Collect(tfcli.Command("apply"), 1)
		must(t, err)
	}
	kept := map[string]string{"errored.prod.tfstate": state, "errored.prod@2.tfstate": laterState}
	for name, want := range kept {
		if got := fsutil.Load(filepath.Join(root.Package, name)); got != want {
			t.Errorf("%s has %q, want %q", name, got, want)
		}
	}
}
