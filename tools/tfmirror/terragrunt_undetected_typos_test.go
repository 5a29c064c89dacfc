package main

import "testing"

// The cases of "Typos that are not detected" in docs/reference/terragrunt.md. dev is ahead of prod, so a unit that had lost its versions
// would get newer ones.
func TestUndetectedTypoLosesNoVersion(t *testing.T) {
	const unit = "prod/terragrunt.hcl"
	fromTemplate := generates(`${templatefile("../versions.tpl", {})}` + "\n")
	for name, edit := range map[string]struct{ text, right, typo, directive string }{
		"block":           {text: unitOf("../library"), right: "terraform", typo: "terrafrom"},
		"attribute":       {text: unitOf("../library"), right: "source", typo: "sorce"},
		"generated block": {text: generates(needs("widget", "~> 1.0", "net", "~> 1.0")), right: "generate", typo: "genrate"},
		"outside":         {text: unitOf("${get_repo_root()}/library"), right: "/library", typo: "/../library"},
		"unknown value":   {text: unitOf("../library"), right: "library", typo: `${get_env("A") == "" ? local.a : "a"}`},
		"templatefile":    {text: fromTemplate, right: "versions.tpl", typo: "mistyped.tpl"},
		"listed":          {text: unitOf("../library"), right: "library", typo: "${local.library}", directive: "# tf:terragrunt listed\n"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTrialTeam(t, "terragrunt.hcl", unitOf("../library"))
			w.write("versions.tpl", w.read("library/main.tf"))
			w.write("mistyped.tpl", w.read("library/main.tf")+"# ${nmae}\n")
			w.write(unit, edit.text)
			w.write("prod/BUILD.bazel", edit.directive)
			w.relock("--upgrade", "--root=//dev")
			w.commit()
			before := w.read("prod/locked.tfversions")

			w.replace(unit, edit.right, edit.typo)
			w.relock()
			w.commit()
			w.write(unit, edit.text)
			w.relock()

			w.expectSame("the versions after the repair", before, w.read("prod/locked.tfversions"))
			w.expectOnlyVersion("prod", "widget", "1.0.0")
			w.expectOnlyVersion("prod", "net", "1.0.0")
			w.expectOnlyVersion("dev", "net", "1.1.0")
		})
	}
}

func TestUndetectedTypoInAStackLosesNoVersion(t *testing.T) {
	for _, edit := range [][2]string{{"unit ", "unti "}, {"values", "valeus"}} {
		t.Run(edit[1], func(t *testing.T) {
			w := newStackTeam(t, `${try(values.name, "none")}`)
			w.write("modules/none/main.tf", "")
			w.relock()
			w.publish("widget", "3.0.0")
			w.upgrade("widget", "--root=-//live/prod/...")
			w.commit()

			w.replace(prodStack, edit[0], edit[1])
			w.relock()
			w.commit()
			w.replace(prodStack, edit[1], edit[0])
			w.relock()

			w.expectUnit(prodUnit, ">= 1.0", "2.0.0")
		})
	}
}

func TestTypoInAGeneratedCallIsDetected(t *testing.T) {
	w := newTrialTeam(t, "terragrunt.hcl", generates(callLibrary))
	w.commit()
	for _, typo := range []string{"../libary", "../${local.library}"} {
		w.expectTypoFails("prod/terragrunt.hcl", "../library", typo)
	}
}
