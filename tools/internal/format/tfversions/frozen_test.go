package tfversions

import (
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
)

// generation19 has the syntax that the frozen workspace of that generation lacks. Do not edit it.
const generation19 = `id = "3fa29c1e"

module "git::https://git.acme.dev/dns.git" {
  ref    = "main"
  commit = "af9631a4af9631a4af9631a4af9631a4af9631a4" # 3fa29c1e
}

module "git::https://git.acme.dev/net.git?depth=1" {
  ref = "v1.2.0" # 3fa29c1e
}

module "https://acme.dev/app.zip" {
}

unit {
  provider "acme/widget" {
    version = "1.0.0" # 3fa29c1e
  }
}

target ":prod" {
  provider "acme/widget" {
    version = "2.0.0" # 3fa29c1e
  }
}
`

func TestFrozenSyntax(t *testing.T) {
	t.Parallel()
	f, err := Parse(FileName, []byte(generation19), provider.Terraform)
	equal(t, err, nil)
	const widget = "registry.terraform.io/acme/widget"
	equal(t, f, File{".": {
		ID: "3fa29c1e",
		Blocks: Blocks{
			{Kind: fact.OfModule, Source: "git::https://git.acme.dev/dns.git?ref=main", Version: "af9631a4af9631a4af9631a4af9631a4af9631a4"},
			{Kind: fact.OfModule, Source: "git::https://git.acme.dev/net.git?depth=1&ref=v1.2.0"},
			{Kind: fact.OfModule, Source: "https://acme.dev/app.zip"},
		},
		Unit:    Blocks{{Kind: fact.OfProvider, Source: widget, Version: "1.0.0"}},
		Targets: map[string]Blocks{":prod": {{Kind: fact.OfProvider, Source: widget, Version: "2.0.0"}}},
	}})
}
