package gather

import (
	"path/filepath"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// The data source and resource of hashicorp/archive, and its argument that names the file it writes.
const (
	ArchiveType = "archive_file"
	ArchivePath = "output_path"
)

var archiveSchema = &hcl.BodySchema{Attributes: []hcl.AttributeSchema{{Name: ArchivePath}}}

// readArchive notes which file an archive_file block writes.
func (m *module) readArchive(block *hcl.Block) {
	content, _, _ := block.Body.PartialContent(archiveSchema)
	attribute := content.Attributes[ArchivePath]
	if attribute == nil {
		return
	}
	var outermost hclsyntax.Expression // in native syntax, even if the file is JSON
	visitExpression(attribute.Expr, func(node hclsyntax.Node) {
		if outermost == nil {
			outermost, _ = node.(hclsyntax.Expression)
		}
	})
	if outermost != nil {
		m.archives = append(m.archives, outermost)
	}
}

// addArchives evaluates the archive paths of a module instance.
func (r *root) addArchives(m *module, s *scope) {
	for _, expr := range m.archives {
		name, _ := s.knownPath(templateParts(expr), false)
		if name == "" { // probably below path.module, as in format("%s/%s.zip", path.module, each.key)
			name = s.dir
		}
		if !filepath.IsAbs(name) {
			name = filepath.Join(r.dir, name)
		}
		r.archives = append(r.archives, filepath.Clean(name))
	}
}
