package tgcache_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/checkout/locate"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
	"rules_tf_mirror/tools/internal/serve/copies/tgcache"
)

// What commit 4c6ad64c wrote for gitSource during `terragrunt apply`, in a unit with its own settings.txt. Do not edit or regenerate it.
const (
	frozenCopy    = "3w2HHooaanQZfN_8GvQd7BxnpAg"
	frozenVersion = "vN4PpUkEyKNU3wFbbsRUcBD8YLI"
	frozenContent = "h1:6qubCViB4w1+KbvKLddDFBP8dTJY2aacPbN4sgLXbNc="
	frozenTime    = 1798600080
	frozenStamp   = `{"source":"git::https://git.acme.test/infra/modules.git?ref=v1 (h1:6qubCViB4)","content":"` + frozenContent + `",` +
		`"files":{"net/dropped.txt":"a9999c41e13bd7dd5b7b6e1df0ebe418d483ffc7ed0a3940fec18f2a9194e66b",` +
		`"net/main.tf":"ae924027c76724520b5067128c5604272595db84ef5370efae973c58e0193923",` +
		`"net/settings.txt":"a9999c41e13bd7dd5b7b6e1df0ebe418d483ffc7ed0a3940fec18f2a9194e66b"},` +
		`"version_time":1798600080,"own":["net/.terraform.lock.hcl","net/settings.txt","net/terragrunt.hcl"]}`
)

const packagedText = "of the package\n"

// newFrozenBed has a unit whose copy, at top, has the frozen stamp and a local state.
func newFrozenBed(t *testing.T) (b *bed, top string) {
	b = newBed(t)
	b.unit("unit", gitSource)
	b.write("unit/settings.txt", "of the unit\n")
	files := registry.Files{"net/main.tf": gives("one"), "net/dropped.txt": packagedText, "net/settings.txt": packagedText}
	b.lock(gitPackage, "", files).Content = frozenContent

	top = filepath.Join(b.path("unit/.terragrunt-cache"), locate.Hash(b.path("unit")), frozenCopy)
	for name, text := range map[string]string{
		"../.tfmirror-" + frozenCopy + ".json": frozenStamp,
		".terragrunt-source-version":           frozenVersion,
		"net/main.tf":                          gives("one"),
		"net/dropped.txt":                      packagedText,
		"net/settings.txt":                     "of the unit\n",
		"net/terraform.tfstate":                "the state",
	} {
		b.write(filepath.Join(top, name), text)
	}
	b.must(os.Chtimes(filepath.Join(top, ".terragrunt-source-version"), time.Time{}, time.Unix(frozenTime, 0)))
	return b, top
}

func TestFrozenUnitStamp(t *testing.T) {
	t.Parallel()
	t.Run("vouches for the copy", func(t *testing.T) {
		b, top := newFrozenBed(t)
		b.must(os.Remove(b.mirror.Modules[0].Archive)) // so nothing can be compared or refilled
		b.fill("unit")
		b.must(b.cache().Check(b.Context(), b.path("unit"), top, tfcli.AppliesPlan))
		b.expect(filepath.Dir(top), registry.Files{".tfmirror-" + frozenCopy + ".json": frozenStamp})
	})
	t.Run("knows the unit's files", func(t *testing.T) {
		b, top := newFrozenBed(t)
		b.must(os.Remove(b.path("unit/settings.txt")))
		b.fill("unit")
		b.expect(top, registry.Files{"net/settings.txt": packagedText, "net/terraform.tfstate": "the state"})
	})
	t.Run("knows the package's files", func(t *testing.T) {
		b, top := newFrozenBed(t)
		b.lock(gitPackage, "", registry.Files{"net/main.tf": gives("two")})
		if err := b.cache().Check(b.Context(), b.path("unit"), top, tfcli.AppliesPlan); !errors.Is(err, tgcache.ErrPlanOutdated) {
			t.Errorf("a plan of the former source: %v", err)
		}
		b.fill("unit")
		b.expect(top, registry.Files{"net/main.tf": gives("two"), "net/dropped.txt": "", "net/terraform.tfstate": "the state"})
	})
}

// What commit e6ffad4f left of that copy when the ref became v1.1, and the tool did not start. Do not edit or regenerate it.
const (
	frozenHold        = ".tfmirror-" + frozenCopy + ".held"
	frozenNextVersion = "gUTMl8O83wAorpLURpkvD0_TDzw"
	frozenNextContent = "h1:2482ff7171df9ff678f158c4b3840a33cd4c8c62f3018676d5b0ad0e60f1176b"
	frozenNextTime    = 1798700100
	frozenNextStamp   = `{"source":"git::https://git.acme.test/infra/modules.git?ref=v1.1 (h1:2482ff717)",` +
		`"content":"` + frozenNextContent + `","files":{"net/main.tf":"fda1d3d9e61454c9eceb7f7607abd7bd8667d7c5cde24562bbd4c011a3237417"},` +
		`"version_time":1798700100,"own":["net/.terraform.lock.hcl","net/settings.txt","net/terragrunt.hcl"]}`
)

func newFrozenHold(t *testing.T) (b *bed, top string) {
	b, top = newFrozenBed(t)
	b.unit("unit", gitSource+".1")
	b.lock(gitPackage+".1", "", registry.Files{"net/main.tf": gives("two")}).Content = frozenNextContent
	b.write(top+"/net/key.pem", "key")
	held := filepath.Join(top, "..", frozenHold)
	b.must(os.Rename(top, held))
	for name, text := range map[string]string{
		"../.tfmirror-" + frozenCopy + ".json": frozenNextStamp,
		".terragrunt-source-version":           frozenNextVersion,
		"net/main.tf":                          gives("two"),
		"net/.terragrunt-init-required":        "",
	} {
		b.write(filepath.Join(top, name), text)
	}
	for _, name := range []string{"net/key.pem", "net/settings.txt", "net/terraform.tfstate"} {
		b.must(os.Link(filepath.Join(held, name), filepath.Join(top, name)))
	}
	b.must(os.Chtimes(top+versionFile, time.Time{}, time.Unix(frozenNextTime, 0)))
	return b, top
}

func TestFrozenHeldCopy(t *testing.T) {
	t.Parallel()
	const state, key = "net/terraform.tfstate", "net/key.pem"
	for name, c := range map[string]struct {
		isDeleted    bool
		version, key string
	}{
		"no download":       {key: key},
		"a failed download": {isDeleted: true, key: key},
		"a download":        {isDeleted: true, version: "another", key: replaced + "/" + key},
	} {
		t.Run(name, func(t *testing.T) {
			b, top := newFrozenHold(t)
			moved := b.path("moved")
			if c.isDeleted {
				b.must(os.Rename(top, moved)) // as by a user who keeps these files elsewhere from now on
			}
			if c.version != "" {
				b.write(top+versionFile, c.version)
			}
			b.fill("unit")
			b.must(b.cache().Check(b.Context(), b.path("unit"), top, tfcli.UsesConfiguration))
			b.expect(top, registry.Files{"net/main.tf": gives("two"), state: "the state", c.key: "key", "../" + frozenHold + "/" + state: ""})
			if c.isDeleted {
				b.must(os.WriteFile(top+"/"+state, nil, 0o600)) // as init does after a migration
				b.must(os.WriteFile(top+"/"+key, nil, 0o600))
				b.expect(moved, registry.Files{state: "the state", key: "key"})
			}
		})
	}
}

// What generation 20 leaves beside that copy after an unlocked run of ref=feature. Do not edit or regenerate it.
const frozenTriedFile, frozenTried = ".tfmirror-" + frozenCopy + ".tried", "QwSmSm37w5J9VHalThZV97gJovs"

func TestFrozenTriedRef(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	push := b.lockMain(registry.Files{"net/main.tf": gives("locked")}, map[string]string{"app": ""})
	push(registry.Files{"net/main.tf": gives("tried")})
	b.write(filepath.Join(b.path("app/.terragrunt-cache"), locate.Hash(b.path("app")), frozenTriedFile), frozenTried)
	b.shows(b.sh(1, "cd app; terragrunt plan"), records.ErrBehindTrial.Error())
}
