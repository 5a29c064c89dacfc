package main

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestMergeDriver(t *testing.T) {
	const name, line = ".gitattributes", "MODULE.bazel.lock merge=" + bazelMergeDriver
	for title, test := range map[string]struct{ file, text, want string }{
		"as in Bazel's manual": {name, line, "text"},
		"pattern, CRLF":        {name, "*.lock\tmerge=" + bazelMergeDriver + "\r\n", "text"},
		"above the workspace":  {"../" + name, line + "\n", "text"},
		"only in a comment":    {name, "# " + line + "\n", "unspecified"},
		"another workspace":    {name, "other/" + line + "\n", "unspecified"},
		"named again":          {name, textMerge + "\n" + line + "\n", "text"},
		"declined":             {name, line + "\n#" + textMerge + "\n", bazelMergeDriver},
	} {
		t.Run(title, func(t *testing.T) {
			f := newFixture(t, files{test.file: test.text, "main.tf": ""})
			f.must(exec.Command("git", "init", "--quiet", filepath.Dir(f.dir)).Run())
			before := f.files()[name]
			log := f.install()
			got, err := askGit(t.Context(), f.dir, "check-attr", "merge", "MODULE.bazel.lock")
			f.must(err)
			f.equal("driver", test.want, strings.Fields(got)[2])
			added, keepsText := strings.CutPrefix(f.files()[name], before)
			f.equal("keeps the team's lines", true, keepsText)
			f.equal("appends", test.want == "text", added != "")
			f.equal("says why", test.want == "text", strings.Contains(log, textMergeReason))
		})
	}
}
