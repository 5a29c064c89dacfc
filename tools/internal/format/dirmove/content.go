package dirmove

import (
	"bytes"
	"maps"
	"path"
	"strings"
	"unicode"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/gohcl"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	hcljson "github.com/hashicorp/hcl/v2/json"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// Content is what a directory is recognized by.
type Content struct {
	objects set // its resources and module calls
	code    set // the lines of its configuration, or else of its other files
	all     set // also the lines of its BUILD, variable and backend files
}

type set map[string]bool

// NewContent summarizes the files of one directory, given by name.
func NewContent(files map[string][]byte, tool provider.Tool) Content {
	c := Content{objects: set{}, code: set{}, all: set{}}
	for name, text := range files {
		text = bytes.TrimPrefix(text, []byte(textfile.BOM))
		lines := linesOf(text)
		maps.Copy(c.all, lines)
		if config.IsConfiguration(name, tool) {
			maps.Copy(c.code, lines)
			maps.Copy(c.objects, objectsOf(name, text))
		}
	}
	if len(c.code) == 0 {
		c.code = c.all
	}
	return c
}

// Described is the content of a directory whose files are unavailable. It resembles only one with the same description.
func Described(description string) Content {
	s := set{description: true}
	return Content{objects: s, code: s, all: s}
}

// minOverlap is also the threshold of Git's rename detection.
const minOverlap = 0.5

// resembles reports whether one directory can be an edited version of the other. Unrelated root modules share most lines of their
// terraform and provider blocks, so they also have to manage the same objects.
func (c Content) resembles(other Content) bool {
	return overlap(c.objects, other.objects) >= minOverlap && overlap(c.code, other.code) >= minOverlap
}

// SharesObjects reports whether two directories manage mostly the same resources and modules, however they are written.
func (c Content) SharesObjects(other Content) bool {
	return len(c.objects) > 0 && overlap(c.objects, other.objects) >= minOverlap
}

// overlap is 1 for equal sets and 0 for disjoint ones.
func overlap(a, b set) float64 {
	if len(a)+len(b) == 0 {
		return 1
	}
	shared := 0
	for element := range a {
		if b[element] {
			shared++
		}
	}
	return float64(2*shared) / float64(len(a)+len(b))
}

// linesOf returns the lines without their spacing, apart from those that are only punctuation.
func linesOf(text []byte) set {
	lines := set{}
	for line := range strings.Lines(string(text)) {
		if strings.ContainsFunc(line, unicode.IsLetter) {
			lines[strings.Join(strings.Fields(line), "")] = true
		}
	}
	return lines
}

var (
	objectSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
		{Type: "resource", LabelNames: []string{"type", "name"}},
		{Type: "module", LabelNames: []string{"name"}},
		{Type: "moved"},
	}}
	argumentSchema = &hcl.BodySchema{Attributes: []hcl.AttributeSchema{{Name: "source"}, {Name: "from"}}}
)

// objectsOf returns the resources that a file has or has had, and the modules that it calls. An invalid file gives what can be parsed.
func objectsOf(name string, text []byte) set {
	file := parse(name, text)
	if file == nil {
		return nil
	}
	objects := set{}
	content, _, _ := file.Body.PartialContent(objectSchema)
	for _, block := range content.Blocks {
		arguments, _, _ := block.Body.PartialContent(argumentSchema)
		switch block.Type {
		case "resource":
			objects[strings.Join(block.Labels, ".")] = true
		case "module":
			objects["module "+calledModule(arguments.Attributes["source"])] = true
		case "moved":
			objects[formerResource(arguments.Attributes["from"])] = true
		}
	}
	delete(objects, "")
	return objects
}

// parse returns nil for a file that exceeds the limits of the parser.
func parse(name string, text []byte) (file *hcl.File) {
	switch {
	case path.Ext(name) != ".json" && textfile.CheckHCL(text) == nil:
		file, _ = hclsyntax.ParseConfig(text, name, hcl.InitialPos)
	case path.Ext(name) == ".json" && textfile.CheckHCLJSON(text) == nil:
		file, _ = hcljson.Parse(text, name)
	}
	return file
}

// calledModule returns a source without what a move or an upgrade changes about it.
func calledModule(attribute *hcl.Attribute) (source string) {
	if attribute != nil {
		_ = gohcl.DecodeExpression(attribute.Expr, nil, &source) // it need not be static
	}
	source, _, _ = strings.Cut(source, "?")
	if strings.HasPrefix(source, ".") {
		return path.Base(source)
	}
	return source
}

// formerResource returns TYPE.NAME of the `from` argument of a moved block, or "".
func formerResource(from *hcl.Attribute) string {
	if from == nil {
		return ""
	}
	steps, _ := hcl.AbsTraversalForExpr(from.Expr)
	if len(steps) < 2 || steps.RootName() == "module" {
		return ""
	}
	name, _ := steps[1].(hcl.TraverseAttr)
	return steps.RootName() + "." + name.Name
}
