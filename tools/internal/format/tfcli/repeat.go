package tfcli

import (
	"encoding/json"

	"github.com/hashicorp/go-version"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"rules_tf_mirror/tools/internal/format/provider"
)

// VariablesToRepeat returns the values that `apply FILE` must get as its last -var-file, or none.
//
// From 1.11, OpenTofu reads terraform.tfvars and TF_VAR_* again, and refuses the plan if its -var or -var-file has overridden one of their
// values. show returns the plan's JSON. It is called only for an encrypted plan, because it starts the providers.
func VariablesToRepeat(tool provider.Tool, file string, show func() ([]byte, error)) (map[string]json.RawMessage, error) {
	if tool != provider.OpenTofu {
		return nil, nil
	}
	if IsEncryptedPlan(file) {
		text, err := show()
		if err != nil {
			return nil, err
		}
		return variablesToRepeatIn(text)
	}
	plan := ReadPlan(file)
	if !comparesVariables(plan.Release) {
		return nil, nil
	}
	values := map[string]json.RawMessage{}
	for name, value := range plan.Variables {
		var err error
		if values[name], err = (ctyjson.SimpleJSONValue{Value: value}).MarshalJSON(); err != nil {
			return nil, err
		}
	}
	return values, nil
}

// variablesToRepeatIn omits the ephemeral variables. The JSON shows their defaults, which must not override what the apply gets.
func variablesToRepeatIn(text []byte) (map[string]json.RawMessage, error) {
	var plan struct {
		Release       string `json:"terraform_version"`
		Variables     map[string]struct{ Value json.RawMessage }
		Configuration struct {
			Root struct {
				Variables map[string]struct{ Ephemeral bool }
			} `json:"root_module"`
		}
	}
	if err := json.Unmarshal(text, &plan); err != nil || !comparesVariables(plan.Release) {
		return nil, err
	}
	values := map[string]json.RawMessage{}
	for name, variable := range plan.Variables {
		if !plan.Configuration.Root.Variables[name].Ephemeral {
			values[name] = variable.Value
		}
	}
	return values, nil
}

// comparesVariables reports whether a release of OpenTofu does so. Some older ones refuse any -var-file beside a plan.
func comparesVariables(release string) bool {
	v, err := version.NewVersion(release)
	return err == nil && v.Core().GreaterThanOrEqual(version.Must(version.NewVersion("1.11.0")))
}
