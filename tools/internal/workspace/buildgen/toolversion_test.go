package buildgen

import (
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
)

func TestRequiredVersion(t *testing.T) {
	requires := func(constraint string) string { return "terraform {\n  required_version = \"" + constraint + "\"\n}\n" }
	pinned := func(version string) func() string { return func() string { return version } }
	c := newCheckout(t, files{
		"old/main.tf": requires("< 1.2"), "met/main.tf": requires("~> 1.12.0"),
		"overridden/main.tf": requires("< 1.2"), "overridden/override.tf": requires(">= 1.2"),
		"own/main.tf":     requires("~> 1.5.0") + `module "m" { source = "../met" }`,
		"own/BUILD.bazel": loadRules + `tf_module(name = "own", version = "1.5.7")`,
	})
	c.mentions(c.warnings(Options{ToolVersion: pinned("1.12.1-rc1")}), "old/main.tf:2", "met/main.tf:2", "1.5.7", "!overridden", "!own/")
	c.mentions(c.warnings(Options{ToolVersion: pinned("1.11.5"), Tool: provider.OpenTofu}), "old/main.tf:2")
	c.mentions(c.warnings(Options{ToolVersion: pinned("1.12.1"), Tool: provider.OpenTofu}), "!old/")
	c.mentions(c.warnings(Options{}), "!old/")
}
