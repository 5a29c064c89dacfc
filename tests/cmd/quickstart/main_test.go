package main

import (
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

// With Bazel, CI runs the quickstart as users do.
func TestWithoutBazel(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	s := story{terraform: testtools.Terraform(t), out: &out}
	if err := s.run(t.Context()); err != nil {
		t.Fatalf("%v\n%s", err, &out)
	}
	if !strings.Contains(out.String(), "1 added") || !strings.HasSuffix(out.String(), "\n"+bazelWasNotRun+"\n") {
		t.Errorf("want an applied plan, and a last line about Bazel:\n%s", &out)
	}
}
