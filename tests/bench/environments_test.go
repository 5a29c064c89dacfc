//go:build linux

package bench

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

// environmentsWorkspace writes stacks of about 100 lines, with a variable file and a backend file per environment. Each
// stack but the first reads the state of an earlier one.
func environmentsWorkspace(b *testing.B, stacks, environments int) string {
	dir := b.TempDir()
	write := func(name, text string) {
		name = filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, []byte(text), 0o644)); err != nil {
			b.Fatal(err)
		}
	}
	write("manifest.json",
		`{"schema": 1, "tool": "terraform", "platforms": ["linux_amd64"], "mirror_json": "providers.json", "providers": []}`)
	write("BUILD.bazel", "# gazelle:tf_environments var_files=//values/{env}/{dir}.tfvars backend_files=state/{env}.hcl\n")
	for i := range stacks {
		text := fmt.Sprintf("terraform {\n  backend \"s3\" { key = \"s%d\" }\n}\nvariable \"bucket\" {}\n", i)
		if i > 0 {
			text += fmt.Sprintf("data \"terraform_remote_state\" \"it\" {\n  backend = \"s3\"\n"+
				"  config = { bucket = var.bucket, key = \"s%d\" }\n}\n", i/2)
		}
		for n := range 18 {
			text += fmt.Sprintf("resource \"random_pet\" \"p%d\" {\n  prefix = \"${var.bucket}-x\"\n  length = 2\n}\n\n", n)
		}
		write(fmt.Sprintf("stacks/s%d/main.tf", i), text+"terraform {\n  required_providers {\n    random = { version = \"3.6.0\" }\n  }\n}\n")
		for env := range environments {
			write(fmt.Sprintf("values/e%d/s%d.tfvars", env, i), fmt.Sprintf("bucket = \"b%d\"\n", env))
			write(fmt.Sprintf("stacks/s%d/state/e%d.hcl", i, env), fmt.Sprintf("bucket = \"b%d\"\n", env))
		}
	}
	return dir
}

// BenchmarkEnvironments measures the first and the second sync of 1,000 roots, with their order.
//
//	go test -run '^$' -bench Environments -benchtime 1x ./tests/bench
func BenchmarkEnvironments(b *testing.B) {
	const roots = 1000
	helper := testtools.Helper(b)
	for _, environments := range sizes(1, 4) {
		b.Run(fmt.Sprintf("%dx%d", roots/environments, environments), func(b *testing.B) {
			for range b.N {
				dir := environmentsWorkspace(b, roots/environments, environments)
				for _, run := range []string{"first", "second"} {
					cmd := exec.Command(helper, "sync", "--json", "--manifest=manifest.json", "--lockfile=MODULE.bazel.lock", "--extension", extension)
					cmd.Dir = dir
					cmd.Stderr = os.Stderr
					start := b.Elapsed()
					out, err := cmd.Output()
					b.ReportMetric((b.Elapsed() - start).Seconds(), run+"-s")
					b.ReportMetric((cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds(), run+"-cpu-s")
					var report struct{ Roots int }
					if err = errors.Join(err, json.Unmarshal(out, &report)); err != nil || report.Roots != roots {
						b.Fatalf("%d roots: %v", report.Roots, err)
					}
				}
				if text, _ := os.ReadFile(filepath.Join(dir, "stacks/s9/BUILD.bazel")); strings.Count(string(text), "//stacks/s4:") != environments {
					b.Fatalf("no order in:\n%s", text)
				}
			}
		})
	}
}
