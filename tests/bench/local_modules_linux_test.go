package bench

import (
	"fmt"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
)

// BenchmarkLocalModules makes the first lock of levels of local modules, of which each calls the next.
//
//	go test -run '^$' -bench LocalModules -benchtime 3x ./tests/bench
func BenchmarkLocalModules(b *testing.B) {
	const call = "module \"net\" {\n  source  = \"acme/net/aws\"\n  version = %s\n}\n"
	literal, computed := fmt.Sprintf(call, `"~> 1.0"`), fmt.Sprintf(call, "var.v")+"variable \"v\" { default = \"1.0.0\" }\n"
	for _, c := range []struct {
		name          string
		levels, width int
		last          string
		exitCode      int // 2: past a limit
	}{
		{"doubled", 7, 2, computed, 0}, {"doubled", 12, 2, computed, 0}, {"doubled", 30, 2, computed, 0},
		{"tenfold", 3, 10, computed, 0}, {"tenfold", 4, 10, computed, 0},
		{"chain", 4, 1, literal, 0}, {"chain", 16, 1, literal, 0}, {"chain", 40, 1, literal, 0}, {"chain", 200, 1, literal, 2},
	} {
		b.Run(fmt.Sprintf("%s-%d", c.name, c.levels), func(b *testing.B) {
			var seconds float64
			for b.Loop() {
				j := localModulesJob(b, c.levels, c.width, c.last)
				cmd := j.command(b, j.helper, lockPattern)
				if out, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != c.exitCode {
					b.Fatalf("got %v, want exit code %d\n%s", err, c.exitCode, out)
				}
				seconds += (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
			}
			b.ReportMetric(seconds/float64(b.N), "cpu-s/op")
			b.ReportMetric(0, "ns/op")
		})
	}
}

// localModulesJob is a repository that is not locked yet. Each level has width calls, and last is the text of the deepest module.
func localModulesJob(b *testing.B, levels, width int, last string) *job {
	j := &job{reg: registry.Start(b), dir: b.TempDir(), helper: testtools.Helper(b)}
	j.reg.Host("registry.terraform.io").Module("acme/net/aws").Version("1.0.0", "").Archive(registry.Files{"main.tf": ""}.TarGz(), 0)
	for level := range levels {
		var text strings.Builder
		for i := range width {
			fmt.Fprintf(&text, "module \"c%d\" { source = \"../l%d\" }\n", i, level+1)
		}
		j.writeBelow(b, fmt.Sprintf("l%d/main.tf", level), text.String())
	}
	j.writeBelow(b, fmt.Sprintf("l%d/main.tf", levels), last)
	j.write(b, ".gitignore", "/.cache\n") // this is also the home directory
	j.writeJSON(b, "request.json", map[string]any{
		"schema": 1, "tool": "terraform", "platforms": platforms, "mirror_json": "providers.json", "providers": []any{}, "has_facts": true,
	})
	j.writeJSON(b, "MODULE.bazel.lock", map[string]any{"lockFileVersion": 26, "moduleExtensions": struct{}{}, "facts": struct{}{}})
	for _, args := range []string{"init -q", "add -A", "commit -qm a"} {
		j.run(b, j.command(b, "git", args))
	}
	return j
}
