package summary

import (
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
)

func (s Summary) destructiveChanges() section {
	return s.changes("Destructive changes", alarming, tfcli.Change.IsDestructive)
}

func (s Summary) otherChanges() section {
	t := s.changes("Other changes", detail, func(c tfcli.Change) bool { return !c.IsDestructive() })
	if slices.ContainsFunc(s.Roots, func(root Result) bool { return root.Diff != "" }) { // which shows them better
		return collapsed(t.title, t)
	}
	return t
}

// rootChange is a row of a table of changes.
type rootChange struct {
	tfcli.Change
	label string
	index int // within its root
}

func (s Summary) changes(title string, rank rank, matches func(tfcli.Change) bool) section {
	var all []rootChange
	for _, root := range s.Roots {
		first := len(all)
		for _, c := range root.Changes {
			if matches(c) {
				all = append(all, rootChange{c, root.Label, len(all) - first})
			}
		}
	}
	t := table(title, "Root", "Action", "Address", "Attributes")
	room := addressRoom(all)
	for _, c := range all {
		t.add(rank, code(c.label, labelRoom), c.Action, code(c.Address, room), code(strings.Join(c.Attributes, ", "), nameRoom))
	}
	for turn, i := range byIndex(all) {
		t.rows[i].turn = turn
	}
	return t
}

// addressRoom returns the characters that labels and attributes leave.
func addressRoom(changes []rootChange) int {
	label, name := 0, len("Attributes")
	for _, c := range changes {
		label = max(label, length(c.label))
		for _, attribute := range c.Attributes {
			name = max(name, length(attribute))
		}
	}
	return rowRoom - min(label, labelRoom) - min(name, nameRoom)
}

// byIndex returns the positions of the changes: the first of every root, then the second, and so on.
func byIndex(changes []rootChange) []int {
	positions := make([]int, len(changes))
	for i := range positions {
		positions[i] = i
	}
	slices.SortStableFunc(positions, func(a, b int) int { return changes[a].index - changes[b].index })
	return positions
}
