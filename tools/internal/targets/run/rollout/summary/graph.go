package summary

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/printable"
)

// Limits of a graph that is legible in a comment.
const (
	maxGraphRoots  = 20
	maxGraphLayers = 4 // side by side; a deeper graph runs downward
)

// Mermaid returns a flowchart in which arrows lead from a root to its dependents. Each root must follow those that it depends on.
func Mermaid(roots []Result) string {
	var b strings.Builder
	ids := map[string]string{}
	layers := map[string]int{}
	direction := "LR"
	for i, root := range roots {
		id := "r" + strconv.Itoa(i)
		ids[root.Label] = id
		fmt.Fprintf(&b, "  %s[\"%s\"]\n", id, mermaidText(root.Label))
		for _, upstream := range root.After {
			if ids[upstream] != "" {
				fmt.Fprintf(&b, "  %s --> %s\n", ids[upstream], id)
				layers[root.Label] = max(layers[root.Label], layers[upstream]+1)
			}
		}
		if layers[root.Label] >= maxGraphLayers {
			direction = "TB"
		}
		if root.Status.IsFailure() {
			fmt.Fprintf(&b, "  style %s stroke:#cf222e,stroke-width:3px\n", id)
		}
	}
	return "flowchart " + direction + "\n" + b.String()
}

// mermaidMarkup matches what Mermaid could read as syntax, HTML or Markdown. An underscore within a word is none of these.
var mermaidMarkup = lazyregexp.New(`[^\w/:.-]|\b_+|_+\b`)

func mermaidText(text string) string {
	return mermaidMarkup.ReplaceAllStringFunc(printable.Line(text), func(markup string) (escaped string) {
		for _, r := range markup {
			escaped += fmt.Sprintf("#%d;", r)
		}
		return escaped
	})
}

// DOT returns the graph of Mermaid for Graphviz.
func DOT(roots []Result) string {
	quote := func(label string) string {
		return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "&", "&amp;").Replace(printable.Line(label)) + `"`
	}
	var b strings.Builder
	b.WriteString("digraph roots {\n  rankdir = LR\n  node [shape = box]\n")
	for _, root := range roots {
		fmt.Fprintf(&b, "  %s\n", quote(root.Label))
		for _, upstream := range root.After {
			fmt.Fprintf(&b, "  %s -> %s\n", quote(upstream), quote(root.Label))
		}
	}
	return b.String() + "}\n"
}

// ordered returns the roots that precede or follow another.
func ordered(roots []Result) []Result {
	isUpstream := map[string]bool{}
	for _, root := range roots {
		for _, label := range root.After {
			isUpstream[label] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(roots), func(root Result) bool { return len(root.After) == 0 && !isUpstream[root.Label] })
}
