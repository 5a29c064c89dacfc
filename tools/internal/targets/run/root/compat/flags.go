package compat

import (
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

// Flags returns the flags that a plan of format generation 3 or earlier may have had, which its record lacks. variables are those
// of a run without flags. In doubt it names -var.
func Flags(record savedplan.Description, plan tfcli.PlanFile, variables map[string]config.Variable) (flags savedplan.Flags) {
	for _, name := range plan.Flags {
		flags = append(flags, savedplan.Flag{Name: name})
	}
	if len(record.Arguments) > 0 {
		return append(flags, savedplan.Flag{Name: "var-file"})
	}
	if !plan.Readable || !haveValues(variables, plan.Variables) {
		return append(flags, savedplan.Flag{Name: "var"})
	}
	return flags
}

func haveValues(variables map[string]config.Variable, values map[string]cty.Value) bool {
	for name, planned := range values {
		now, isDeclared := variables[name]
		if !isDeclared {
			continue
		}
		if converted, err := convert.Convert(planned, now.Value.Type()); err != nil || !converted.RawEquals(now.Value) {
			return false
		}
	}
	return true
}
