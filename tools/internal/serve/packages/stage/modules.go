package stage

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
)

// ModulesFile is where terraform records the modules that it has installed, below its data folder.
const ModulesFile = "modules/modules.json"

// DataFolder is where modules.json is beside the configuration.
const DataFolder = ".terraform"

// LockFile is the name of a dependency lock file.
const LockFile = ".terraform.lock.hcl"

// ParseCall returns the parsed source of a module call. It fails if the source is invalid or not known statically, if the call's name
// cannot be a directory's, or if installed shows that the module calls itself.
func ParseCall(call config.Call, tool provider.Tool, installed []config.ModuleEntry) (source module.Source, err error) {
	if call.Source == "" && call.Function != "" {
		return source, errors.New("the module is not locked: " + call.FunctionAdvice())
	}
	if call.Source == "" {
		return source, errors.New("the source is not known statically. Give its variables a value, or use a literal string. " +
			"For a module's tests, the value must be a default or in an automatically loaded variable file")
	}
	if strings.ContainsAny(call.Key, `/\`) || strings.Trim(call.Key, ".") == "" {
		return source, errors.New("invalid module name")
	}
	if source, err = module.ParseSource(call.Source, tool); err != nil {
		return source, err
	}
	if isCalledBy(source, call, installed) {
		return source, errors.New("the module calls itself recursively")
	}
	return source, nil
}

// isCalledBy reports whether a call is nested below an installed module that has the same source, and a version that the call allows.
// Installing such a call would never end.
func isCalledBy(source module.Source, call config.Call, installed []config.ModuleEntry) bool {
	return slices.ContainsFunc(installed, func(r config.ModuleEntry) bool {
		return r.Source == source.ForTool() && strings.HasPrefix(call.Key, r.Key+".") &&
			(r.Version == "" || moduleRequirement(source.Package, strings.TrimSpace(call.Version)).Allows(r.Version))
	})
}

// ModuleRefusal returns, as an error, the reason of the refusal that has this source and exactly this constraint. It returns nil if there
// is none.
func ModuleRefusal(refusals []RefusedModule, source module.Source, constraint string, tool provider.Tool) error {
	for _, refused := range refusals {
		if other, err := module.ParseSource(refused.Source, tool); err == nil && other.Package == source.Package &&
			refused.Version == constraint {
			return errors.New(refused.Reason)
		}
	}
	return nil
}

// ModuleTag returns the line `tf.module(…)` with which MODULE.bazel would lock a source and its optional constraint.
func ModuleTag(source module.Source, constraint string, tool provider.Tool) string {
	if constraint == "" {
		return fmt.Sprintf("tf.module(source = %q)", source.Short(tool))
	}
	return fmt.Sprintf("tf.module(source = %q, version = %q)", source.Short(tool), constraint)
}

// FormatRecords returns the modules.json that Terraform would write for records: sorted by key, and with an entry for the root module
// (R-MOD-37 and R-MOD-41).
func FormatRecords(records []config.ModuleEntry) []byte {
	all := append([]config.ModuleEntry{{Dir: "."}}, records...)
	slices.SortFunc(all, func(a, b config.ModuleEntry) int { return strings.Compare(a.Key, b.Key) })
	text, _ := json.Marshal(map[string]any{"Modules": all}) // strings always encode
	return text
}
