package config

import (
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/hcl/v2/json"

	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// parse reads a file in native or JSON syntax. It reports errors and returns nil if there are any.
func (g *gatherer) parse(path string) *hcl.File {
	isJSON, check := strings.HasSuffix(path, ".json"), textfile.CheckHCL
	if isJSON {
		check = textfile.CheckHCLJSON
	}
	text, err := textfile.Read(path)
	if err == nil {
		err = check(text)
	}
	if err != nil {
		g.unreadable(path, err)
		return nil
	}
	var f *hcl.File
	var diags hcl.Diagnostics
	if isJSON {
		f, diags = json.Parse(text, path)
	} else {
		f, diags = hclsyntax.ParseConfig(text, path, hcl.InitialPos)
	}
	if diags.HasErrors() {
		if conflict := git.FindConflict(text); conflict != nil {
			g.report(hcl.DiagError, hcl.Range{Filename: path, Start: hcl.Pos{Line: conflict.Line}}, git.Unresolved)
			return nil
		}
	}
	if g.diags = append(g.diags, diags...); diags.HasErrors() {
		return nil
	}
	return f
}
