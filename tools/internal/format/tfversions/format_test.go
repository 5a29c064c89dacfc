package tfversions

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/hashicorp/hcl/v2/hclwrite"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
)

// generator makes files that locking could write.
type generator struct{ *rand.Rand }

func (g generator) oneOf(choices ...string) string { return choices[g.IntN(len(choices))] }

func (g generator) file() File {
	f := File{}
	for range 1 + g.IntN(3) {
		dir, r := g.oneOf(".", ".", "modules/net", "../shared", ".terragrunt-stack/db", `a "b" ${c} %{d} \ é`), g.record()
		if dir != "." {
			r.Role = Directory + Role(g.IntN(3))
		}
		f[dir] = r
	}
	return f
}

func (g generator) record() *Record {
	r := &Record{ID: fmt.Sprintf("%08x", g.Uint32()), IsUnlocked: g.IntN(5) == 0, Targets: map[string]Blocks{}}
	r.Blocks = append(g.providers(), g.modules()...).Normal()
	if g.IntN(4) == 0 {
		r.Unit = g.providers()
	}
	for range g.IntN(2) * g.IntN(3) {
		r.Targets[g.oneOf(":dev", ":prod", "//live:qa")] = append(g.providers(), g.modules()...).Normal()
	}
	return r
}

func (g generator) version() string { return g.oneOf("1.0.0", "1.9.0", "1.10.0", "2.0.0-rc.1") }

func (g generator) host() string {
	return g.oneOf("registry.terraform.io", "registry.opentofu.org", "registry.acme.dev:8443")
}

func (g generator) providers() (all Blocks) {
	for _, name := range []string{"/acme/gadget", "/acme/widget"}[g.IntN(3):] {
		all = append(all, Block{Kind: fact.OfProvider, Source: g.host() + name, Version: g.version(), State: State(g.IntN(3))})
	}
	return all.Normal()
}

func (g generator) modules() (all Blocks) {
	state := func() State { return State(g.IntN(2)) * Removed }
	for range g.IntN(5) {
		calls := []string{g.oneOf("module.a", "../library/module.b", "~> 1.0, != 1.1.0")}
		all = append(all, Block{Kind: fact.OfModule, Source: g.host() + "/acme/net/aws", Version: g.version(), Calls: calls, State: state()})
	}
	const repository = "git::https://git.acme.dev/dns.git"
	for _, source := range []string{
		repository, repository + "?ref=main", repository + "?depth=1&ref=feature%2Fa", repository + "?ref=main&depth=1", repository + "?ref=",
		"git::ssh://git@git.acme.dev/dns.git?ref=v1.0.0", "https://acme.dev/dns.zip?ref=main", "s3::https://s3.amazonaws.com/acme/${dns}.zip",
	} {
		if b := (Block{Kind: fact.OfModule, Source: source}); g.IntN(4) == 0 {
			if strings.HasPrefix(source, "git::") && g.IntN(2) == 0 {
				b.Version = strings.Repeat(fmt.Sprintf("%08x", g.Uint32()), 5)
			}
			all = append(all, b)
		}
	}
	return all
}

func TestRoundTrip(t *testing.T) {
	t.Parallel()
	for seed := range uint64(200) {
		f, tool := generator{rand.New(rand.NewPCG(seed, 0))}.file(), []provider.Tool{provider.Terraform, provider.OpenTofu}[seed%2]
		text := f.Format(tool)
		parsed, err := Parse(FileName, text, tool)
		equal(t, err, nil)
		equal(t, parsed, f)
		equal(t, parsed.Equal(f), true)
		equal(t, string(hclwrite.Format(text)), string(text))
		if t.Failed() {
			t.Fatalf("seed %d:\n%s", seed, text)
		}
	}
}

// Git pairs renamed files by their content, and merges by lines.
func TestEachVersionRepeatsTheID(t *testing.T) {
	t.Parallel()
	equal(t, string(sampleFile().Format(tool)), sample)
}
