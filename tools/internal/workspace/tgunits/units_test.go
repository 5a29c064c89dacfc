package tgunits_test

import (
	"testing"

	. "rules_tf_mirror/tools/internal/workspace/workspacetest"
)

func TestTerragruntUnitGetsNoRoot(t *testing.T) {
	c := NewCheckout(t, Files{"db/main.tf": StateAt("db"), "db/terragrunt.hcl": ""})
	c.Sync()
	c.Roots("db", "")
	c.Write(Files{"BUILD.bazel": "# gazelle:tf_root db\n"})
	c.Sync()
	c.Roots("db", "", "tf")
}
