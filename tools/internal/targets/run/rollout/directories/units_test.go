package directories

import (
	"encoding/json"
	"testing"

	"rules_tf_mirror/tools/internal/format/tfcli"
)

func TestMergedOutput(t *testing.T) {
	outputs := tfcli.Outputs{"id": {Value: []byte(`"real"`)}, "zones": {Value: []byte(`{"a": {"id": "real"}}`)}}
	for _, c := range []struct{ strategy, mocks, want string }{
		{"no_merge", `{"subnets": ["mock"]}`, ""},
		{"shallow", `{"id": "mock", "subnets": ["mock"]}`, "subnets"},
		{"shallow", `{"id": "mock", "zones": {"b": {}}}`, ""},
		{"deep_map_only", `{"id": "mock", "zones": {"a": {"id": "mock"}}}`, ""},
		{"deep_map_only", `{"zones": {"a": {"range": "mock"}}}`, "zones"},
	} {
		dep := dependency{Strategy: c.strategy}
		expectSame(t, "valid", json.Unmarshal([]byte(c.mocks), &dep.Mocks), nil)
		expectSame(t, c.strategy+" with "+c.mocks, dep.mergedOutput(outputs), c.want)
		dep.MockCommands = []string{"init", "validate"}
		expectSame(t, "mocks for other commands", dep.mergedOutput(outputs), "")
	}
}
