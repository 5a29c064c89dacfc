package backend

import (
	"fmt"
	"path/filepath"
	"reflect"
	"strings"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/root/workdir"
)

// choices has the backends or the workspaces that the user has chosen. The plain tool keeps one for each TF_DATA_DIR, and a target only
// the last. A choice is empty if it is what the code alone gives.
type choices struct {
	Last      string
	ByDataDir map[string]string
}

const fromShell = "shell " // begins the choice of a backend whose settings are all from TF_CLI_ARGS*

func readChoices(t *target.Root, kind string) (c choices, dataDir string, isNew bool) {
	c.ByDataDir = map[string]string{}
	fsutil.LoadJSON(t.Store.Binding("chosen", kind), &c)
	switch dataDir = filepath.Clean(t.UserDataDir()); { // the key must outlast a move of the root, or of the checkout
	case !filepath.IsAbs(dataDir), fsutil.IsWithin(t.Source, dataDir):
		dataDir = fsutil.Relative(t.Source, fsutil.Absolute(t.Source, dataDir))
	case fsutil.IsWithin(t.Checkout, dataDir):
		dataDir = "//" + t.Show(dataDir)
	}
	_, isKnown := c.ByDataDir[dataDir]
	_, hasDefault := c.ByDataDir[stage.DataFolder]
	if !isKnown && hasDefault && t.PlainData("") == filepath.Join(t.Source, stage.DataFolder) {
		return c, stage.DataFolder, false // a provisioner's run, where the variable was meant for its parent alone
	}
	return c, dataDir, !isKnown && len(c.ByDataDir) > 0
}

// noteChoice notes what the target has now. isMeant says that it is also the choice of this TF_DATA_DIR.
func noteChoice(t *target.Root, kind, choice string, isDefault, isMeant bool) error {
	if isDefault || t.IsDeclared() {
		choice = ""
	}
	c, dataDir, _ := readChoices(t, kind)
	if c.Last = choice; isMeant {
		c.ByDataDir[dataDir] = choice
	}
	return fsutil.SaveJSON(t.Store.Binding("chosen", kind), c)
}

// AwaitDataDir waits for the runs with another TF_DATA_DIR, whose terraform may have yet to read the record that this run replaces.
func AwaitDataDir(t *target.Root, dir workdir.Dir, lease *workdir.Lease) error {
	file, dataDir := t.Store.Binding("chosen", "last"), t.PlainData("")
	if t.IsDeclared() || t.IsUpstream {
		return nil
	}
	parentHoldsLease := strings.Contains(t.Environ.Get(target.ParentsVariable), digest.Of(dir.Path()))
	if last := fsutil.Load(file); last != "" && last != dataDir && !parentHoldsLease {
		if err := lease.Exclusive(); err != nil {
			return err
		}
	}
	return fsutil.Save(file, dataDir)
}

// CheckDataDir stops a command that would use the backend or the workspace of another TF_DATA_DIR.
func CheckDataDir(t *target.Root, line tfcli.CommandLine) error {
	onlySelects := line.Command == "workspace select" && !line.Enabled("or-create")
	if t.IsDeclared() || line.Command == "init" || line.Command == "validate" || onlySelects {
		return nil
	}
	if err := checkBackend(t); err != nil || line.ManagesWorkspaces() || t.Environ.Get("TF_WORKSPACE") != "" {
		return err
	}
	return checkChoice(t, "workspace", false)
}

// checkBackend fails unless the automatic init arrives at the backend that is meant with this TF_DATA_DIR.
func checkBackend(t *target.Root) error {
	c, dataDir, isNew := readChoices(t, "backend")
	choice, note, plain := c.ByDataDir[dataDir], OwnNote(t), PlainRecord(t)
	shell, _ := tfcli.Parse([]string{"init"}, t.Environ.Get) // the init reports the error
	startsFromShell := shell.Has("backend-config", "reconfigure") && len(note.Typed) == 0
	repeatsInit := isNew && reflect.DeepEqual(WithoutCredentials(plain.Config), WithoutCredentials(t.Store.Initialized().Config))
	if plain.Found && (note.Follows || repeatsInit) || startsFromShell && (choice == "" || strings.HasPrefix(choice, fromShell)) {
		return nil
	}
	return checkChoice(t, "backend", false)
}

// checkChoice fails unless the last choice is that of this TF_DATA_DIR. A new one has what the code gives, but nothing to migrate.
func checkChoice(t *target.Root, kind string, migrates bool) error {
	c, dataDir, isNew := readChoices(t, kind)
	if c.ByDataDir[dataDir] == c.Last && !(isNew && migrates) || isNew && t.IsUpstream { // the variable may be the reader's alone
		return nil
	}
	cure := map[string]string{"backend": "init -reconfigure -backend-config=…", "workspace": "workspace select NAME"}[kind]
	return fmt.Errorf("%w: %s has the %s that was chosen with another TF_DATA_DIR.\nChoose again: bazel run %[2]s -- %[4]s",
		ErrBypassedState, t.Label, kind, cure)
}
