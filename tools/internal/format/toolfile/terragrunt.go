package toolfile

import (
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclparse"
	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/textfile"
)

const (
	binaryAttribute = "terraform_binary"

	// TerragruntVersionFile is that of tgenv and tenv.
	TerragruntVersionFile = ".terragrunt-version"

	// terragrunt is the Tool only of the choices that TerragruntInDir returns.
	terragrunt provider.Tool = "terragrunt"
)

// TerragruntInDir is InDir for the version of Terragrunt. It returns the choice of every file, since they may disagree.
func TerragruntInDir(top, dir string) ([]Choice, error) {
	all := append([]format{{TerragruntVersionFile, parseSingle(terragrunt)}}, formats...)
	return readAll(top, dir, all, func(c Choice) bool { return c.Tool == terragrunt })
}

// TerragruntAtTop is AtTop for the version of Terragrunt.
func TerragruntAtTop(top string) ([]Choice, error) { return nearest(top, TerragruntInDir) }

// InTerragruntFile returns the tool that a literal terraform_binary names. An invalid file names none: locking reports its errors.
func InTerragruntFile(top, name string) (Choice, bool) {
	choices, _ := read(top, name, func(text string) ([]Choice, error) {
		if tool, ok := toolNamed(literalBinary(name, text)); ok && tool != terragrunt {
			return []Choice{{Tool: tool}}, nil
		}
		return nil, nil
	})
	if len(choices) == 0 {
		return Choice{}, false
	}
	return choices[0], true
}

func literalBinary(name, text string) string {
	check, parse := textfile.CheckHCL, hclparse.NewParser().ParseHCL
	if strings.HasSuffix(name, ".json") {
		check, parse = textfile.CheckHCLJSON, hclparse.NewParser().ParseJSON
	}
	if !strings.Contains(text, binaryAttribute) || check([]byte(text)) != nil {
		return ""
	}
	file, diags := parse([]byte(text), name)
	if diags.HasErrors() {
		return ""
	}
	content, _, _ := file.Body.PartialContent(&hcl.BodySchema{Attributes: []hcl.AttributeSchema{{Name: binaryAttribute}}})
	attribute := content.Attributes[binaryAttribute]
	if attribute == nil {
		return ""
	}
	value, diags := attribute.Expr.Value(nil)
	if diags.HasErrors() || value.Type() != cty.String || value.IsNull() {
		return ""
	}
	return value.AsString()
}
