package backend

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// PlainRecord returns the backend that the plain tool has initialized in the module's directory.
func PlainRecord(t *target.Root) tfcli.InitializedBackend {
	return tfcli.ReadInitializedBackend(t.PlainData(tfcli.RecordFile))
}

// OtherStates returns the backends besides own that may have the state of this root, with absolute paths.
func OtherStates(b *Binding, own tfcli.Backend) (others []tfcli.Backend) {
	if b.Replacement == nil && b.Declared == nil && !b.Staged {
		return nil // terraform finds what the plain tool finds
	}
	plain := tfcli.Backend{Type: tfcli.Local}
	if b.Declared == nil { // otherwise the plain tool's backend is likely another environment's
		plain = PlainRecord(b.Target).Backend
	}
	if b.Replacement != nil && plain.Type != tfcli.Local && !b.AgreesWith(plain) {
		others = append(others, plain)
	}
	workspace := Workspace(b.Target)
	seen := map[string]bool{own.StateFile(workspace): true}
	for _, candidate := range slices.Concat([]tfcli.Backend{plain.In(b.Source)}, candidatesIn(b, b.Source), candidatesIn(b, b.Package)) {
		file := candidate.StateFile(workspace)
		if seen[file] {
			continue
		}
		seen[file] = true
		if !tfcli.ReadState(file).IsEmpty() && !isOwned(b.Target, file) {
			others = append(others, candidate)
		}
	}
	return others
}

// candidatesIn returns the backends that may have left a local state in a directory.
func candidatesIn(b *Binding, dir string) []tfcli.Backend {
	candidates := []tfcli.Backend{b.Configured().In(dir), tfcli.Backend{Type: tfcli.Local}.In(dir)}
	if b.Replacement == nil {
		return candidates
	}
	candidates = append(candidates, localStates(dir)...)
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		if sub := filepath.Join(dir, entry.Name()); entry.IsDir() && fsutil.BuildFile(sub) == "" && !b.Target.Contents.IsModule(sub) {
			candidates = append(candidates, localStates(sub)...)
		}
	}
	return candidates
}

var stateCopy = lazyregexp.New(`^errored\.|\.backup$`)

// localStates returns a backend for each state file in a directory, whatever its name.
func localStates(dir string) (found []tfcli.Backend) {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		name := strings.TrimSuffix(entry.Name(), ".d")
		isState := strings.HasSuffix(name, ".tfstate")
		if !isState && entry.Type().IsRegular() {
			isState = tfcli.IsState(filepath.Join(dir, entry.Name()))
		}
		if isState && !stateCopy.MatchString(name) {
			found = append(found, tfcli.Backend{Type: tfcli.Local, Config: tfcli.Settings{"path": name, "workspace_dir": name + ".d"}}.In(dir))
		}
	}
	return found
}

// isOwned reports whether another target uses a state file. A renamed target leaves its store behind, so the BUILD file
// must still have its name.
func isOwned(t *target.Root, file string) bool {
	ofPackage, ofSource := fsutil.Load(fsutil.BuildFile(t.Package)), fsutil.Load(fsutil.BuildFile(t.Source))
	for _, other := range t.Store.Others() {
		isDeclared := MayDeclare(ofPackage, other.TargetName()) || MayDeclare(ofSource, other.TargetName())
		if !isDeclared {
			continue
		}
		if dir := ReadNote(t, other).Dir; dir != "" && other.Initialized().In(filepath.Join(t.Checkout, dir)).StateFile(Workspace(t)) == file {
			return true
		}
	}
	return false
}

// Bypassed returns the error for a backend that is empty while others have state.
func Bypassed(t *target.Root, others []tfcli.Backend) error {
	var places []string
	for _, other := range others {
		places = append(places, cmp.Or(other.StateFile(Workspace(t)), fmt.Sprintf("the %s backend that plain %s uses", other.Type, t.Tool)))
	}
	migrate := "init -migrate-state"
	if len(others) > 1 {
		migrate = "state push FILE"
	}
	return fmt.Errorf("%w: the backend of %s is empty, but there is state in:\n  %s\n"+
		"To copy it to this backend:            bazel run %[2]s -- %[4]s\n"+
		"If it belongs to another root module:  bazel run %[2]s -- init -reconfigure",
		ErrBypassedState, t.Label, strings.Join(places, "\n  "), migrate)
}
