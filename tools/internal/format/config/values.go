package config

import (
	"errors"
	"os"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/hcl/v2/json"
	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/support/textfile"
)

// bodyValues evaluates the arguments of a body. A nested block becomes an object, as in JSON syntax.
func bodyValues(body hcl.Body, evaluate func(hcl.Expression) cty.Value) map[string]cty.Value {
	values := map[string]cty.Value{}
	attributes, _ := body.JustAttributes() // which reports the blocks
	for name, attribute := range attributes {
		values[name] = evaluate(attribute.Expr)
	}
	if native, ok := body.(*hclsyntax.Body); ok {
		for _, nested := range native.Blocks {
			values[nested.Type] = cty.ObjectVal(bodyValues(nested.Body, evaluate))
		}
	}
	return values
}

// CheckVariableFile returns why the tools cannot read a variable file. It passes over a pipe, which can be read only once,
// and over a file beyond the limits of package textfile.
func CheckVariableFile(path string) error {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return err
	case info.IsDir():
		return errors.New(path + " is a directory")
	case !info.Mode().IsRegular(), info.Size() > textfile.MaxJSONBytes:
		return nil
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := textfile.CheckEncoding(text); err != nil {
		return errors.New(path + ": " + err.Error())
	}
	var f *hcl.File
	var diags hcl.Diagnostics
	switch isJSON := strings.HasSuffix(path, ".json"); {
	case isJSON && textfile.CheckHCLJSON(text) == nil:
		f, diags = json.Parse(text, path)
	case !isJSON && textfile.CheckHCL(text) == nil:
		f, diags = hclsyntax.ParseConfig(text, path, hcl.InitialPos)
	default:
		return nil
	}
	if !diags.HasErrors() {
		_, diags = f.Body.JustAttributes()
	}
	if diags.HasErrors() { // the detail may quote a value
		return errors.New(diags[0].Subject.String() + ": " + diags[0].Summary)
	}
	return nil
}
