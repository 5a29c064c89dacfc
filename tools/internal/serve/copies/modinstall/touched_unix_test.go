//go:build unix

package modinstall_test

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// withSubmodule has served a package whose module calls a local one.
func withSubmodule(t *testing.T) (*bed, registry.Files) {
	b := newBed(t, provider.Terraform)
	b.write("main.tf", call("m", net, "~> 1.0"))
	files := registry.Files{
		"main.tf": "# good\n" + call("sub", "./sub", ""), "sub/main.tf": "# good\n", "sub/deleted.tf": "", "shared/common.tf": "# good\n",
		"README.md": "",
	}
	b.Host(b.Tool.DefaultHost()).Module(net).Version("1.0.0", "").Archive(files.TarGz(), 0)
	b.lock(net + " ~> 1.0")
	b.serve(0, "init")
	return b, files
}

// editStamp changes the stamp of the call m.
func (b *bed) editStamp(edit func(stamp map[string]any)) {
	var stamps map[string]map[string]any
	file := b.path(".terraform/modules/.tfmirror.json")
	b.must(json.Unmarshal([]byte(fsutil.Load(file)), &stamps))
	edit(stamps["m"])
	b.must(fsutil.SavePublicJSON(file, stamps))
}

func TestPlanNoticesEachEditOfLoadedConfiguration(t *testing.T) {
	for _, name := range []string{"main.tf", "sub/main.tf", "sub/added.tf", "sub/deleted.tf", "shared/common.tf"} {
		b, files := withSubmodule(t)
		const target = "../shared/common.tf" // as in a package from Git, which keeps its links
		b.must(os.Symlink(target, b.path(".terraform/modules/m/sub/common.tf")))
		b.editStamp(func(stamp map[string]any) { stamp["files"].(map[string]any)["sub/common.tf"] = "link to " + target })
		if warnings := b.refresh().Warnings; len(warnings) > 0 {
			t.Fatalf("an intact copy has the warnings %q", warnings)
		}
		file := b.path(".terraform/modules/m/" + name)
		before, err := os.Stat(file)
		b.must(os.WriteFile(file, []byte(strings.Replace(files[name], "good", "evil", 1)), 0o644))
		if err == nil {
			b.must(os.Chtimes(file, time.Time{}, before.ModTime()))
		}
		if name == "sub/deleted.tf" {
			b.must(os.Remove(file))
		}
		if warnings := b.refresh().Warnings; len(warnings) != 1 || !strings.Contains(warnings[0], name) {
			t.Errorf("after an edit of %s, the warnings are %q", name, warnings)
		}
	}
}

func TestPlanLeavesACopyWithTheStatOfAnEarlierRelease(t *testing.T) {
	b, files := withSubmodule(t)
	stats := map[string]string{}
	for name := range files {
		if strings.HasSuffix(name, ".tf") {
			stats[name] = digest.Stat(b.path(".terraform/modules/m/" + name))
		}
	}
	b.editStamp(func(stamp map[string]any) { stamp["stat"] = digest.Of(stats, []string{"main.tf"}) })
	readme := b.path(".terraform/modules/m/README.md")
	b.must(os.Remove(readme))
	if b.refresh(); fsutil.Exists(readme) {
		t.Error("the plan has filled the copy again")
	}
	if b.serve(0, "init"); !fsutil.Exists(readme) {
		t.Error("init has not restored the missing file")
	}
}
