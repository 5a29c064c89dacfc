package main

import (
	"os"
	"strings"
	"testing"
)

// The quickstart and the tests run the release of this repository's .bazelversion.
func TestNewWorkspacesGetTheTestedBazel(t *testing.T) {
	text, err := os.ReadFile("../../.bazelversion")
	if got := strings.TrimSpace(string(text)); err != nil || got != bazel8 {
		t.Errorf(".bazelversion has %q (%v), want %s", got, err, bazel8)
	}
}
