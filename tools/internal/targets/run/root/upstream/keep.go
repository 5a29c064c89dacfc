package upstream

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path/filepath"

	ctyjson "github.com/zclconf/go-cty/cty/json"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
)

// KeepVariables gives a plan the values of the one that it replaces, where nothing assigns the variable. A saved plan is
// made again after its upstream roots are applied, possibly in a job that lacks the variables of planning. It must follow Bind.
func KeepVariables(s *session.Session, planned map[string]json.RawMessage) error {
	if len(planned) == 0 {
		return nil
	}
	declared, err := s.Variables()
	if err != nil {
		return err
	}
	public := map[string]json.RawMessage{}
	for name, value := range planned {
		switch variable, isDeclared := declared[name]; {
		case !isDeclared, variable.Assigned, hasValue(variable, value):
		case variable.Sensitive:
			text, err := environmentValue(variable, value)
			if err != nil {
				return fmt.Errorf("variable %q of the saved plan: %w", name, err)
			}
			s.Runner.Environ = s.Runner.Environ.With("TF_VAR_"+name, text)
		default:
			public[name] = value
		}
	}
	file := filepath.Join(s.Target.Scratch, "planned.tfvars.json")
	s.Runner.Variables.Planning = append([]string{file}, s.Runner.Variables.Planning...)
	return fsutil.SaveJSON(file, public)
}

func hasValue(variable config.Variable, value json.RawMessage) bool {
	text, err := ctyjson.SimpleJSONValue{Value: variable.Value}.MarshalJSON()
	return err == nil && bytes.Equal(text, value)
}
