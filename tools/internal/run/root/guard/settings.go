package guard

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/root/backend"
	"rules_tf_mirror/tools/internal/run/root/neighbors"
)

// CheckLostSettings stops the first automatic init of an undeclared root whose predecessor had its state through -backend-config. The
// plain tool's record of such settings moves with the directory, and the target's does not.
func CheckLostSettings(b *backend.Binding, line tfcli.CommandLine) error {
	t := b.Target
	hasSettings := b.Declared != nil || b.Replacement != nil || line.Has("backend-config")
	if hasSettings || backend.HasSettled(t) {
		return nil
	}
	predicted, err := backend.NewInit(b).Predict(line, false)
	if err != nil {
		return err
	}
	own := neighbors.AddressIn(t, b.Dir, predicted, backend.Workspace(t))
	var ofPackage, others []string
	for _, n := range predecessors(b, func(n neighbors.Run) bool { return hasLeftState(b, n, predicted) }) {
		former := neighbors.AddressIn(t, b.Dir, n.Backend, comparedWorkspace(b, n))
		if text := fmt.Sprintf("  %s had %s", n.Label, former); sharesDirectory(b, n) {
			ofPackage = append(ofPackage, text+", and was in this directory")
		} else {
			others = append(others, text)
		}
	}
	if tfcli.ReadState(predicted.StateFile(backend.Workspace(t))).HasResources() {
		others = nil // a root with resources of its own is taken only for a target of its package
	}
	candidates := slices.Concat(ofPackage, others)
	if len(candidates) == 0 {
		return nil
	}
	return fmt.Errorf("%w: these targets are gone or have moved, and -backend-config selected their states:\n%s\n"+
		"If %s is one of these root modules, it would now use %s.\n"+
		"To repeat the settings: bazel run %[3]s -- init -backend-config=…\nTo do without them: bazel run %[3]s -- init",
		backend.ErrBypassedState, strings.Join(candidates, "\n"), t.Label, own)
}

// hasLeftState reports whether the -backend-config of a target that is gone would give the new target another state than own, which may
// have resources and belongs to no present root.
func hasLeftState(b *backend.Binding, n neighbors.Run, own tfcli.Backend) bool {
	t := b.Target
	hadUserSettings := !n.IsDeclared && !n.IsAsWritten
	isPlainRecordKept := n.Follows && tfcli.ReadRecord(t.PlainData(tfcli.RecordFile)).Found // which is then the user's latest choice
	if !hadUserSettings || isPlainRecordKept || !hadSameBlock(b, n) {
		return false
	}
	workspace := comparedWorkspace(b, n)
	former := neighbors.AddressIn(t, b.Dir, n.Backend, workspace)
	if !former.IsKnown() { // only the settings can be compared, which is too little to stop a root elsewhere
		return sharesDirectory(b, n) && !own.Config.Includes(backend.WithoutCredentials(n.Backend.Config))
	}
	file := n.Backend.In(b.Dir).StateFile(workspace)
	isEmpty := file != "" && tfcli.ReadState(file).IsEmpty()
	if isEmpty || !former.Differs(neighbors.AddressIn(t, b.Dir, own, workspace)) {
		return false
	}
	last := neighbors.AddressIn(t, b.Dir, n.Backend, n.Workspace)
	return neighbors.LastOwner(t, last) == "" && neighbors.WrittenOwner(t, last) == ""
}

// comparedWorkspace returns the workspace in which the target would continue a run. Some settings locate only those besides the default.
func comparedWorkspace(b *backend.Binding, n neighbors.Run) string {
	workspace := backend.Workspace(b.Target)
	if isOpen := workspace == tfcli.DefaultWorkspace && !backend.HasSelected(b.Target); isOpen && isContested(b, n) {
		return cmp.Or(n.Workspace, workspace)
	}
	return workspace
}
