package tgcache_test

import (
	"errors"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/copies/tgcache"
	"rules_tf_mirror/tools/internal/support/process"
)

func TestCommandThatNeedsTheMirrorDownloadsNothingThatItLacks(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.lock(gitPackage, "", registry.Files{"net/main.tf": gives("ours")})
	b.unit("ours", gitSource)
	b.unit("theirs", strings.Replace(gitSource, "v1", "v2", 1))
	b.unit("reader", gitSource, dependsOn("../theirs"))
	b.unit("local", "../module")
	b.unit("computed", `${run_cmd("source")}`)
	refused := tgcache.ErrNotInLastResult
	for dir, want := range map[string]error{"ours": nil, "local": nil, "computed": nil, "theirs": refused, "reader": refused} {
		command := tgcache.Command{WorkingDir: b.path(dir), Name: "output", Use: tfcli.UsesBackend, NeedsMirror: true}
		if err := b.cache().Fill(t.Context(), command); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", dir, err, want)
		}
	}
	b.expect(b.copyOf("ours"), registry.Files{"net/main.tf": gives("ours")})

	b.write("stack/terragrunt.stack.hcl", "unit \"a\" {\n  source = \"git::https://"+gitHost+"/theirs.git//a?ref=v1\"\n  path = \"a\"\n}\n")
	command, _ := tgcache.ParseCommand([]string{"run", "--all", "output"}, b.path("stack"), func(string) string { return "" })
	command.NeedsMirror = true
	if _, err := b.cache().GenerateStacks(t.Context(), command, process.Terminal{}, "", nil); !errors.Is(err, refused) {
		t.Errorf("for a template, got %v, want %v", err, refused)
	}
}
