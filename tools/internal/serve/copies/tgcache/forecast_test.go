package tgcache_test

import (
	"errors"
	"slices"
	"testing"

	"rules_tf_mirror/tools/internal/serve/copies/tgcache"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/process"
)

// expecting returns a cache that notes the sources of each forecast.
func (b *bed) expecting(sources *[]string) tgcache.Cache {
	cache := b.cache()
	cache.Expect = func(modules func() []stage.RemoteModule) {
		*sources = nil
		for _, m := range modules() {
			*sources = append(*sources, m.Source)
		}
	}
	return cache
}

func TestFillExpectsOnlyTheSourcesThatItUnpacks(t *testing.T) {
	b := newBed(t)
	for dir, suffix := range map[string]string{"live/a": "", "live/b": ".1", "other": ".2"} {
		b.unit(dir, gitSource+suffix)
		b.lock(gitPackage+suffix, "", net(dir))
	}
	b.unit("live/unlocked", gitSource+".3")
	command, _ := tgcache.ParseCommand([]string{"run", "--all", "plan"}, b.path("live"), func(string) string { return "" })
	for _, want := range [][]string{{gitPackage, gitPackage + ".1"}, nil} {
		var got []string
		if b.must(b.expecting(&got).Fill(b.Context(), command)); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestGenerationExpectsItsTemplates(t *testing.T) {
	b := newBed(t)
	b.lock(mainPackage, "", ownFiles("main"))
	b.lock(gitPackage, "", ownFiles("v1"))
	b.stack("live/a", "main", "main")
	b.stack("live/b", "v1")
	var got []string
	cache, unreachable := b.expecting(&got), errors.New("the server is unreachable")
	cache.Fetch = func(m stage.RemoteModule) (stage.RemoteModule, error) { return m, unreachable }
	command, _ := tgcache.ParseCommand([]string{"stack", "generate"}, b.path("live"), func(string) string { return "" })
	_, err := cache.GenerateStacks(b.Context(), command, process.Terminal{}, "terragrunt", nil)
	if want := []string{mainPackage, gitPackage}; !errors.Is(err, unreachable) || !slices.Equal(got, want) {
		t.Errorf("got %v and %q, want %q", err, got, want)
	}
}
