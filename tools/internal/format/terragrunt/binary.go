package terragrunt

import (
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
)

// Binary is the terraform_binary of a unit. Text is the last part of that path.
type Binary struct {
	Value
	IsOther     bool // it is set, and may name another program than the tool
	MayBeHidden bool // an include that cannot be evaluated may set or override it
}

// OtherBinary is BinaryIn for the unit in an absolute directory.
func (e *Evaluator) OtherBinary(dir string, tool provider.Tool) (_ Value, isOther bool) {
	b := e.BinaryIn(e.unitFile(dir), tool)
	return b.Value, b.IsOther
}

// BinaryIn evaluates the unit in an absolute file. No such value is locked, so get_env returns what LookupEnv has, or else its default.
func (e *Evaluator) BinaryIn(file string, tool provider.Tool) (b Binary) {
	if e.env = processEnv; e.LookupEnv == nil {
		e.env = defaultEnv
	}
	defer func() { e.env = unknownEnv }()
	s, err := e.openUnit(file)
	if err != nil { // Terragrunt reports an invalid unit
		return b
	}
	s.overrides = s.readAutoinclude()
	for _, layer := range slices.Backward(s.layers()) {
		b.MayBeHidden = b.MayBeHidden || layer.isMerged && layer.scope == nil
		if !layer.isMerged || layer.scope == nil {
			continue
		}
		f := layer.scope.fieldsOf(layer.scope.blocks[0])["terraform_binary"]
		switch v := f.text(); {
		case v.Unknown.IsSet():
			b.Value, b.IsOther = v, programName(f.outline()) != string(tool)
			return b
		case v.Text != "": // an empty one overrides nothing
			v.Text = programName(v.Text)
			b.Value, b.IsOther = v, v.Text != string(tool)
			return b
		}
	}
	return b
}

func programName(path string) string {
	return strings.TrimSuffix(path[strings.LastIndexAny(path, `/\`)+1:], ".exe")
}
