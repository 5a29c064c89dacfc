package inventory

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
)

func flag(from, to string) string { return shell.Word("--moved=" + from + "=" + to) }

func command(from, to string) string { return "bazel run //:sync -- " + flag(from, to) }

// MoveCommand returns the command that lets a root continue an entry or a left state. It has the location where a label would not do.
func (v Inventory) MoveCommand(e Entry, label string) string {
	isEntry := v.Find(e.Label) != nil && v.Find(e.Label).State == e.State
	needsLocation := slices.ContainsFunc(v.Left, func(l Left) bool { return l.Label == e.Label && (l.IsOwn || l.State != e.State) })
	if !isEntry && needsLocation {
		return command(e.Former().Location(), label)
	}
	return command(e.Label, label)
}

// IsGenerated reports whether a directive has had a say in the entry's address, so that --moved can give it to a root.
func (e Entry) IsGenerated() bool { return e.Values.Workspace != "" || len(e.Values.BackendConfig) > 0 }

// Question asks which root continues one of the Contests.
func (v Inventory) Question(e Entry) string {
	var commands string
	for _, label := range e.ClaimedBy {
		commands += "\n    " + v.MoveCommand(e, label)
	}
	return fmt.Sprintf("sync cannot tell a move from a copy: %s may continue %s. Name the root that does:%s\n"+
		"If none does, delete the record with \"claimed_by\" and the label %[2]s from %[4]s",
		strings.Join(e.ClaimedBy, " or "), e.Label, commands, FileName)
}

// LocalFile returns where the state of a local left state is in a checkout: at its old place, or else at the same relative path in the
// directory of a root that may continue it.
func (l Left) LocalFile(checkout, label string) string {
	if old := fsutil.Absolute(checkout, filepath.FromSlash(l.State.Location)); fsutil.Exists(old) {
		return old
	}
	return fsutil.Absolute(filepath.Join(checkout, bazellabel.Package(label)), filepath.FromSlash(l.WrittenLocation()))
}

// IsAbandoned reports whether abandoned_states names the state. A local one outside the checkout may also have its absolute path.
func (l Left) IsAbandoned(checkout string, abandoned []string) bool {
	file := fsutil.RealPath(fsutil.Absolute(checkout, filepath.FromSlash(l.State.Location)))
	return slices.Contains(abandoned, l.Former().Location()) || l.State.Backend == tfcli.Local && slices.Contains(abandoned, file)
}

// MayHaveResources is false for a local state that a checkout lacks, or that has gone with its directory to one of some roots.
func (l Left) MayHaveResources(checkout string, v Inventory) bool {
	if l.State.Backend != tfcli.Local {
		return true
	}
	for _, label := range append([]string{l.Label}, l.ContinuedBy...) {
		file := l.LocalFile(checkout, label)
		own := v.Find(label)
		isOwn := own != nil && own.State.Backend == tfcli.Local && file == fsutil.Absolute(checkout, filepath.FromSlash(own.State.Location))
		if (!isOwn || l.HasOtherVariables(*own)) && !tfcli.ReadState(file).IsEmpty() {
			return true
		}
	}
	return false
}

// HasOtherVariables reports whether a root of the same name in another directory has got other generated variables. If it has the left
// state, it was moved without its BUILD file, and these would change its resources.
func (l Left) HasOtherVariables(root Entry) bool {
	isNamesake := root.Label != l.Label && bazellabel.Name(root.Label) == bazellabel.Name(l.Label)
	return isNamesake && !l.IsOwn && len(l.Values.Variables) > 0 && !maps.Equal(l.Values.Variables, root.Values.Variables)
}

// Orphan returns the left state as JSON has it, given the roots that are likely to continue it.
func (l Left) Orphan(successors []string) deployment.Orphan {
	return deployment.Orphan{Former: l.Former(), Successor: cmp.Or(successors...), Uncertain: len(successors) > 0 && !l.IsOwn}
}
