package rootset_test

import (
	"testing"

	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

func TestOtherRulesWithModuleAttribute(t *testing.T) {
	for text, hasRoot := range map[string]bool{
		`load("//:docs.bzl", "docs")` + "\n" + `docs(name = "x", module = ":db")`:            true,
		`load("@python//:defs.bzl", "wheel")` + "\n" + `wheel(name = "x", module = "a.b")`:   true,
		`load("@acme//:defs.bzl", "tf_docs")` + "\n" + `tf_docs(name = "x", module = ":db")`: true,
		`load("//:outer.bzl", "acme")` + "\n" + `acme.root(name = "x", module = ":db")`:      false,
		`load("@acme//:defs.bzl", "root")` + "\n" + `root(name = "x", module = ":db")`:       false,
		`[tf_root_module(name = name, module = ":db", workspace = name) for name in ["x"]]`:  false,
	} {
		c := NewCheckout(t, Files{
			"db/main.tf": StateAt("db"), "db/BUILD.bazel": LoadRules + text, "docs.bzl": "docs = rule()",
			"outer.bzl": `load(":inner.bzl", "root")`, "inner.bzl": LoadRules,
		})
		c.Sync()
		c.Mentions(c.Read("db/BUILD.bazel"), map[bool]string{true: "", false: "!"}[hasRoot]+`name = "tf"`)
	}
}
