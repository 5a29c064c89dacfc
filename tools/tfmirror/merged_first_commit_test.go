package main

import "testing"

// The other side of this revert is the parent of the first commit, which does not exist.
func TestRevertOfTheFirstCommit(t *testing.T) {
	w := newTeam(t)
	setups["installer"](w)
	first := w.start().git("rev-parse", "HEAD")
	w.upgrade("widget", "--root=//dev")
	w.commit()
	w.conflict("revert", first)
	w.git("checkout", "HEAD", "--", ".")
	w.lock(0)
	w.expect("dev", "net:1.0.0 widget:1.1.0")
	w.expect("prod", "net:1.0.0 widget:1.0.0")
}
