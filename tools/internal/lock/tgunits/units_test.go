package tgunits_test

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/lock/tgunits"
	"rules_tf_mirror/tools/internal/support/textfile"
	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

func TestTerragruntUnitGetsNoRoot(t *testing.T) {
	c := NewCheckout(t, Files{"db/main.tf": StateAt("db"), "db/terragrunt.hcl": ""})
	c.Sync()
	c.Roots("db", "")
	c.Write(Files{"BUILD.bazel": "# gazelle:tf_root db\n"})
	c.Sync()
	c.Roots("db", "", "tf")
}

func TestNewUnitPastALimitFails(t *testing.T) {
	large := strings.Repeat(" ", textfile.MaxBytes+1)
	for name, c := range map[string]struct {
		files  Files
		failed int
	}{
		"its size":         {Files{"u/terragrunt.hcl": large}, 1},
		"its nesting":      {Files{"u/terragrunt.hcl": "a = " + strings.Repeat("[", 1001) + strings.Repeat("]", 1001)}, 1},
		"an included file": {Files{"u/terragrunt.hcl": `include { path = "../root.hcl" }`, "root.hcl": large}, 1},
		"a stack file":     {Files{"s/terragrunt.stack.hcl": large}, 1},
		"another file":     {Files{"u/terragrunt.hcl": "", "u/main.tf": "", "other.hcl": large}, 0},
		"a template":       {Files{"u/terragrunt.hcl": "{{ .Name }}"}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			checkout := NewCheckout(t, c.files)
			checkout.Sync()
			units, err := tgunits.Read(t.Context(), checkout.Last.Tree, tgunits.Options{Patterns: buildtree.Patterns{"."}}, &buildtree.Findings{})
			Check(t, err)
			failed := 0
			for _, consumer := range units.Consumers {
				failed += len(consumer.Config.Errors)
			}
			if failed != c.failed {
				t.Errorf("got %d errors, want %d", failed, c.failed)
			}
		})
	}
}
