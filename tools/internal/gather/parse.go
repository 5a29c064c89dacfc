package gather

import (
	"os"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/hcl/v2/json"
)

// parse reads a file in native or JSON syntax. It reports errors and returns nil if there are any.
func (g *gatherer) parse(path string) *hcl.File {
	text, err := os.ReadFile(path)
	if err != nil {
		g.unreadable(path, err)
		return nil
	}
	var f *hcl.File
	var diags hcl.Diagnostics
	if strings.HasSuffix(path, ".json") {
		f, diags = json.Parse(text, path)
	} else {
		f, diags = hclsyntax.ParseConfig(text, path, hcl.InitialPos)
	}
	if g.diags = append(g.diags, diags...); diags.HasErrors() {
		return nil
	}
	return f
}
