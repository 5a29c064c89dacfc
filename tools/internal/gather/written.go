package gather

import (
	"path/filepath"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// Written is a file that a well-known resource or data source writes.
type Written struct {
	File       string // absolute; of a computed path, the directory that is known
	ByPlanning bool
}

// OutputArgument returns the argument that names the file which a "resource" or "data" block writes. It is empty for most types.
func OutputArgument(blockType, resourceType string) string {
	return outputArguments[blockType+" "+resourceType]
}

type writtenExpression struct {
	path       hclsyntax.Expression // in native syntax, even if the file is JSON
	byPlanning bool
}

// readWritten notes the argument of a block that names the file it writes.
func (m *module) readWritten(block *hcl.Block, argument string) {
	content, _, _ := block.Body.PartialContent(&hcl.BodySchema{Attributes: []hcl.AttributeSchema{{Name: argument}}})
	attribute := content.Attributes[argument]
	if attribute == nil {
		return
	}
	var outermost hclsyntax.Expression
	visitExpression(attribute.Expr, func(node hclsyntax.Node) {
		if outermost == nil {
			outermost, _ = node.(hclsyntax.Expression)
		}
	})
	if outermost != nil {
		m.written = append(m.written, writtenExpression{outermost, block.Type == "data"})
	}
}

// addWritten evaluates these paths for a module instance.
func (r *root) addWritten(m *module, s *scope) {
	for _, e := range m.written {
		name, _ := s.knownPath(templateParts(e.path), false)
		if name == "" { // probably below path.module, as in format("%s/%s.zip", path.module, each.key)
			name = s.dir
		}
		if !filepath.IsAbs(name) {
			name = filepath.Join(r.dir, name)
		}
		r.written = append(r.written, Written{filepath.Clean(name), e.byPlanning})
	}
}
