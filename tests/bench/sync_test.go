//go:build linux

package bench

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

// syncWorkspace writes modules of three .tf files, about 100 lines, and a template. Of every ten, one is a root module
// that calls the other nine, which all call one shared module. The manifest has no facts, so nothing is locked.
func syncWorkspace(b *testing.B, modules int) string {
	b.Helper()
	dir := b.TempDir()
	write := func(name, text string) {
		name = filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, []byte(text), 0o644)); err != nil {
			b.Fatal(err)
		}
	}
	repeat := func(count int, format string) string {
		var text strings.Builder
		for i := 1; i <= count; i++ {
			fmt.Fprintf(&text, format, i)
		}
		return text.String()
	}
	write("manifest.json",
		`{"schema": 1, "tool": "terraform", "platforms": ["linux_amd64"], "mirror_json": "providers.json", "providers": []}`)
	for i := range modules {
		name, calls := fmt.Sprintf("team%d/m%d/", i/10, i%10), `module "shared" { source = "../../team0/m1" }`
		if i%10 == 0 {
			calls = "terraform {\n  backend \"local\" {}\n}\n" + repeat(9, "module \"m%[1]d\" { source = \"../m%[1]d\" }\n")
		} else if i == 1 {
			calls = ""
		}
		write(name+"main.tf", calls+"\noutput \"script\" { value = file(\"${path.module}/start.tpl\") }\n"+
			repeat(8, "resource \"random_pet\" \"p%[1]d\" {\n  prefix = \"${var.v%[1]d}-x\"\n  length = 2\n}\n\n"))
		write(name+"variables.tf",
			repeat(8, "variable \"v%d\" {\n  type = string\n  default = \"a\"\n  description = \"A prefix.\"\n}\n\n"))
		write(name+"versions.tf", "terraform {\n  required_providers {\n    random = { version = \"3.6.0\" }\n  }\n}\n")
		write(name+"start.tpl", "")
	}
	return dir
}

// BenchmarkSync measures the first sync of a repository, which writes every file.
//
//	go test -run '^$' -bench Sync -benchtime 1x ./tests/bench
func BenchmarkSync(b *testing.B) {
	helper := testtools.Helper(b)
	for _, modules := range sizes(1000, 10000) {
		b.Run(fmt.Sprint(modules), func(b *testing.B) {
			for range b.N {
				b.StopTimer()
				cmd := exec.Command(helper, "sync", "--json",
					"--manifest=manifest.json", "--lockfile=MODULE.bazel.lock", "--extension", extension)
				cmd.Dir, cmd.Stderr = syncWorkspace(b, modules), os.Stderr
				b.StartTimer()
				out, err := cmd.Output()
				b.StopTimer()
				var report struct{ Changed []string }
				err = errors.Join(err, json.Unmarshal(out, &report))
				written := slices.DeleteFunc(report.Changed, func(name string) bool { return !strings.HasSuffix(name, "/BUILD.bazel") })
				if err != nil || len(written) != modules {
					b.Fatalf("wrote the BUILD files of %d modules, want %d: %v", len(written), modules, err)
				}
				b.ReportMetric((cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds(), "cpu-s")
				b.ReportMetric(float64(cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss)/1024, "peak-MB")
			}
		})
	}
}
