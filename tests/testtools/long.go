package testtools

import (
	"strings"
	"sync"
	"testing"
)

// LongReason is the reason with which Long skips a test.
const LongReason = "long test"

var inShortRun sync.Map // by the name of the test

// Long skips the test under `go test -short`, which tools/test uses. The functions of this package that return or start
// a real tool call it, so only a test that is long for another reason has to.
func Long(t testing.TB) {
	t.Helper()
	test, _, _ := strings.Cut(t.Name(), "/")
	if _, kept := inShortRun.Load(test); testing.Short() && !kept {
		t.Skip(LongReason)
	}
}

// KeepInShortRun exempts a top-level test and its subtests from Long. It is for the few whole stories that tools/test
// runs with real tools. Under `bazel test`, which has no such tools, they stay long.
func KeepInShortRun(t *testing.T) {
	if runfilesRoot == "" {
		inShortRun.Store(t.Name(), true)
	}
}
