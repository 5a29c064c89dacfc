package main

import "testing"

func TestDebugLogSaysWhyADirectoryKeepsItsVersion(t *testing.T) {
	w := newPatternTeam(t)
	w.root("dev", "widget", "~> 1.0")
	w.root("prod", "widget", "~> 1.0")
	w.lock(0)
	w.publish("widget", "1.1.0")
	w.helperEnv = []string{"TFMIRROR_LOG=debug"}
	w.expectMentions(w.lock(0, "--upgrade", "--root=//dev"), map[string]int{
		"round=1": 1, "round=2": 0, "/acme/widget/versions": 1, "upgrade=requested": 1, "cat-file": 0,
		" source=" + sourceNamed("widget") + " version=1.1.0 tier=community":                                    1,
		`directory=dev source=` + sourceNamed("widget") + ` constraint="~> 1.0" had=1.0.0 gets=1.1.0 because=`:  1,
		`directory=prod source=` + sourceNamed("widget") + ` constraint="~> 1.0" had=1.0.0 gets=1.0.0 because=`: 1,
	})
}
