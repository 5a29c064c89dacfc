package inventory

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/model/deployment"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// Format returns the text of the file, in a layout for Git's merge. That merges two changes if an unchanged line lies between them.
//
//   - A root's label has a line of its own, and so have its closing brace and the comma. An edit of its other fields then touches no line
//     beside which another branch adds or removes a root.
//   - Those other fields share one line, directly below the label. With a line each, Git would cleanly give one root the pins or the
//     address that the other branch has meant for another.
//   - A blank line separates packages, so that a new environment of one does not touch the next.
//   - A left state has one line, which Recover can read wherever a merge has put it.
func (v Inventory) Format() []byte {
	v = v.sorted()
	var roots, left []string
	for i, e := range v.Roots {
		text := rootLines(e)
		if i > 0 && deployment.Package(e.Label) != deployment.Package(v.Roots[i-1].Label) {
			text = "\n" + text
		}
		roots = append(roots, text)
	}
	for _, l := range v.Left {
		left = append(left, "    "+compact(l))
	}
	return fmt.Appendf(nil, "{\n  \"version\": %d,\n  \"roots\": [%s],\n  \"left\": [%s]\n}\n", version, list(roots), list(left))
}

const labelPrefix = `{"label":`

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

func compact(value any) string {
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(value) // it has only strings
	return strings.TrimSuffix(text.String(), "\n")
}

// Recover reads a file whose conflict was resolved by deleting the markers, so that it has the lines of both sides. Of two entries with one
// label, the second is Theirs. It fails for a file that is cut off, or has a line that no version of Format writes.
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
	sides := Sides{Ours: Inventory{Roots: r.first}.sorted(), Theirs: Inventory{Roots: r.second, Left: r.left}.sorted()}
	return sides, sides.Ours.check() == nil && sides.Theirs.check() == nil
}

// recovery is the progress of Recover.
type recovery struct {
	first, second []Entry
	left          []Left

	isInLeft   bool
	labelLines []string // that wait for their fields. There are two if the sides differ only in the label
}

func (r *recovery) read(line string) (ok bool) {
	whole := strings.TrimSuffix(line, ",")
	switch {
	case slices.Contains([]string{"", "{", "}", "]", `"roots": [`, `"roots": []`, fmt.Sprintf(`"version": %d`, version)}, whole):
		return len(r.labelLines) == 0
	case whole == `"left": [`, whole == `"left": []`:
		r.isInLeft = true
		return len(r.labelLines) == 0
	case strings.HasPrefix(line, labelPrefix) && json.Valid([]byte(whole)):
		return r.add(whole)
	case strings.HasPrefix(line, labelPrefix):
		r.labelLines = append(r.labelLines, line)
		return true
	}
	labelLines := r.labelLines
	r.labelLines = nil
	for _, label := range labelLines {
		if !r.add(label + line + "}") {
			return false
		}
	}
	// Fields without a label are the second version of some root above. Its rule has them too.
	return len(labelLines) > 0 || !r.isInLeft && json.Valid([]byte("{"+line+"}"))
}

func (r *recovery) add(object string) (ok bool) {
	var l Left
	if !json.Valid([]byte(object)) || decode([]byte(object), &l) != nil {
		return false
	}
	switch {
	case r.isInLeft:
		r.left = append(r.left, l)
	case slices.ContainsFunc(r.first, func(e Entry) bool { return e.Label == l.Label }):
		r.second = append(r.second, l.Entry)
	default:
		r.first = append(r.first, l.Entry)
	}
	return true
}
