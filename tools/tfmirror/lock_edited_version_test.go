package main

import "testing"

// A bot that edits locked.tfversions cannot see the constraints of a remote module.
func TestEditedVersionBeyondAConstraintIsNoDowngrade(t *testing.T) {
	w := newAheadTeam(t)
	w.replace("dev/locked.tfversions", `"1.1.0"`, `"2.0.0"`)
	w.expectMentions(w.relock(), map[string]int{"1.1.0 → 1.2.0": 2, "2.0.0": 0})
	w.expect("dev", "net:1.2.0 widget:1.2.0")
	w.expect("prod", "net:1.0.0 widget:1.0.0")
}

func TestEditedVersionIsReportedFromTheCommittedOne(t *testing.T) {
	w := newAheadTeam(t)
	changes := map[string]int{"dev: ": 2, "1.1.0 → 1.2.0": 2, "prod": 0, "recorded anew": 0, ".tf:": 0}
	w.replace("dev/locked.tfversions", `"1.1.0"`, `"1.2.0"`)
	w.expectMentions(w.lock(codeDifference, "--check"), changes)
	w.expectMentions(w.lock(0, "--dry-run"), changes)

	w.commit() // as a hosted bot does
	w.expectMentions(w.lock(codeDifference, "--check", "--base=HEAD~1"), changes)
	w.expectMentions(w.lock(0), map[string]int{"dev/locked.tfversions": 2})
	w.expectMentions(w.lock(0, "--check", "--base=HEAD~1"), changes)
}

func TestRestoredVersionIsReportedFromTheCommittedOne(t *testing.T) {
	w := newAheadTeam(t)
	w.lock(0, "--upgrade", "--prune", "--root=//dev")
	w.lock(0, "--prune")
	w.commit()
	w.git("checkout", "HEAD~1", "--", "dev/locked.tfversions")
	w.expectMentions(w.relock(), map[string]int{"dev: ": 2, "1.2.0 → 1.1.0": 2})
}

func TestUnpublishedVersionNamesTheEditedFile(t *testing.T) {
	w := newAheadTeam(t)
	w.replace("dev/locked.tfversions", `"1.1.0"`, `"1.9.9"`)
	_, _, stderr := w.tryHelper(w.evaluate(), w.lockCommand()...)
	w.expectMentions(stderr, map[string]int{"dev/locked.tfversions": 2, ".tf:": 0})
}
