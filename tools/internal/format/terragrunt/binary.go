package terragrunt

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/shortcommand"
)

// Binary is the terraform_binary of a unit. Text is the last part of that path, or all of it for a script of the checkout.
type Binary struct {
	Value
	IsOther     bool // it is set, and may name another program than the tool
	MayBeHidden bool // an include that cannot be evaluated may set or override it
}

// OtherBinary is BinaryIn for the unit in an absolute directory.
func (e *Evaluator) OtherBinary(dir string, tool provider.Tool) (_ Value, isOther bool) {
	b := e.BinaryIn(e.unitFile(dir), e.top, tool)
	return b.Value, b.IsOther
}

// BinaryIn evaluates the unit in an absolute file. No such value is locked, so get_env returns what LookupEnv has, or else its default.
func (e *Evaluator) BinaryIn(file, checkout string, tool provider.Tool) (b Binary) {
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
			if !isOwnScript(v.Text, filepath.Dir(file), checkout) {
				v.Text = programName(v.Text)
			}
			b.Value, b.IsOther = v, v.Text != string(tool)
			return b
		}
	}
	return b
}

// isOwnScript reports whether a path leads from a unit's directory to a script in the checkout, other than a short command. Even if it has
// the tool's name, it may set variables or select the account.
func isOwnScript(program, dir, checkout string) bool {
	path := fsutil.RealPath(fsutil.Absolute(dir, program))
	if filepath.Base(program) == program || !fsutil.IsWithin(fsutil.RealPath(checkout), path) || shortcommand.Is(path) {
		return false
	}
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	start := make([]byte, len("#!"))
	_, err = io.ReadFull(file, start)
	return err == nil && string(start) == "#!"
}

func programName(path string) string {
	return strings.TrimSuffix(path[strings.LastIndexAny(path, `/\`)+1:], ".exe")
}
