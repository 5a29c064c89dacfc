package bazelignore

import (
	"os"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tests/harness/workspace"
)

var dirs = []string{"#a", "a", "a b", "a/b", "ab", "c"}

var cases = map[string]struct {
	text    string
	ignored []string // of dirs
}{
	"a directory":         {"a\n", []string{"a", "a/b"}},
	"no final newline":    {"ab\nc", []string{"ab", "c"}},
	"CRLF":                {"ab\r\n\r\nc\r\n", []string{"ab", "c"}},
	"CR":                  {"ab\rc\r", []string{"ab", "c"}},
	"a byte order mark":   {"\ufeffab\nc\n", []string{"c"}},
	"surrounding spaces":  {"a \n ab\nc\t\n \n", nil},
	"a space inside":      {"a b\n", []string{"a b"}},
	"comments":            {"#a\nc # old\n", nil},
	"patterns":            {"a*\n**/b\n", nil},
	"unclean paths":       {"./ab/\na//b\nx/../c\n", []string{"a/b", "ab", "c"}},
	"the whole workspace": {".\n", dirs},
	"outside":             {"..\n../a\n", nil},
}

func TestCovers(t *testing.T) {
	for name, c := range cases {
		for _, dir := range dirs {
			if got := Parse(c.text).Covers(dir); got != slices.Contains(c.ignored, dir) {
				t.Errorf("%s: Covers(%q) = %t", name, dir, got)
			}
		}
	}
}

func TestSameAsBazel(t *testing.T) {
	ws := &workspace.Workspace{
		Bazel: testtools.RequireBazel(t), Dir: t.TempDir(), OutputBase: t.TempDir(), Env: os.Environ(), Startup: workspace.ShortLived(),
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(ws.Connect(registry.Start(t)))
	must(ws.Write("MODULE.bazel", ""))
	for _, dir := range dirs {
		must(ws.Write(dir+"/BUILD", `filegroup(name = "files")`))
	}
	defer func() {
		must(ws.Shutdown(t.Context()))
		must(workspace.RemoveAll(ws.OutputBase))
	}()
	for name, c := range cases {
		must(ws.Write(File, c.text))
		result, err := ws.Run(t.Context(), "query", "--output=package", "//...")
		must(err)
		if result.ExitCode != 0 {
			t.Fatal(result)
		}
		loaded := strings.Split(result.Stdout, "\n")
		for _, dir := range dirs {
			if got := Read(ws.Dir).Covers(dir); got == slices.Contains(loaded, dir) {
				t.Errorf("%s: Covers(%q) = %t, but Bazel loads %q", name, dir, got, loaded)
			}
		}
	}
}
