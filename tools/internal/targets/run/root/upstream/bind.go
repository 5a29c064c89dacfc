package upstream

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/zclconf/go-cty/cty"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

func (r Received) writeFile(t *target.Root) error {
	values := map[string]json.RawMessage{}
	for name, output := range r.values {
		if !output.Sensitive {
			values[name] = output.Value
		}
	}
	if len(values) == 0 {
		return nil
	}
	return fsutil.SaveJSON(t.UpstreamFile(), values)
}

// Bind checks the variables of tfvars_from, and adds the sensitive values to the session's environment. Diagnostics would
// quote the lines of a variable file.
func (r Received) Bind(s *session.Session) error {
	s.UpstreamDigest = r.digest
	if len(r.values) == 0 {
		return nil
	}
	t := s.Target
	o := config.Options{Tool: t.Tool, Base: t.Checkout}
	for _, file := range t.VarPaths {
		o.Inputs.Arguments = append(o.Inputs.Arguments, config.Argument{File: file})
	}
	declared, err := config.ReadVariables(s.Dir.Path(), o)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(r.values)) {
		if err := bind(s, name, declared, r.values[name]); err != nil {
			return fmt.Errorf("tfvars_from of %s: variable %q: %w", t.Label, name, err)
		}
	}
	return nil
}

func bind(s *session.Session, name string, declared map[string]config.Variable, output tfcli.Output) error {
	variable, isDeclared := declared[name]
	_, isStatic := s.Config.Static[name]
	switch {
	case !isDeclared:
		return errors.New("the module does not declare it. Add a variable block, or remove the entry")
	case isStatic:
		return errors.New("init needs its value. Set it in tfvars or the environment instead")
	case !output.Sensitive:
		return nil
	case !variable.Sensitive:
		return errors.New("the output is sensitive, and the plan would print it. Add `sensitive = true` to the variable")
	case variable.Assigned:
		return errors.New("a variable file would override the sensitive output. Remove the variable from that file")
	case s.Backend.Written().Type == tfcli.Remote:
		return errors.New("the remote backend would upload the sensitive output in a file. Use a cloud block or a workspace variable")
	}
	text, err := environmentValue(variable, output.Value)
	if err != nil {
		return err
	}
	s.Runner.Environ = s.Runner.Environ.With("TF_VAR_"+name, text)
	return nil
}

func environmentValue(variable config.Variable, encoded json.RawMessage) (string, error) {
	var value ctyjson.SimpleJSONValue
	switch err := value.UnmarshalJSON(encoded); {
	case err != nil:
		return "", err
	case variable.Parsed:
	case !value.Type().IsPrimitiveType():
		return "", errors.New("the output is a collection or an object. Give the variable that type, or `type = any`")
	case value.Type() == cty.String:
		return value.AsString(), nil
	}
	return tfcli.Expression(encoded), nil
}
