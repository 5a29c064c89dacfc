package backend

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/root/target"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// otherStates returns the backends besides own that may have the state of this root, with absolute paths.
func (b *Binding) otherStates(own tfcli.Backend) (others []tfcli.Backend) {
	if b.Replacement == nil && b.Declared == nil && !b.Staged {
		return nil // terraform finds what the plain tool finds
	}
	plain := tfcli.Backend{Type: tfcli.Local}
	if b.Declared == nil { // otherwise the plain tool's backend is likely another environment's
		plain = tfcli.ReadRecord(b.t.PlainData(tfcli.RecordFile)).Backend
	}
	if b.Replacement != nil && plain.Type != tfcli.Local && !b.agreesWith(plain) {
		others = append(others, plain)
	}
	workspace := Workspace(b.t)
	seen := map[string]bool{own.StateFile(workspace): true}
	for _, candidate := range slices.Concat([]tfcli.Backend{plain.In(b.Source)}, b.candidatesIn(b.Source), b.candidatesIn(b.Package)) {
		file := candidate.StateFile(workspace)
		if seen[file] {
			continue
		}
		seen[file] = true
		if !tfcli.ReadState(file).IsEmpty() && !b.isOwned(file) {
			others = append(others, candidate)
		}
	}
	return others
}

// candidatesIn returns the backends that may have left a local state in a directory.
func (b *Binding) candidatesIn(dir string) []tfcli.Backend {
	candidates := []tfcli.Backend{b.configured().In(dir), tfcli.Backend{Type: tfcli.Local}.In(dir)}
	if b.Replacement == nil {
		return candidates
	}
	candidates = append(candidates, localStates(dir)...)
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		if sub := filepath.Join(dir, entry.Name()); entry.IsDir() && target.BuildFile(sub) == "" && !b.t.Contents.IsModule(sub) {
			candidates = append(candidates, localStates(sub)...)
		}
	}
	return candidates
}

var stateCopy = regexp.MustCompile(`^errored\.|\.backup$`)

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
func (b *Binding) isOwned(file string) bool {
	ofPackage, ofSource := fsutil.Load(target.BuildFile(b.Package)), fsutil.Load(target.BuildFile(b.Source))
	for _, other := range b.t.Store.Others() {
		if !mayDeclare(ofPackage, other.TargetName()) && !mayDeclare(ofSource, other.TargetName()) {
			continue
		}
		if dir := readNote(b.t, other).Dir; dir != "" && other.Record().In(filepath.Join(b.Checkout, dir)).StateFile(Workspace(b.t)) == file {
			return true
		}
	}
	return false
}
