package rootset_test

import (
	"strings"
	"testing"

	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

// newCDN has a committed root with a pin, whose configuration has then moved into a subdirectory.
func newCDN(t *testing.T, configuration string, edit func(*Checkout)) *Checkout {
	c := NewCheckout(t, Files{"cdn/main.tf": configuration, "cdn/core/README.md": ""})
	c.Sync()
	edit(c)
	c.Commit()
	c.Move("cdn/main.tf", "cdn/core/main.tf")
	return c
}

func TestFilesOfARootMoveDown(t *testing.T) {
	c := newCDN(t, StateAt("cdn")+`resource "random_pet" "a" {}`, func(c *Checkout) {
		c.Write(Files{"cdn/BUILD.bazel": strings.ReplaceAll(c.Read("cdn/BUILD.bazel"), "3.6.0", "3.1.3")})
		c.Sync()
	})
	c.SyncLeaving()
	c.Roots("cdn", "")
	c.Mentions(c.Read("cdn/core/BUILD.bazel"), "hashicorp/random:3.1.3")
	if roots := c.Inventory().Roots; len(roots) != 1 || roots[0].Label != "//cdn/core:tf" {
		t.Errorf("the inventory has %v", roots)
	}
	c.ExpectOutOfDate()
}

func TestEmptiedRootStaysIfItHasSomethingToLose(t *testing.T) {
	for name, test := range map[string]struct {
		configuration string
		edit          func(*Checkout)
	}{
		"a local state": {"terraform {\n  backend \"local\" {}\n}\n", func(*Checkout) {}},
		"an attribute":  {StateAt("cdn"), func(c *Checkout) { c.Replace("cdn/BUILD.bazel", `name = "tf",`, `name = "tf", tags = ["a"],`) }},
		"a reference":   {StateAt("cdn"), func(c *Checkout) { c.Write(Files{"ci/BUILD.bazel": `alias(name = "a", actual = "//cdn:tf")`}) }},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCDN(t, test.configuration, test.edit)
			GenerateWorkspace(t, c.Dir)
			c.Roots("cdn", "", "tf")
		})
	}
}
