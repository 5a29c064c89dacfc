package buildeval

import "testing"

func FuzzEvaluate(f *testing.F) {
	f.Add("load(\"@a//:b.bzl\", \"r\", s = \"t\")\nN = [\"a\", \"b\"]\n" +
		"[r(name = n + \"x\", srcs = glob([\"**/*.tf\"]) + select({\"c\": N})) for n in N]\n")
	f.Add("def m(name, *, a = 1, **k):\n    if a:\n        native.x(name = \"%s\" % name[1:], f = lambda *b: b, **k)\nm(\"a\")\n")
	f.Add("def m(a):\n    while a:\n        pass\n")
	dir := f.TempDir()
	f.Fuzz(func(_ *testing.T, text string) {
		w := Workspace{
			Dir: dir, Locate: func(_, _ string) (_, _ string, _ bool) { return }, IsIgnored: func(string) bool { return false },
		}
		_, _ = w.Evaluate("", []byte(text))
	})
}
