package main

import (
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
)

// The module blocks of such a file, and of other files that Terragrunt omits or overrides, may still limit upgrades and appear in reports.
func TestOverwrittenFileOfARemoteSourceRequiresNothing(t *testing.T) {
	t.Parallel()
	anyWidget := "terraform {\nrequired_providers {\nwidget = { source = \"" + sourceNamed("widget") + "\" }\n}\n}\n"
	for name, c := range map[string]struct{ original, generated, own string }{
		"a constraint that excludes the committed version": {original: needs("widget", "~> 1.0"), generated: anyWidget},
		"a provider that is no longer used":                {original: needs("gadget", "~> 1.0"), generated: needs("widget", ">= 1.0")},
		"the unit's own file":                              {original: needs("widget", "~> 1.0", "gadget", "~> 1.0"), own: anyWidget},
	} {
		t.Run(name, func(t *testing.T) {
			w := newCatalogTeam(t)
			w.catalog.Tag("v3.0.0", w.push("", registry.Files{
				"app/versions.tf": c.original, "app/child/main.tf": needs("widget", "< 3.0"),
				"app/main.tf": "resource \"widget_thing\" \"a\" {}\n" + moduletest.Call("child", "./child", ""),
			}))
			unit := deploys(catalogRepository + "//app?ref=v3.0.0")
			if c.own != "" {
				w.write("unit/versions.tf", c.own)
			} else {
				unit += generatesFile("versions.tf", "overwrite", c.generated)
			}
			w.write("unit/terragrunt.hcl", unit)
			w.write("unit/.terraform.lock.hcl", unitLock("widget", "2.0.0"))
			w.commit()
			w.relock()
			w.expectSame("the committed file", unitLock("widget", "2.0.0"), w.read("unit/.terraform.lock.hcl"))
			w.publish("widget", "3.0.0") // which the child module excludes
			w.relock("--upgrade")
			w.expectMirror("widget/2.0.0")
		})
	}
}

func TestCommittedLockDecidesForAFileThatMayBeOverwritten(t *testing.T) {
	t.Parallel()
	for name, source := range map[string]string{"remote": catalogRepository + "//app?ref=v3.0.0", "local": "../lib"} {
		t.Run(name, func(t *testing.T) {
			w := newCatalogTeam(t)
			original := needs("widget", "~> 1.0", "unpublished", "~> 1.0")
			w.catalog.Tag("v3.0.0", w.push("", registry.Files{"app/versions.tf": original, "app/main.tf": ""}))
			w.write("unit/terragrunt.hcl", deploys(source)+generatesFile("versions.tf", "${get_platform()}", needs("widget", ">= 1.0")))
			if name == "local" {
				w.write("lib/versions.tf", original)
				w.write("BUILD.bazel", w.read("BUILD.bazel")+"# tf:exclude lib\n") // or it is locked as a module of its own
			}
			w.write("unit/.terraform.lock.hcl", unitLock("widget", "1.0.0"))
			w.commit()
			w.relock()
			w.expectMirror("widget/1.0.0")
			w.expectSame("the committed file", unitLock("widget", "1.0.0"), w.read("unit/.terraform.lock.hcl"))
			w.gate(0)
		})
	}
}

func TestIgnoredLockDecidesForAFileThatMayBeOverwritten(t *testing.T) {
	t.Parallel()
	for name, source := range map[string]string{"remote": catalogRepository + "//app?ref=v3.0.0", "local": "../lib"} {
		t.Run(name, func(t *testing.T) {
			w := newCatalogTeam(t)
			w.publish("gadget", "1.0.0")
			files := registry.Files{
				"versions.tf": needs("widget", "~> 1.0", "gadget", "~> 1.0", "unpublished", "~> 1.0"),
				"main.tf":     "resource \"widget_thing\" \"a\" {}\n",
			}
			w.catalog.Tag("v3.0.0", w.push("", registry.Files{"app/versions.tf": files["versions.tf"], "app/main.tf": files["main.tf"]}))
			if name == "local" {
				w.write("lib/versions.tf", files["versions.tf"])
				w.write("lib/main.tf", files["main.tf"])
				w.write("BUILD.bazel", w.read("BUILD.bazel")+"# tf:exclude lib\n")
			}
			w.write(".gitignore", ".terraform*\n")
			for _, dir := range []string{"overwrites", "skips", "new"} {
				w.write(dir+"/terragrunt.hcl", deploys(source)+generatesFile("versions.tf", "${get_platform()}", needs("widget", ">= 1.0")))
			}
			w.write("overwrites/.terraform.lock.hcl", unitLock("widget", "2.0.0"))
			w.write("skips/.terraform.lock.hcl", unitLock("widget", "1.0.0")+unitLock("gadget", "1.0.0"))
			w.commit()
			w.publish("widget", "3.0.0")
			w.relock("--installed=keep")
			w.expectUnit("overwrites", "", "2.0.0")
			w.expectUnit("skips", "~> 1.0", "1.0.0")
			w.expectMentions(w.read("providers.json"), map[string]int{`acme/gadget"`: 1, "unpublished": 0})
			w.expectMentions(w.read("skips/locked.tfversions"), map[string]int{"gadget": 1, "= true": 0})

			locked := w.stored()
			w.remove("overwrites/.terraform.lock.hcl") // as in CI
			w.remove("skips/.terraform.lock.hcl")
			w.gate(0)
			w.lock(0)
			w.expectSame("files in a fresh checkout", locked, w.stored())

			w.commit()
			w.move("overwrites", "renamed")
			w.lock(0)
			w.expectUnit("renamed", "", "2.0.0")
			w.expectUnit("skips", "~> 1.0", "1.0.0")
			w.gate(0)

			w.commit()
			w.move("skips", "legacy")
			w.move("renamed", "skips")
			w.lock(0)
			w.expectUnit("skips", "", "2.0.0")
			w.expectUnit("legacy", "~> 1.0", "1.0.0")
			w.gate(0)
		})
	}
}

func TestFileThatMayBeOverwrittenKeepsAProviderThatIsRequiredElsewhere(t *testing.T) {
	w := newCatalogTeam(t)
	w.write("lib/versions.tf", needs("widget", "~> 1.0"))
	w.write("lib/main.tf", moduletest.Call("child", "./child", ""))
	w.write("lib/child/main.tf", needs("widget", ">= 1.0"))
	w.write("BUILD.bazel", w.read("BUILD.bazel")+"# tf:exclude lib\n")
	w.write("unit/terragrunt.hcl", deploys("../lib")+generatesFile("versions.tf", "${get_platform()}", needs("widget", ">= 1.0")))
	w.commit()
	w.lock(0)
	w.expectMirror("widget/1.0.0")
	w.gate(0)
}

func TestUnitWithAFileThatMayBeOverwrittenTakesNothingFromOneThatHasNotMoved(t *testing.T) {
	w := newCatalogTeam(t)
	w.write("lib/versions.tf", needs("widget", "~> 1.0"))
	w.write("BUILD.bazel", w.read("BUILD.bazel")+"# tf:exclude lib\n")
	w.write(".gitignore", ".terraform*\n")
	versions := map[string]string{"old/a": "1.0.0", "old/b": "1.0.0", "live/a": "2.0.0"}
	for dir, version := range versions {
		w.write(dir+"/terragrunt.hcl", deploys("../../lib")+generatesFile("versions.tf", "${get_platform()}", needs("widget", ">= 1.0")))
		w.write(dir+"/.terraform.lock.hcl", unitLock("widget", version))
	}
	w.commit()
	w.relock()
	for dir := range versions {
		w.remove(dir + "/.terraform.lock.hcl")
	}
	w.commit()

	w.move("old/b", "live/b")
	w.lock(0, "--moved=old=live")
	w.expectUnit("live/a", "", "2.0.0")
	w.expectUnit("live/b", "~> 1.0", "1.0.0")
	w.gate(0)
}
