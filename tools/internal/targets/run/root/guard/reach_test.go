package guard

import (
	"errors"
	"testing"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// Read in the wrong place, a left state would seem empty, and the plan would create its resources again.
func TestLeftStatesThatMustNotBeRead(t *testing.T) {
	pg := func(database, schema string) tfcli.Backend {
		return tfcli.Backend{Type: "pg", Config: tfcli.Settings{"conn_str": "postgres://" + database, "schema_name": schema}}
	}
	hosted := func(name string) tfcli.Backend {
		return tfcli.Backend{Type: tfcli.Remote, Config: tfcli.Settings{"organization": "acme", "workspaces": map[string]any{"name": name}}}
	}
	for name, c := range map[string]struct {
		own, left tfcli.Backend
		want      error
	}{
		"another schema":     {pg("db.example/a", "new"), pg("db.example/a", "old"), nil},
		"another database":   {pg("db.example/a", "new"), pg("db.example/b", "old"), errOtherServer},
		"another server":     {pg("db.example/a", "new"), pg("other.example/a", "old"), errOtherServer},
		"a hosted workspace": {hosted("new"), hosted("old"), errHosted},
	} {
		root := &target.Root{Source: t.TempDir(), Store: target.NewStore(t.TempDir(), "//live:prod")}
		if err := tfcli.WriteRecord(root.Store.Data(tfcli.RecordFile), c.own); err != nil {
			t.Fatal(err)
		}
		plans := NewPlans(t.Context(), &backend.Binding{Target: root}, nil)
		left := inventory.Left{State: stateaddr.Of(c.left, stateaddr.Context{Workspace: tfcli.DefaultWorkspace})}
		if got := plans.locate(left).obstacle; !errors.Is(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
