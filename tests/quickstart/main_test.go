package main

import (
	"testing"

	"rules_tf_mirror/tests/testtools"
)

// With Bazel, CI runs the quickstart as users do.
func TestWithoutBazel(t *testing.T) {
	testtools.Long(t)
	t.Parallel()
	if err := run(t.Context(), "", false, false); err != nil {
		t.Fatal(err)
	}
}
