package buildgen

import (
	"strings"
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

func TestVersionFiles(t *testing.T) {
	c := newCheckout(t, files{
		".terraform-version": "1.4.0", "top/main.tf": stateAt("top"),
		"old/.terraform-version": "# for the state\r\nv1.5.7\r\n", "old/a/main.tf": stateAt("a"), "old/b/main.tf": stateAt("b"),
		"old/met/.terraform-version": "1.12.1", "old/met/main.tf": stateAt("met"),
		"any/.terraform-version": "latest", "any/main.tf": stateAt("any"),
		"own/.terraform-version": "1.6.0", "own/main.tf": stateAt("own"),
		"own/BUILD.bazel":        loadRules + `tf_module(name = "own", version = "1.6.0")`,
		"tofu/.opentofu-version": "~> 1.9.0", "tofu/main.tf": "",
	})
	pinned := func() string { return "1.12.1" }
	said := c.warnings(Options{ToolVersion: pinned})
	if strings.Count(said, "-version") != 1 {
		t.Errorf("want one file in:\n%s", said)
	}
	c.mentions(said, "old/.terraform-version", `other_versions = ["1.5.7"]`)
	c.mentions(c.warnings(Options{ToolVersion: pinned, Tool: provider.OpenTofu}), "tofu/.opentofu-version", `"~> 1.9.0"`, "!old/")
}
