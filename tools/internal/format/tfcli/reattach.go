package tfcli

import (
	"encoding/json"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/provider"
)

// ReattachVariable names providers that run outside of terraform's control.
const ReattachVariable = "TF_REATTACH_PROVIDERS"

// Reattached returns the sources of the providers in a value of ReattachVariable, sorted.
func Reattached(value string) []string {
	var attached map[string]json.RawMessage
	_ = json.Unmarshal([]byte(value), &attached) // terraform reports an invalid value
	return slices.Sorted(maps.Keys(attached))
}

// WithPlaceholders adds providers to a value of ReattachVariable, so that terraform neither looks for their packages nor
// hashes them. It cannot connect to them. An invalid value stays, for terraform to report.
func WithPlaceholders(value string, providers []provider.Address) string {
	all := map[string]json.RawMessage{}
	for _, a := range providers {
		all[a.String()] = json.RawMessage(`{"Protocol": "grpc", "Test": true, "Addr": {"Network": "unix", "String": "unused"}}`)
	}
	if value != "" && json.Unmarshal([]byte(value), &all) != nil {
		return value
	}
	text, _ := json.Marshal(all)
	return string(text)
}

// JoinReattached returns a value of ReattachVariable with the providers of two valid ones. Those of the second win.
func JoinReattached(first, second string) string {
	all := map[string]json.RawMessage{}
	_ = json.Unmarshal([]byte(first), &all) // it may be empty
	_ = json.Unmarshal([]byte(second), &all)
	text, _ := json.Marshal(all)
	return string(text)
}
