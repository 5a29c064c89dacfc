package main

import (
	"strings"
	"testing"
)

// These tests are about a constraint that excludes the version which its directory has.

func TestExcludedVersionFallsToNoLaggingDirectory(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ constraint, published, want string }{
		"a bad release":       {">= 1.0, != 2.0.0", "1.2.0", "1.2.0"},
		"its fix is out":      {">= 1.0, != 2.0.0", "2.0.1", "2.0.1"},
		"a cap":               {">= 1.0, < 2.0", "1.2.0", "1.2.0"},
		"the same constraint": {"~> 1.0", "1.2.0", "1.2.0"},
		"an exact version":    {"1.0.0", "1.2.0", "1.0.0"},
	} {
		for _, kind := range []string{"directory", "lock file", "local module", "unit"} {
			t.Run(name+"/"+kind, func(t *testing.T) {
				w := newTrialTeam(t, "main.tf", needs("widget", "~> 1.0", "net", "~> 1.0")+localBackend)
				w.publishWidgetAndNet("2.0.0")
				file := "app/needs.tf"
				switch kind {
				case "unit":
					w.write("qa/terragrunt.hcl", unitOf("../app"))
				case "local module":
					w.write("qa/main.tf", strings.ReplaceAll(callLibrary, "library", "app")+localBackend)
				default:
					w.write("qa/main.tf", localBackend)
					file = "qa/needs.tf"
				}
				if kind == "lock file" {
					w.track("qa", "2.0.0")
				}
				w.write(file, needs("widget", ">= 1.0", "net", ">= 1.0"))
				w.lock(0, "--upgrade", "--root=//qa")
				w.commit()
				w.publishWidgetAndNet(c.published)
				w.replace(file, ">= 1.0", c.constraint)
				w.lock(0)
				w.lock(0, strictCheck...)
				w.expectMentions(w.lock(0, "--tree", "--root=//qa"), map[string]int{"widget " + c.want: 1, "net/aws " + c.want: 1})
				w.expect("prod", "net:1.0.0 widget:1.0.0")
			})
		}
	}
}

func TestExactOlderVersionNeedsNoRegistry(t *testing.T) {
	w, file := newSpreadTeam(t, "local module")
	w.write("prod/needs.tf", needs("widget", ">= 0.5"))
	w.replace(file, ">= 1.0", "1.0.0")
	w.forbids = func(string) bool { return true }
	w.lock(0)
	w.expect("prod", "app.net:1.0.0 widget:1.0.0")
}

func TestLowerCapDuringAnOutage(t *testing.T) {
	w, file := newSpreadTeam(t, "directory")
	w.replace(file, ">= 1.0", "< 2.0")
	w.forbids = func(string) bool { return true }
	w.lock(codeNetwork, "--check", "--base=HEAD")
	w.lock(codeNetwork)
	w.lock(0, "--upgrade", "--root=//prod", "--like=//legacy")
	w.expectSpread("1.0.0", "1.0.0", "2.7.0")
}

func TestNewDirectoryWithACapTakesALockedVersion(t *testing.T) {
	w := newTrialTeam(t, "main.tf", needs("widget", "~> 1.0")+localBackend)
	w.publish("widget", "2.0.0")
	w.write("library/main.tf", needs("widget", ">= 1.0"))
	w.write("dev/main.tf", callLibrary+localBackend)
	w.relock("--upgrade", "--root=//dev")
	w.write("qa/main.tf", needs("widget", "< 2.0")+callLibrary+localBackend)
	w.relock()
	w.expectOnlyVersion("qa", "widget", "1.0.0")
}
