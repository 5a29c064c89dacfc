//go:build unix

package modinstall_test

import (
	"io/fs"
	"os"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/copies/modinstall"
	"rules_tf_mirror/tools/internal/serve/copies/planmark"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

const (
	script       = ".terraform/modules/m/bin/run.sh"
	nestedScript = ".terraform/modules/m.inner/run.sh"
)

// withScripts returns an initialized bed, whose module and its nested one each have a script.
func withScripts(t *testing.T) *bed {
	b := newBed(t, provider.Terraform)
	host := b.Host(b.Tool.DefaultHost())
	host.Module("acme/inner/aws").Version("1.0.0", "").Archive(registry.Files{"main.tf": "", "run.sh*": "true"}.TarGz(), 0)
	files := registry.Files{"main.tf": call("inner", "acme/inner/aws", ""), "bin/run.sh*": "true", "data": ""}
	host.Module(net).Version("1.0.0", "").Archive(files.TarGz(), 0)
	b.lock(net)
	b.write("main.tf", call("m", net, ""))
	b.serve(0, "init")
	return b
}

func (b *bed) wantMode(name string, want fs.FileMode) {
	b.Helper()
	info, err := os.Stat(b.path(name))
	if b.must(err); info.Mode() != want {
		b.Errorf("%s has the mode %v, want %v", name, info.Mode(), want)
	}
}

func (b *bed) loseModes() {
	for _, name := range fsutil.ListFiles(b.path(".terraform")) {
		b.must(os.Chmod(b.path(".terraform/"+name), 0o644))
	}
}

func TestScriptBecomesExecutableAgain(t *testing.T) {
	for name, run := range map[string]func(*bed){
		"init": func(b *bed) { b.serve(0, "init") },
		"get":  func(b *bed) { b.serve(0, "get") },
		"edited": func(b *bed) {
			b.write(script, "mine")
			b.serve(1, "init")
			b.wantFile("m/bin/run.sh", "mine")
		},
		"target": func(b *bed) {
			run := modinstall.TargetRun{Omits: func(string, string) bool { return false }}
			_, err := b.in(".").InstallForTarget(b.Context(), run)
			b.must(err)
		},
		"apply FILE": func(b *bed) {
			records, err := config.ReadRecords(b.path(".terraform/modules/modules.json"))
			b.must(err)
			plan := planmark.Plan{Records: map[string]config.ModuleEntry{}}
			for _, r := range records {
				plan.Records[r.Key] = r
			}
			_, err = b.in(".").FollowPlan(b.Context(), modinstall.Command{}, plan)
			b.must(err)
		},
		"stamps of dea9228f": func(b *bed) {
			const stamps = ".terraform/modules/.tfmirror.json"
			b.write(stamps, strings.ReplaceAll(fsutil.Load(b.path(stamps)), `"executable"`, `"unknown"`))
			b.serve(0, "init")
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := withScripts(t)
			b.loseModes()
			run(b)
			b.wantMode(script, 0o755)
			b.wantMode(nestedScript, 0o755)
			b.wantMode(".terraform/modules/m/data", 0o644)
		})
	}
}

func TestNoModeChangesThroughALink(t *testing.T) {
	for _, linked := range []string{script, ".terraform/modules/m/bin", ".terraform/modules/m"} {
		b := withScripts(t)
		b.loseModes()
		b.must(os.Rename(b.path(linked), b.path("../mine")))
		b.must(os.Symlink(b.path("../mine"), b.path(linked)))
		b.must(os.Link(b.path(nestedScript), b.path("../stored")))
		_, err := b.try("init")
		b.must(err)
		b.wantMode("../mine"+strings.TrimPrefix(script, linked), 0o644)
		b.wantMode("../stored", 0o644)
		b.wantMode(nestedScript, 0o755)
	}
}
