package e2e

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

// What is tested with Bazel 7 as well, which records no facts. Most others are about facts, and are skipped there.
var withoutFacts = []string{
	"TestDevelopment", "TestManyTests", "TestMigrating", "TestModules", "TestOnline", "TestRootModule", "TestModuleAttributes", "TestStart",
	"TestFileEncodings", "TestRootModuleWithTofu", "TestWithoutFacts",
}

// hasFacts reports whether the Bazel that runs the tests records facts.
var hasFacts = sync.OnceValue(func() bool {
	bazel, err := testtools.Bazel(context.Background())
	return err != nil || !errors.Is(testtools.NewEnough(context.Background(), bazel), testtools.ErrOld)
})

// requireFacts skips a test that the Bazel is too old for.
func requireFacts(t *testing.T) {
	t.Helper()
	testtools.RequireBazel(t)
	name, _, _ := strings.Cut(t.Name(), "/")
	if !slices.Contains(withoutFacts, name) && !hasFacts() {
		t.Skip("this Bazel records no facts")
	}
}
