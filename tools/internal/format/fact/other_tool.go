package fact

import (
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
)

// Counterpart returns what a source in a tool's default registry is called under the other tool. It is "" for any other source.
func Counterpart(source string, tool provider.Tool) string {
	if name, ok := strings.CutPrefix(source, tool.DefaultHost()+"/"); ok {
		return tool.Other().DefaultHost() + "/" + name
	}
	return ""
}

// SelectedForOtherTool returns the version that the key of a selection had before a switch to a tool, or "".
func (f Facts) SelectedForOtherTool(key string, tool provider.Tool) string {
	var s Selection
	about := ParseKey(key)
	if other := Counterpart(about.Source, tool); other != "" && about.Topic == SelectionTopic {
		_, _ = f.read(SelectionKey(about.Subject, other, about.Constraint), &s) // a malformed fact selects nothing
	}
	return s.Version
}
