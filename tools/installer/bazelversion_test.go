package main

import (
	"os"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

// The quickstart and the tests run the release of the example's .bazelversion.
func TestNewWorkspacesGetTheTestedBazel(t *testing.T) {
	testtools.RequireCheckout(t)
	text, err := os.ReadFile("../../e2e/example/.bazelversion")
	if got := strings.TrimSpace(string(text)); err != nil || got != bazel8 {
		t.Errorf("the example's .bazelversion has %q (%v), want %s", got, err, bazel8)
	}
}
