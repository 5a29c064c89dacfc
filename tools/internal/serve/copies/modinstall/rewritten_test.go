//go:build unix

package modinstall_test

import (
	"os"
	"slices"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/copies/modinstall"
)

func TestLocalSourceBehindALinkedDataDirectory(t *testing.T) {
	const written, rewritten = "./inner", "../../../real/modules/m/inner"
	b := newBed(t, provider.OpenTofu)
	for _, version := range []string{"1.0.0", "1.1.0"} {
		files := registry.Files{"main.tf": call("inner", written, ""), "inner/main.tf": "# " + version}
		b.Host(b.Tool.DefaultHost()).Module(net).Version(version, "").Archive(files.TarGz(), 0)
	}
	b.must(os.MkdirAll(b.path("real"), 0o755))
	b.must(os.Symlink("real", b.path("via")))
	b.write("own/main.tf", "")
	b.dataDir = b.path("via")
	expect := func(release, moduleVersion, own, want string) {
		t.Helper()
		b.write("main.tf", call("m", net, moduleVersion)+call("own", own, ""))
		b.lock(net + " " + moduleVersion)
		locked := b.in(".")
		locked.SourceForm = modinstall.SourceFormOf(b.Tool, release)
		_, err := locked.Install(t.Context(), modinstall.Command{DataDir: b.dataDir, Line: tfcli.CommandLine{Command: "init"}})
		b.must(err)
		records, err := config.ReadRecords(b.path("via/modules/modules.json"))
		b.must(err)
		var got []string
		for _, r := range records[2:] { // after the root and m
			got = append(got, r.Source)
		}
		if !slices.Equal(got, []string{want, own}) {
			t.Errorf("OpenTofu %q gets the sources %q, want %s and %s", release, got, want, own)
		}
		watch := locked.Watch(b.dataDir)
		if watch.IsOutdated(config.Follow(b.path("."), config.Options{Tool: b.Tool, Install: watch.Installed})) {
			t.Errorf("with OpenTofu %q, every command refreshes", release)
		}
	}
	for _, release := range []string{"", "1.12.14", "1.12.17", "1.13.12", "1.13.15", "1.14.0"} {
		expect(release, "1.0.0", "./own", written)
	}
	for _, release := range []string{"1.12.15", "1.13.14"} {
		b.must(os.Remove(b.path("via/modules/modules.json")))
		expect(release, "1.0.0", "./own", rewritten)
	}
	expect("", "1.0.0", "./own", rewritten) // as under tf.local, after the tool has recorded it
	expect("", "1.1.0", "../live/own", rewritten)
	expect("1.13.15", "1.1.0", "../live/own", written) // that release would refuse what 1.13.14 has recorded
}
