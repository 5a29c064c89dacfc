package params

import (
	"path/filepath"
	"testing"
)

func TestCallerDir(t *testing.T) {
	const typedIn = "/repo/prod"
	top := newFolder(t)
	for params, followsScript := range map[string]bool{
		`{"run": {"command": "tool", "tool": "terraform"}}`: true,
		`{"run": {"command": "tool", "tool": "tflint"}}`:    true,
		`{"args": ["with-mirror"]}`:                         true,
		`{"args": ["bundle"]}`:                              true,
		`{"args": ["install"]}`:                             true,
		`{"run": {"command": "root"}}`:                      false,
		`{"args": ["roots"]}`:                               false,
		`{"args": ["lock"]}`:                                false,
		`{"args": ["sync"]}`:                                false,
	} {
		environ := map[string]string{"BUILD_WORKING_DIRECTORY": typedIn, "TEST_SRCDIR": filepath.Join(top, "test.runfiles")}
		target, err := newTarget("target", []byte(params), func(name string) string { return environ[name] })
		if err != nil {
			t.Fatal(err)
		}
		for dir, isScriptsChoice := range map[string]bool{
			"deploy.runfiles/_main":      false,
			"deploy.runfiles":            false, // under --noenable_runfiles
			"deploy.runfiles/_main/live": true,
			"test.runfiles/_main":        true,
			"repo/preview":               true,
			"repo/_main":                 true,
		} {
			write(t, filepath.Join(top, dir, "file"), "")
			t.Chdir(filepath.Join(top, dir))
			want := typedIn
			if followsScript && isScriptsChoice {
				want = ""
			}
			if got := target.CallerDir(); got != want {
				t.Errorf("%s in %s: got %q, want %q", params, dir, got, want)
			}
		}
	}
}
