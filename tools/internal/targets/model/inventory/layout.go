package inventory

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// Format returns the text of the file, in a layout for Git's merge. That merges two changes if an unchanged line lies between them.
//
//   - A root's label has a line of its own, and so have its closing brace and the comma. An edit of its other fields then touches no line
//     beside which another branch adds or removes a root.
//   - Those other fields share one line, directly below the label. With a line each, Git would cleanly give one root the pins or the
//     address that the other branch has meant for another.
//   - A blank line separates packages, so that a new environment of one does not touch the next.
//   - A left state has one line, which Recover can read wherever a merge has put it. Its closing brace has another, because each new
//     root of its module changes that line, and another branch may add a left state below it.
func (v Inventory) Format() []byte {
	v = v.sorted()
	var roots, left []string
	for i, e := range v.Roots {
		text := rootLines(e)
		if i > 0 && bazellabel.Package(e.Label) != bazellabel.Package(v.Roots[i-1].Label) {
			text = "\n" + text
		}
		roots = append(roots, text)
	}
	for _, l := range v.Left {
		left = append(left, "    "+strings.TrimSuffix(compact(l), "}")+"\n    }")
	}
	return fmt.Appendf(nil, "{\n  \"version\": %d,\n  \"roots\": [%s],\n  \"left\": [%s]\n}\n", version, list(roots), list(left))
}

const labelPrefix = `{"label":`

// HasFormerLayout reports whether an earlier version of Format has written the valid text of an inventory. That does not hold for the
// layout of a team's formatter, which would only come back.
func (v Inventory) HasFormerLayout(text []byte) bool {
	text = bytes.ReplaceAll(bytes.TrimPrefix(text, []byte(textfile.BOM)), []byte("\r\n"), []byte("\n"))
	return bytes.Contains(text, []byte("\n    "+labelPrefix+`"`)) && !bytes.Equal(bytes.TrimSpace(text), bytes.TrimSpace(v.Format()))
}

func rootLines(e Entry) string {
	whole, label := compact(e), labelPrefix+compact(e.Label)+","
	fields, hasFields := strings.CutPrefix(strings.TrimSuffix(whole, "}"), label)
	if !hasFields {
		return "    " + whole
	}
	return "    " + label + "\n      " + fields + "\n    }"
}

func list(items []string) string {
	if len(items) == 0 {
		return ""
	}
	return "\n" + strings.Join(items, "\n    ,\n") + "\n  "
}

func compact(value any) string { return string(fact.Encode(value)) }

// Recover reads a file whose conflict was resolved by deleting the markers, so that it has the lines of both sides. Of two entries with one
// label, the second is Theirs. It fails for a file that is cut off, or has a line that no version of Format writes.
//
// A conflict may begin or end between a label and its fields, and nothing tells how long it was:
//
//   - Fields without a label are the other side's version of some root above. An address that only they have becomes a left state.
//   - A label without fields is one side's name for a renamed root. Its entry is below, under the other name, where Compare finds it.
func Recover(text []byte) (_ Sides, ok bool) {
	text = bytes.TrimPrefix(text, []byte(textfile.BOM))
	start := fmt.Sprintf(`{ "version": %d, `, version)
	if words := strings.Join(strings.Fields(string(text)), " "); !strings.HasPrefix(words, start) || !strings.HasSuffix(words, "] }") {
		return Sides{}, false
	}
	var r recovery
	for line := range strings.Lines(string(text)) {
		if !r.read(strings.TrimSpace(line)) {
			return Sides{}, false
		}
	}
	ours, theirs := Inventory{Roots: r.first}, Inventory{Roots: r.second, Left: r.left}
	for _, e := range (Inventory{Roots: r.unlabeled}).Vanished(ours, theirs) {
		theirs.Left = append(theirs.Left, Left{Entry: e.withoutPins(), ContinuedBy: []string{e.Label}})
	}
	return Sides{Ours: ours.sorted(), Theirs: theirs.sorted()}, ours.check() == nil && theirs.check() == nil
}

// recovery is the progress of Recover.
type recovery struct {
	first, second []Entry
	unlabeled     []Entry // each with the label of the nearest root above, of its module if there is one
	left          []Left

	labelLine string // that waits for its fields
}

func (r *recovery) read(line string) (ok bool) {
	whole, labelLine := strings.TrimSuffix(line, ","), r.labelLine
	r.labelLine = ""
	frame := []string{"{", "}", "]", `"roots": [`, `"roots": []`, `"left": [`, `"left": []`, fmt.Sprintf(`"version": %d`, version)}
	switch {
	case whole == "":
		return true
	case slices.Contains(frame, whole):
		return labelLine == ""
	case strings.HasPrefix(line, labelPrefix) && json.Valid([]byte(whole)):
		return r.add(whole)
	case strings.HasPrefix(line, labelPrefix) && strings.Contains(line, `"continued_by":`):
		return r.add(line + "}")
	case strings.HasPrefix(line, labelPrefix):
		r.labelLine = line
		return json.Valid([]byte(strings.TrimPrefix(whole, labelPrefix)))
	case labelLine != "":
		return r.add(labelLine + line + "}")
	}
	return r.addUnlabeled("{" + line + "}")
}

func decodes(object string, into any) bool {
	return json.Valid([]byte(object)) && decode([]byte(object), into) == nil
}

// add tells a left state by its fields: a conflict over the end of the roots puts one side's roots below the other's left states.
func (r *recovery) add(object string) (ok bool) {
	var l Left
	switch {
	case !decodes(object, &l):
		return false
	case l.ContinuedBy != nil:
		r.left = append(r.left, l)
	case slices.ContainsFunc(r.first, func(e Entry) bool { return e.Label == l.Label }):
		r.second = append(r.second, l.Entry)
	default:
		r.first = append(r.first, l.Entry)
	}
	return true
}

func (r *recovery) addUnlabeled(object string) (ok bool) {
	var e Entry
	if !decodes(object, &e) || e.Label != "" || len(r.first) == 0 {
		return false
	}
	e.Label = r.first[len(r.first)-1].Label
	for _, above := range r.first {
		if above.Module == e.Module {
			e.Label = above.Label
		}
	}
	r.unlabeled = append(r.unlabeled, e)
	return true
}
