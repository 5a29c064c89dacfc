package lockfile

import (
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/provider"
)

var builtHash = provider.Hash{Scheme: "bazel", Value: "tf_provider"}

// BuiltHashes returns the hashes of a provider that Bazel builds. The tools ignore the unknown scheme, and so accept any build.
// No hashes at all would do that too, but that is how a plan from a staged tree is recognized.
func BuiltHashes() []provider.Hash { return []provider.Hash{builtHash} }

// WithBuilt returns a copy in which the entry of a provider, if there is one, has a version and BuiltHashes. Comments stay.
func (d *DependencyLock) WithBuilt(a provider.Address, v provider.Version, tool provider.Tool) *DependencyLock {
	i := slices.IndexFunc(d.Entries, func(e Locked) bool { return e.Provider == a })
	if i < 0 || d.Entries[i].Version == v && slices.Equal(d.Entries[i].Hashes, BuiltHashes()) {
		return d
	}
	edited := *d
	edited.Entries = slices.Clone(d.Entries)
	edited.Entries[i].Version = v
	edited.Entries[i].Hashes = BuiltHashes()
	file, diags := hclwrite.ParseConfig(d.text, d.Path, hcl.InitialPos)
	if diags.HasErrors() {
		edited.text = Format(edited.Entries, tool)
		return &edited
	}
	for _, block := range file.Body().Blocks() {
		if block.Type() != "provider" {
			continue
		}
		if other, _ := provider.ParseAddress(block.Labels()[0], tool); other == a { // reading has checked the labels
			block.Body().SetAttributeValue("version", cty.StringVal(v.String()))
			block.Body().SetAttributeValue("hashes", cty.ListVal([]cty.Value{cty.StringVal(builtHash.String())}))
		}
	}
	edited.text = file.Bytes()
	return &edited
}
