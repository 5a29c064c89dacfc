package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"

	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tests/harness/testtools"
)

const (
	extension = "@@rules_tf_mirror+//tf:extensions.bzl%tf_repositories"
	request   = `{"schema": 1, "tool": "terraform", "platforms": ["%s"],
  "providers": [{"source": "acme/demo", "version": "~> 1.0"}]`
)

// withoutBazel does with the helper what a build does.
func (s *story) withoutBazel(ctx context.Context) error {
	s.say("Bazel is unavailable, so this demo runs the helper program, tfmirror, directly. Bazel normally runs these steps.")
	dir := s.demo.Repository
	helper, err := testtools.BuiltHelper()
	if err != nil {
		return err
	}
	text := fmt.Sprintf(request, runtime.GOOS+"_"+runtime.GOARCH)
	lockfile := filepath.Join(dir, "MODULE.bazel.lock")
	err = errors.Join(
		os.WriteFile(filepath.Join(dir, "request.json"), []byte(text+"}\n"), 0o644),
		os.WriteFile(lockfile, []byte(`{"lockFileVersion": 26, "moduleExtensions": {}, "facts": {}}`+"\n"), 0o644),
	)
	if err != nil {
		return err
	}
	err = s.command(ctx, "Select, verify and lock the provider", helper,
		"lock --manifest request.json --lockfile MODULE.bazel.lock --extension "+extension)
	if err != nil {
		return err
	}
	// The request gets what is recorded. In a build, the extension does that.
	data, err := os.ReadFile(lockfile)
	if err != nil {
		return err
	}
	var recorded struct{ Facts map[string]json.RawMessage }
	if err := json.Unmarshal(data, &recorded); err != nil {
		return err
	}
	text += `, "facts": ` + string(recorded.Facts[extension]) + "}\n"
	if err := os.WriteFile(filepath.Join(dir, "recorded.json"), []byte(text), 0o644); err != nil {
		return err
	}
	if err := s.command(ctx, "Download the provider", helper, "fetch --request recorded.json --mirror mirror"); err != nil {
		return err
	}
	if s.terraform == "" {
		s.say("\nTerraform was not found. The mirror is ready for `terraform init -plugin-dir=mirror`.")
		return nil
	}
	s.demo.SetDown(true)
	for _, c := range [][2]string{
		{"Initialize with the registry offline", "init -plugin-dir=" + filepath.Join(dir, "mirror")},
		{"Validate", "validate"},
		{"Plan and apply", "apply -auto-approve"},
	} {
		if err := s.command(ctx, c[0], s.terraform, "-chdir=live/dev "+c[1]+" -no-color"); err != nil {
			return err
		}
	}
	return nil
}

// command runs a program that reaches only the registry.
func (s *story) command(ctx context.Context, title, program, arguments string) error {
	return s.step(title, filepath.Base(program)+" "+arguments, func() (string, error) {
		cmd := exec.CommandContext(ctx, program, strings.Fields(arguments)...)
		cmd.Dir = s.demo.Repository
		cmd.Env = isolate.Environ(cmd.Dir, s.demo.Registry.Env()...)
		out, err := cmd.Output()
		if exit := (*exec.ExitError)(nil); errors.As(err, &exit) {
			err = fmt.Errorf("%w\n%s", err, exit.Stderr)
		}
		return string(out), err
	})
}
