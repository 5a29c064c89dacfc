package modinstall_test

import (
	"errors"
	"testing"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/serve/copies/modinstall"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

func TestOldTerraformGetsOnlyNormalizedCalls(t *testing.T) {
	const normal = "registry.terraform.io/" + net
	b := newBed(t, provider.Terraform)
	b.publish("1.0.0")
	b.lock(net + " 1.0.0")
	for _, test := range []struct {
		version, path, source string
		want                  error
	}{
		{"0.13.7", "./app", normal, nil},
		{"0.13.7", "./app", net, modinstall.ErrUnverified},
		{"1.0.11", "./app/", normal, modinstall.ErrUnverified},
		{"1.1.0", "./app/", net, nil},
		{"1.10.0", "./app/", net, nil},
	} {
		b.workspace = fsutil.RealPath(t.TempDir())
		b.write("main.tf", call("app", test.path, ""))
		b.write("app/main.tf", call("net", test.source, "1.0.0"))
		locked := b.in(".")
		locked.ComparesText = module.ComparesText(b.Tool, test.version)
		command := modinstall.Command{Line: tfcli.CommandLine{Command: "init"}}
		if result, err := locked.Install(t.Context(), command); err != nil || (len(result.Warnings) == 0) != (test.want == nil) {
			t.Errorf("%+v: warnings %q, error %v", test, result.Warnings, err)
		}
		command.OnlyLocked = true
		if _, err := locked.Install(t.Context(), command); !errors.Is(err, test.want) {
			t.Errorf("%+v under --locked: %v", test, err)
		}
	}
}

func TestOldTerraformKeepsItsOwnRecords(t *testing.T) {
	b := newBed(t, provider.Terraform)
	b.publish("1.0.0")
	b.lock(net + " 1.0.0")
	b.write("main.tf", call("app", "./app/", "")+call("net", net, "1.0.0"))
	b.write("app/main.tf", "")
	b.write(".terraform/modules/net/main.tf", "")
	b.write(".terraform/modules/modules.json", string(stage.FormatRecords([]config.ModuleEntry{
		{Key: "app", Source: "./app/", Dir: "app"}, {Key: "net", Source: net, Version: "1.0.0", Dir: ".terraform/modules/net"},
	})))
	locked := b.in(".")
	locked.ComparesText = true
	watch := locked.Watch("")
	if watch.IsOutdated(config.Follow(b.path("."), config.Options{Tool: b.Tool, Install: watch.Installed})) {
		t.Error("a refresh would write records that the tool rejects")
	}
	if _, err := watch.Verify(modinstall.Command{OnlyLocked: true}); !errors.Is(err, modinstall.ErrUnverified) {
		t.Errorf("under --locked: %v", err)
	}
}
