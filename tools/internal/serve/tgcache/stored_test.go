package tgcache_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/locate"
	"rules_tf_mirror/tools/internal/serve/tgcache"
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
