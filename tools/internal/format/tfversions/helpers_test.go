package tfversions

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
)

const (
	tool   = provider.Terraform
	widget = "registry.terraform.io/acme/widget"
	net    = "registry.terraform.io/acme/net/aws"
)

func equal(t *testing.T, got, want any) {
	t.Helper()
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("-want +got\n%s", diff)
	}
}

// blocks reads a list such as "widget 1.0.0 kept; net 1.1.0 module.a module.b; net 1.2.0 removed rival=1.3.0".
func blocks(list string) (all Blocks) {
	for text := range strings.SplitSeq(list, ";") {
		words := strings.Fields(text)
		if len(words) == 0 {
			continue
		}
		b := Block{Kind: fact.OfModule, Source: net, Version: words[1]}
		if words[0] == "widget" {
			b.Kind, b.Source = fact.OfProvider, widget
		}
		for _, word := range words[2:] {
			switch rival, isRival := strings.CutPrefix(word, "rival="); {
			case isRival:
				b.Rival = rival
			case word == "kept":
				b.State = Kept
			case word == "removed":
				b.State = Removed
			default:
				b.Calls = append(b.Calls, word)
			}
		}
		all = append(all, b)
	}
	return all
}
