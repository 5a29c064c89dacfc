package main

import "testing"

// A bot that edits locked.tfversions cannot see the constraints of a remote module.
func TestEditedVersionBeyondAConstraintIsNoDowngrade(t *testing.T) {
	w := newAheadTeam(t)
	w.replace("dev/locked.tfversions", `"1.1.0"`, `"2.0.0"`)
	w.relock()
	w.expect("dev", "net:1.2.0 widget:1.2.0")
	w.expect("prod", "net:1.0.0 widget:1.0.0")
}
