package rootset_test

import (
	"slices"
	"testing"

	"rules_tf_mirror/tools/internal/targets/model/deployment"
	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

func TestReplacedRootIsRemoved(t *testing.T) {
	const random = `resource "random_id" "a" {}`
	edit := func(old, now string) func(*Checkout) {
		return func(c *Checkout) { c.Replace("db/BUILD.bazel", old, now) }
	}
	write := func(more Files) func(*Checkout) { return func(c *Checkout) { c.Write(more) } }
	for name, step := range map[string]struct {
		run   func(*Checkout)
		stays bool
	}{
		"untouched":            {write(nil), false},
		"a state taken over":   {write(Files{"db/terraform.tfstate.d/prod/terraform.tfstate": "{}"}), false},
		"a provider to retain": {edit("module = \":db\",\n    providers = [", `module = ":db", providers = ["hashicorp/null:3.2.0", `), false},
		"a directive above":    {edit("tf_root_module(\n", Directive+"envs=prod workspace={env}\ntf_root_module(\n"), false},
		"a comment above":      {edit("tf_root_module(\n", "# mine\ntf_root_module(\n"), true},
		"committed":            {(*Checkout).Commit, true},
		"an attribute":         {edit(`module = ":db",`, `module = ":db", tags = ["a"],`), true},
		"a comment":            {edit(`module = ":db",`, `module = ":db",  # mine`), true},
		"a local state":        {write(Files{"db/terraform.tfstate": "{}"}), true},
		"another workspace":    {write(Files{"db/terraform.tfstate.d/old/terraform.tfstate": "{}"}), true},
		"initialized":          {write(Files{deployment.BackendRecord("//db:tf"): "{}"}), true},
		"referred to":          {write(Files{"x/BUILD.bazel": `alias(name = "a", actual = "//db:tf")`}), true},
		"in a macro":           {write(Files{"a.bzl": `ROOTS = ["//db:tf"]`}), true},
	} {
		t.Run(name, func(t *testing.T) {
			c := NewCheckout(t, Files{"db/main.tf": LocalState + random})
			c.Commit()
			c.Sync()
			step.run(c)
			c.Write(Files{"BUILD.bazel": Directive + "envs=prod workspace={env}\n"})
			c.Sync()
			if step.stays {
				c.Roots("db", "", "tf", "prod")
			} else {
				c.Roots("db", "", "prod")
				c.Mentions(c.Read("db/BUILD.bazel"), "hashicorp/random:3.6.0")
			}
			if slices.Contains(c.Last.Replaced, "//db:tf") != step.stays || slices.Contains(c.Last.Removed, "//db:tf") == step.stays {
				t.Errorf("replaced: %q, removed: %q", c.Last.Replaced, c.Last.Removed)
			}
		})
	}
}

func TestRemovedRootNamesItsState(t *testing.T) {
	for settings, want := range map[string]string{"backend_config=prefix={env}": "b/live/default.tfstate", "workspace=default": "!b/live"} {
		c := NewCheckout(t, Files{"db/main.tf": StateAt("live")})
		c.Sync()
		c.Write(Files{"BUILD.bazel": Directive + "envs=dev " + settings + "\n"})
		c.Mentions(c.Sync(), want)
		c.Roots("db", "", "dev")
	}
}

func TestRemovedRootsPassOnTheirOrder(t *testing.T) {
	c := NewCheckout(t, Files{
		"BUILD.bazel": Inferring, "net/main.tf": StateAt("net"), "app/main.tf": StateAt("app") + Reads("net", `"net"`),
	})
	c.Sync()
	c.Write(Files{"BUILD.bazel": Directive + "envs=prod workspace=default\n"})
	c.Sync()
	c.Roots("net", "", "prod")
	c.Roots("app", "after", "prod //net:prod")
}
