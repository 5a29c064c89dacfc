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

// ParseCall returns the source of a call, or why no package can be installed for it below the installed ones.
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

// isCalledBy reports whether a call is below one of the same source, in a version that the call allows.
func isCalledBy(source module.Source, call config.Call, installed []config.ModuleEntry) bool {
	return slices.ContainsFunc(installed, func(r config.ModuleEntry) bool {
		return r.Source == source.ForTool() && strings.HasPrefix(call.Key, r.Key+".") &&
			(r.Version == "" || moduleRequirement(source.Package, strings.TrimSpace(call.Version)).Allows(r.Version))
	})
}

// ModuleRefusal returns why a call that MODULE.bazel or mirror_json names is unavailable, or nil.
func ModuleRefusal(refusals []RefusedModule, source module.Source, constraint string, tool provider.Tool) error {
	for _, refused := range refusals {
		if other, err := module.ParseSource(refused.Source, tool); err == nil && other.Package == source.Package &&
			refused.Version == constraint {
			return errors.New(refused.Reason)
		}
	}
	return nil
}

// ModuleTag returns the line of MODULE.bazel that locks a call.
func ModuleTag(source module.Source, constraint string, tool provider.Tool) string {
	if constraint == "" {
		return fmt.Sprintf("tf.module(source = %q)", source.Short(tool))
	}
	return fmt.Sprintf("tf.module(source = %q, version = %q)", source.Short(tool), constraint)
}

// FormatRecords returns the modules.json that terraform would write, with the root module (R-MOD-37 and R-MOD-41).
func FormatRecords(records []config.ModuleEntry) []byte {
	all := append([]config.ModuleEntry{{Dir: "."}}, records...)
	slices.SortFunc(all, func(a, b config.ModuleEntry) int { return strings.Compare(a.Key, b.Key) })
	text, _ := json.Marshal(map[string]any{"Modules": all}) // strings always encode
	return text
}
