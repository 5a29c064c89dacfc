package served_test

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/served"
)

// The formats of commit 0f932346, after an `init -upgrade` that has taken another directory's version.
const (
	storedRecords = `{"Modules":[{"Key":"","Source":"","Dir":"."},` +
		`{"Key":"m","Source":"registry.terraform.io/acme/net/aws","Version":"1.1.0","Dir":".terraform/modules/m"}]}`
	storedStamps = `{"m":{"source":"registry.terraform.io/acme/net/aws","version":"1.1.0","upgraded_from":"1.0.0","content":%q,` +
		`"files":{"main.tf":"%x","user_data.sh":"%x"}}}`
)

func TestStoredStamps(t *testing.T) {
	b := newBed(t, provider.Terraform)
	b.publish("1.0.0", "1.1.0")
	b.lock(net+" 1.1.0", net+" 1.0.0")
	for version, changes := range map[string]int{"1.1.0": 0, "1.0.0": 1} {
		b.write("main.tf", call("m", net, version))
		b.write(".terraform/modules/modules.json", storedRecords)
		b.write(".terraform/modules/.tfmirror.json",
			fmt.Sprintf(storedStamps, b.mirror.Modules[0].Package.Content, sha256.Sum256([]byte("# 1.1.0")), sha256.Sum256([]byte("true"))))
		b.write(".terraform/modules/m/main.tf", "# 1.1.0")
		b.write(".terraform/modules/m/user_data.sh", "true")
		b.write(".terraform/modules/m/key.pem", "written by the module")

		result, err := b.in(".").Refresh(b.Context(), served.Command{})
		if b.must(err); len(result.Changes) != changes || len(result.Warnings) > 0 {
			t.Errorf("for %s: %+v, want %d changes and no warning", version, result, changes)
		}
		b.wantFile("m/main.tf", "# "+version)
		b.wantFile("m/key.pem", "written by the module")
	}
}
