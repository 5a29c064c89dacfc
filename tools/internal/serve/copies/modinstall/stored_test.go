package modinstall_test

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/copies/modinstall"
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

		result, err := b.in(".").Refresh(b.Context(), modinstall.Command{})
		if b.must(err); len(result.Changes) != changes || len(result.Warnings) > 0 {
			t.Errorf("for %s: %+v, want %d changes and no warning", version, result, changes)
		}
		b.wantFile("m/main.tf", "# "+version)
		b.wantFile("m/key.pem", "written by the module")
	}
}

// The stamps of commit 0f932346 have no commit. An edited copy stays, since the lock has not moved.
func TestStoredStampOfARepository(t *testing.T) {
	b := newBed(t, provider.Terraform)
	repo := b.Host("git.acme.dev").Repository("infra/base")
	repo.Tag("v1", repo.Commit(registry.Files{"main.tf": "# locked"}))
	source := "git::" + repo.URL() + "?ref=v1"
	b.lock(source)
	b.write("main.tf", call("m", source, ""))
	b.write(".terraform/modules/modules.json",
		fmt.Sprintf(`{"Modules":[{"Key":"","Source":"","Dir":"."},{"Key":"m","Source":%q,"Dir":".terraform/modules/m"}]}`, source))
	b.write(".terraform/modules/.tfmirror.json", fmt.Sprintf(`{"m":{"source":%q,"content":%q,"files":{"main.tf":"%x"}}}`,
		source, b.mirror.Modules[0].Package.Content, sha256.Sum256([]byte("# locked"))))
	b.write(".terraform/modules/m/main.tf", "# mine")
	b.serve(1, "init")
	b.wantFile("m/main.tf", "# mine")
}

// The format of commit fd396d58, after a kill while 1.0.0 was being replaced with 1.1.0.
const storedStampsWithNext = `{"m":{"source":"","content":"","files":{"main.tf":"%x","user_data.sh":"%x"},"next":{"main.tf":"%x"}}}`

func TestFrozenStampWithNext(t *testing.T) {
	b := newBed(t, provider.Terraform)
	b.publish("2.0.0")
	b.lock(net + " 2.0.0")
	b.write("main.tf", call("m", net, "2.0.0"))
	for left, setAside := range map[string]int{"# 1.0.0": 0, "# 1.1.0": 0, "# edited": 1} {
		b.write(".terraform/modules/modules.json", `{"Modules":[{"Key":"","Source":"","Dir":"."}]}`)
		b.write(".terraform/modules/.tfmirror.json",
			fmt.Sprintf(storedStampsWithNext, sha256.Sum256([]byte("# 1.0.0")), sha256.Sum256([]byte("true")), sha256.Sum256([]byte("# 1.1.0"))))
		b.write(".terraform/modules/m/main.tf", left)
		b.write(".terraform/modules/m/user_data.sh", "true")
		b.write(".terraform/modules/m/key.pem", "written by the module")

		result, err := b.in(".").Refresh(b.Context(), modinstall.Command{})
		if b.must(err); len(result.Warnings) != setAside {
			t.Errorf("for %q: %+v, want %d warnings", left, result, setAside)
		}
		b.wantFile("m/main.tf", "# 2.0.0")
		b.wantFile("m/key.pem", "written by the module")
	}
}
