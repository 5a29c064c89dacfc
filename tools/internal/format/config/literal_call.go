package config

import (
	"github.com/hashicorp/hcl/v2"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/hclfile"
)

// LiteralCall returns the source and version of a module block in the text of a file. ok is false if the file lacks that block, or if the
// block computes either argument.
func LiteralCall(text []byte, file, name string) (m fact.Module, ok bool) {
	parsed, _ := hclfile.ParseText(string(text), file)
	if parsed == nil {
		return m, false
	}
	schema := &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "module", LabelNames: []string{"name"}}}}
	content, _, _ := parsed.Body.PartialContent(schema)
	for _, block := range content.Blocks {
		if arguments, _ := block.Body.JustAttributes(); block.Labels[0] == name && arguments["source"] != nil {
			if m.Source, ok = hclfile.Literal(arguments["source"].Expr); ok && arguments["version"] != nil {
				m.Version, ok = hclfile.Literal(arguments["version"].Expr)
			}
		}
	}
	return m, ok
}
