package fileref

import (
	"bytes"
	"path"
	"path/filepath"
	"slices"

	"github.com/bmatcuk/doublestar/v4"
	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/hclfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// SweepExpression is a call of fileset, or the source_dir of an archive_file. Both read files that the configuration does not name.
type SweepExpression struct {
	dir      pathExpression
	excludes hcl.Expression // of an archive; may be nil
}

var (
	resourceSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
		{Type: "data", LabelNames: []string{"type", "name"}}, {Type: "resource", LabelNames: []string{"type", "name"}},
	}}
	archiveSchema = &hcl.BodySchema{Attributes: []hcl.AttributeSchema{{Name: "source_dir"}, {Name: "excludes"}}}
)

// FindSweeps returns those of a file. Most files have none, which a search of their text shows.
func FindSweeps(f *hcl.File) (found []SweepExpression) {
	if bytes.Contains(f.Bytes, []byte("fileset")) {
		for _, e := range findPaths(f) {
			if e.pattern != nil {
				found = append(found, SweepExpression{dir: e})
			}
		}
	}
	if !bytes.Contains(f.Bytes, []byte("source_dir")) {
		return found
	}
	content, _, _ := f.Body.PartialContent(resourceSchema)
	for _, block := range content.Blocks {
		archive, _, _ := block.Body.PartialContent(archiveSchema)
		if block.Labels[0] != "archive_file" || archive.Attributes["source_dir"] == nil {
			continue
		}
		dir := hclfile.Native(archive.Attributes["source_dir"].Expr)
		if dir == nil { // in JSON, it is no string
			continue
		}
		e := SweepExpression{dir: pathExpression{parts: templateParts(dir)}}
		if excludes := archive.Attributes["excludes"]; excludes != nil {
			e.excludes = excludes.Expr
		}
		found = append(found, e)
	}
	return found
}

// Sweep is an evaluated SweepExpression.
type Sweep struct {
	files    Path     // its Name is absolute
	excludes []string // patterns of files and directories below that
}

// Evaluate returns the sweeps of a module instance whose directory and pattern are known. root is the absolute working directory.
func (e SweepExpression) Evaluate(instance Scope, root string, tool provider.Tool) (sweeps []Sweep) {
	for _, s := range (scope{instance}).iterations(e.dir.loops) {
		dir, isComplete := s.knownPath(e.dir.parts, false)
		pattern, isKnown := "**", true
		if e.dir.pattern != nil {
			pattern, isKnown = s.Text(e.dir.pattern)
		}
		if isComplete && isKnown {
			files := Path{Name: filepath.ToSlash(fsutil.Absolute(root, dir)), Glob: canonicalPattern(pattern, tool)}
			sweeps = append(sweeps, Sweep{files, s.knownStrings(e.excludes)})
		}
	}
	return sweeps
}

// knownStrings returns the elements of a collection that are known.
func (s scope) knownStrings(collection hcl.Expression) (texts []string) {
	if collection == nil {
		return nil
	}
	elements := s.Evaluate(collection)
	if !elements.IsKnown() || elements.IsNull() || !elements.CanIterateElements() {
		return nil
	}
	for _, element := range elements.Elements() {
		if element.IsKnown() && !element.IsNull() && element.Type() == cty.String {
			texts = append(texts, element.AsString())
		}
	}
	return texts
}

// Reads reports whether the sweep includes the file at an absolute path.
func (s Sweep) Reads(file string) bool {
	if !s.files.MayRead(file) {
		return false
	}
	name := fsutil.Relative(s.files.Name, file)
	return !slices.ContainsFunc(s.excludes, func(pattern string) bool {
		for at := name; at != path.Dir(at); at = path.Dir(at) {
			if isExcluded, _ := doublestar.Match(pattern, at); isExcluded {
				return true
			}
		}
		return false
	})
}
