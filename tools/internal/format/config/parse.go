package config

import (
	"io/fs"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/hcl/v2/json"

	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// parse reads a file in native or JSON syntax. It reports errors and returns nil if there are any.
func (g *gatherer) parse(path string) *hcl.File {
	text, err := readChecked(path)
	if err != nil {
		g.unreadable(path, err)
		return nil
	}
	f, diags := parseText(text, path)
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

// readChecked reads a file, and checks its encoding and limits. An error is an *fs.PathError.
func readChecked(path string) ([]byte, error) {
	text, err := textfile.Read(path)
	if err != nil {
		return nil, err
	}
	check := textfile.CheckHCL
	if strings.HasSuffix(path, ".json") {
		check = textfile.CheckHCLJSON
	}
	if err := check(text); err != nil {
		return nil, &fs.PathError{Op: "read", Path: path, Err: err}
	}
	return text, nil
}

func parseText(text []byte, path string) (*hcl.File, hcl.Diagnostics) {
	if strings.HasSuffix(path, ".json") {
		return json.Parse(text, path)
	}
	return hclsyntax.ParseConfig(text, path, hcl.InitialPos)
}
