package starlark_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tests/harness/testtools"
)

// parse runs the real `tfmirror parse` on a copy of the files in the root of the workspace.
func (e *evaluation) parse() (code int, stderr string) {
	cmd := exec.Command(testtools.Helper(e.t), "parse", "--request", "request.json")
	cmd.Dir = e.t.TempDir()
	for name, text := range e.ctx.Files {
		if name == e.ctx.Dir+"/request.json" {
			text = strings.ReplaceAll(text, `"/ws/`, `"`)
		}
		if err := os.WriteFile(filepath.Join(cmd.Dir, filepath.Base(name)), []byte(text), 0o644); err != nil {
			e.t.Fatal(err)
		}
	}
	out, err := cmd.CombinedOutput()
	if err != nil {
		return 2, string(out)
	}
	e.ctx.Files[e.ctx.Dir+"/response.json"] = string(out)
	return 0, ""
}
