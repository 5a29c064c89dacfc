package config

import (
	"errors"
	"os"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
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

// CheckVariableFile returns why a variable file cannot be read. It passes over a pipe, which can be read only once.
func CheckVariableFile(path string) error {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return err
	case info.IsDir():
		return errors.New(path + " is a directory")
	case !info.Mode().IsRegular():
		return nil
	}
	text, err := readChecked(path)
	if err != nil {
		return err
	}
	f, diags := parseText(text, path)
	if !diags.HasErrors() {
		_, diags = f.Body.JustAttributes()
	}
	if diags.HasErrors() { // the detail may quote a value
		return errors.New(diags[0].Subject.String() + ": " + diags[0].Summary)
	}
	return nil
}

// ExceededLimit returns the limit that a variable file or a backend configuration file exceeds, or nil.
func ExceededLimit(path string) error {
	if limit, ok := errors.AsType[textfile.LimitError](CheckVariableFile(path)); ok {
		return limit
	}
	return nil
}
