package review_test

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/buildfiles"
	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

func TestRequiredVersion(t *testing.T) {
	requires := func(constraint string) string { return "terraform {\n  required_version = \"" + constraint + "\"\n}\n" }
	pinned := func(version string) func() string { return func() string { return version } }
	c := NewCheckout(t, Files{
		"old/main.tf": requires("< 1.2"), "met/main.tf": requires("~> 1.12.0"),
		"overridden/main.tf": requires("< 1.2"), "overridden/override.tf": requires(">= 1.2"),
		"own/main.tf":     requires("~> 1.5.0") + `module "m" { source = "../met" }`,
		"own/BUILD.bazel": LoadRules + `tf_module(name = "own", version = "1.5.7")`,
	})
	c.Mentions(c.Warnings(buildfiles.Options{ToolVersion: pinned("1.12.1-rc1")}),
		"old/main.tf:2", "met/main.tf:2", "1.5.7", "!overridden", "!own/")
	c.Mentions(c.Warnings(buildfiles.Options{ToolVersion: pinned("1.11.5"), Tool: provider.OpenTofu}), "old/main.tf:2")
	c.Mentions(c.Warnings(buildfiles.Options{ToolVersion: pinned("1.12.1"), Tool: provider.OpenTofu}), "!old/")
	c.Mentions(c.Warnings(buildfiles.Options{}), "!old/")
}

func TestShortRequiredVersion(t *testing.T) {
	c := NewCheckout(t, Files{"a/main.tf": `terraform { required_version = "1.15" }`})
	said := c.Warnings(buildfiles.Options{ToolVersion: func() string { return "1.15.9" }})
	beforeOtherCures, _, _ := strings.Cut(said, "tf.download")
	c.Mentions(beforeOtherCures, `"~> 1.15.0"`)
}

func TestNoAdviceForAReleaseWithoutMirrors(t *testing.T) {
	c := NewCheckout(t, Files{"old/.terraform-version": "0.12.31", "old/main.tf": StateAt("old")})
	c.Mentions(c.Warnings(buildfiles.Options{ToolVersion: func() string { return "1.12.1" }}), "old/.terraform-version", "!other_versions")
}

func TestVersionFiles(t *testing.T) {
	c := NewCheckout(t, Files{
		".terraform-version": "1.4.0", "top/main.tf": StateAt("top"),
		"old/.terraform-version": "# for the state\r\nv1.5.7\r\n", "old/a/main.tf": StateAt("a"), "old/b/main.tf": StateAt("b"),
		"old/met/.terraform-version": "1.12.1", "old/met/main.tf": StateAt("met"),
		"any/.terraform-version": "latest", "any/main.tf": StateAt("any"),
		"own/.terraform-version": "1.6.0", "own/main.tf": StateAt("own"),
		"own/BUILD.bazel":        LoadRules + `tf_module(name = "own", version = "1.6.0")`,
		"tofu/.opentofu-version": "~> 1.9.0", "tofu/main.tf": "",
	})
	pinned := func() string { return "1.12.1" }
	said := c.Warnings(buildfiles.Options{ToolVersion: pinned})
	if strings.Count(said, "-version") != 1 {
		t.Errorf("want one file in:\n%s", said)
	}
	c.Mentions(said, "old/.terraform-version", `add "1.5.7" to the other_versions list`)
	c.Mentions(c.Warnings(buildfiles.Options{ToolVersion: pinned, Tool: provider.OpenTofu}), "tofu/.opentofu-version", `"~> 1.9.0"`, "!old/")
}
