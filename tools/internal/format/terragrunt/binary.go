package terragrunt

import (
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
)

// OtherBinary returns the terraform_binary of the unit in an absolute directory, unless it has none, or the last part of that path is
// the name of a tool. Text is that part. No such value is locked, so get_env returns what LookupEnv has, or else its default.
func (e *Evaluator) OtherBinary(dir string, tool provider.Tool) (_ Value, isOther bool) {
	if e.env = processEnv; e.LookupEnv == nil {
		e.env = defaultEnv
	}
	defer func() { e.env = unknownEnv }()
	s, err := e.openUnit(dir)
	if err != nil { // Terragrunt reports an invalid unit
		return Value{}, false
	}
	s.overrides = s.readAutoinclude()
	for _, layer := range slices.Backward(s.layers()) {
		if !layer.isMerged || layer.scope == nil {
			continue
		}
		f := layer.scope.fieldsOf(layer.scope.blocks[0])["terraform_binary"]
		switch v := f.text(); {
		case v.Unknown.IsSet():
			return v, programName(f.outline()) != string(tool)
		case v.Text != "": // an empty one overrides nothing
			v.Text = programName(v.Text)
			return v, v.Text != string(tool)
		}
	}
	return Value{}, false
}

func programName(path string) string {
	return strings.TrimSuffix(path[strings.LastIndexAny(path, `/\`)+1:], ".exe")
}
