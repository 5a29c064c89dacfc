//go:build unix

package wrapper_test

import (
	"fmt"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

func TestMissingProviderIsNamed(t *testing.T) {
	t.Parallel()
	forTools(t, func(top *bed) {
		message := func(b *bed, started string) string {
			b.Helper()
			_, text, _ := strings.Cut(b.with("TF_CLI_ARGS=").want(1, started, "init").Stderr, "tfmirror: ")
			return text
		}
		b := top.in("absent")
		b.write("main.tf", requires("absent", "~> 2.0", "demo", "1.5.0", "other", "1.0.0"))
		text := message(b, "hidden-init")
		if b.wantIn(text, "tf.download", `"`+source("absent")+`:~> 2.0",`, `"`+source("demo")+`:1.5.0",`); strings.Contains(text, "other") {
			b.Errorf("the message names a provider of the mirror:\n%s", text)
		}

		b.write("main.tf", oneFile)
		b.write(lockFile, entry("demo", "1.2.0", otherH1))
		b.wantIn(message(b, "init"), `"`+source("demo")+`:1.2.0"`, "init -upgrade")
		b.write(lockFile, entry("demo", "0.9.0", otherH1)) // the tool's own advice works
		if text := message(b, "init"); text != "" {
			b.Errorf("the mirror lacks nothing:\n%s", text)
		}

		b = top.in("only in the state")
		b.index.MirrorJSON = "providers.json"
		b.index.Refused = []stage.Refusal{{Source: source("mac"), Version: "1.0.0", Reason: "REASON"}}
		b.saveIndex()
		b.write("main.tf", "locals {}\n")
		b.write(tfcli.DefaultState, fmt.Sprintf(`{"version": 4, "serial": 1, "lineage": "a", "resources": [{"mode": "managed",
			"type": "a_b", "name": "c", "provider": "provider[\"%s\"]", "instances": [{"attributes": {}}]}]}`, source("gone")))
		b.wantIn(message(b, "init"), "//:providers_lock", "providers.json", `"`+source("gone")+`"`)
		b.remove(tfcli.DefaultState)
		b.write("main.tf", requires("mac", "~> 1.0"))
		if text := message(b, "init"); !strings.Contains(text, "REASON") || strings.Contains(text, "sync") {
			b.Errorf("want the reason, and no entry to add:\n%s", text)
		}
	})
}

// tofu takes the version of an entry that terraform has written for its own registry.
func TestMissingVersionOfTerraformsLockFileIsNamed(t *testing.T) {
	t.Parallel()
	b := newBed(t, provider.OpenTofu)
	b.write(b.unpack("registry.opentofu.org/hashicorp/demo", "1.0.0", "")+"/terraform-provider-demo", "")
	b.write("main.tf", "provider \"demo\" {}\n")
	b.write(lockFile, strings.Replace(entry("demo", "1.2.0", otherH1), source("demo"), "registry.terraform.io/hashicorp/demo", 1))
	b.wantIn(b.want(1, "init", "init").Stderr, `"hashicorp/demo:1.2.0"`, "tofu init -upgrade")
}
