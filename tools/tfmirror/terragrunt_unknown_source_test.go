package main

import "testing"

func TestUnitWithAnUnknownSourceKeepsItsProvider(t *testing.T) {
	w := newPatternTeam(t)
	const ignored = "unit/.terraform.lock.hcl"
	w.write(".gitignore", ".terraform*\n")
	w.write("unit/terragrunt.hcl", deploys(`${get_env("SOURCE")}`))
	w.write(ignored, unitLock("widget", "1.0.0"))
	w.root("other", "widget", ">= 1.0")
	w.lockAndCommit()
	w.publish("widget", "3.0.0")
	w.relock("--upgrade", "--root=//other")
	w.expectUnit("unit", ">= 1.0", "1.0.0")

	w.write(ignored, unitLock("widget", "2.0.0")) // as on a colleague's laptop
	w.relock("--prune")
	w.relock()
	w.expectUnit("unit", ">= 1.0", "1.0.0")
	w.relock("--upgrade")
	w.expectUnit("unit", ">= 1.0", "2.0.0")
	w.remove(ignored)
	w.gate(0)

	w.write("modules/net/main.tf", needs("widget", ">= 1.0"))
	w.write("unit/terragrunt.hcl", deploys("../modules/net"))
	w.relock()
	w.expectUnit("unit", ">= 1.0", "2.0.0")
	w.expectMentions(w.read("unit/locked.tfversions"), map[string]int{"= true": 0, "source_locked": 0})
}

func TestProviderOfAnUnknownSourceIsNotReportedAsUnused(t *testing.T) {
	w := newPatternTeam(t)
	w.write(".gitignore", ".terraform*\n")
	w.write("unit/terragrunt.hcl", deploys(`${get_env("SOURCE")}`))
	w.write("modules/net/main.tf", needs("widget", ">= 1.0"))
	w.write("edited/terragrunt.hcl", deploys("../modules/net"))
	w.root("other", "widget", ">= 1.0")
	w.lockAndCommit()
	w.write("unit/.terraform.lock.hcl", unitLock("widget", "1.0.0"))
	w.write("edited/terragrunt.hcl", deploys(`${get_env("SOURCE")}`))
	silent := map[string]int{"no longer required": 0, "--prune": 0}
	out := w.relock()
	w.expectMentions(out, silent)
	w.expectMentions(out, map[string]int{"added 1.0.0": 1, "added": 1})
	w.expectMentions(w.lock(0, "--check", "--base=HEAD"), silent)
	w.commit()
	w.expectMentions(w.relock(), silent)

	w.write("other/main.tf", "locals {}\n")
	w.expectMentions(w.relock(), map[string]int{"no longer required": 1, "for the state of other;": 1, "Kept for a state": 0})
}
