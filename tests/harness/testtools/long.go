package testtools

import (
	"flag"
	"strings"
	"sync"
	"testing"
)

// LongReason is the reason with which Long skips a test.
const LongReason = "long test"

var inShortRun sync.Map // by the name of the test

// IsShortRun reports whether long tests are left out. Unless -short or -short=false says so, they run only if -run or -bench selects them.
func IsShortRun() bool {
	isExplicit := false
	flag.Visit(func(f *flag.Flag) { isExplicit = isExplicit || f.Name == "test.short" })
	if isExplicit {
		return testing.Short()
	}
	return testFlag("run") == "" && testFlag("bench") == ""
}

func testFlag(name string) string { return flag.Lookup("test." + name).Value.String() }

// Long skips the test in a short run. The functions of this package that return or start a real tool call it, so only a test that is
// long for another reason has to.
func Long(t testing.TB) {
	t.Helper()
	test, _, _ := strings.Cut(t.Name(), "/")
	if _, kept := inShortRun.Load(test); kept {
		return
	}
	if IsShortRun() {
		t.Skip(LongReason)
	}
	neverCache()
}

// KeepInShortRun exempts a top-level test and its subtests from Long. It is for the few whole stories that tools/test
// runs with real tools. Under `bazel test`, which has no such tools, they stay long.
func KeepInShortRun(t *testing.T) {
	if runfilesRoot == "" {
		inShortRun.Store(t.Name(), true)
	}
}
