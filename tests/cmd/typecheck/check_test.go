package main

import (
	"os"
	"testing"
	"testing/fstest"

	"rules_tf_mirror/tests/harness/testtools"
)

func TestTestsAreCheckedForThePlatform(t *testing.T) {
	testtools.RequireCheckout(t)
	dir := t.TempDir()
	err := os.CopyFS(dir, fstest.MapFS{
		"go.mod":           {Data: []byte("module a\n")},
		"a.go":             {Data: []byte("package a\n")},
		"a_linux_test.go":  {Data: []byte("package a\nfunc OnLinux() {}\n")},
		"internal_test.go": {Data: []byte("package a\nfunc f() { OnLinux() }\n")},
		"external_test.go": {Data: []byte("package a_test\nimport \"a\"\nfunc f() { a.OnLinux() }\n")},
	})
	if err != nil {
		t.Fatal(err)
	}
	for platform, want := range map[string]int{"linux/amd64": 0, "darwin/arm64": 2} {
		if problems, err := check(dir, platform); err != nil || len(problems) != want {
			t.Errorf("%s: got %q, %v; want %d problems", platform, problems, err, want)
		}
	}
}
