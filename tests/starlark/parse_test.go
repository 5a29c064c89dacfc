package starlark_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

var helperDir string

func TestMain(m *testing.M) {
	m.Run()
	os.RemoveAll(helperDir)
}

var buildHelper = sync.OnceValues(func() (path string, err error) {
	if helperDir, err = os.MkdirTemp("", "tfmirror-"); err != nil {
		return "", err
	}
	path = filepath.Join(helperDir, "tfmirror.exe")
	build := exec.Command("go", "build", "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", path, "rules_tf_mirror/tools/tfmirror")
	build.Env = append(os.Environ(), "CGO_ENABLED=0") // as in tests/e2e, to share the build cache
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%w: %s", err, out)
	}
	return path, nil
})

// parse runs the real `tfmirror parse` on a copy of the files in the root of the workspace.
func (e *evaluation) parse() (code int, stderr string) {
	helper, err := buildHelper()
	if err != nil {
		e.t.Fatal(err)
	}
	cmd := exec.Command(helper, "parse", "--request", "request.json")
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
