package install

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/run/stage"
)

// Sibling is a root of the same module, as its BUILD file has it.
type Sibling struct {
	Label     string
	HasList   bool     // it has the attribute providers; otherwise it uses the pins of its module
	Providers []string // the literals there
}

// WarnOfSiblings says which roots of the directory have other versions than its generated lock file. The plain tool would take the file's
// versions for them too. A command that plans or applies warns even if it has not rewritten the file: an earlier step whose output is not
// shown may have done that. findSiblings may read the whole checkout.
func (p *Providers) WarnOfSiblings(line tfcli.CommandLine, findSiblings func() []Sibling) {
	if isDue := p.isRewritten || line.PlansOrApplies(); !isDue || !p.isGenerated {
		return
	}
	contested := slices.DeleteFunc(slices.Clone(p.locked), func(entry lockfile.Locked) bool {
		return len(p.t.Contents.Mirror.Versions(entry.Provider)) < 2
	})
	if len(contested) == 0 { // spares most runs the search for siblings
		return
	}
	siblings := findSiblings()
	var lines []string
	for _, entry := range contested {
		lines = append(lines, p.otherPins(entry, siblings)...)
	}
	if len(lines) > 0 {
		p.t.Say("Warning: %s has the versions of %s. Plain `%s init` in that directory would use them for every root, but:\n%s",
			p.t.Show(filepath.Join(p.dir.Path(), stage.LockFile)), p.t.Label, p.t.Tool, strings.Join(lines, "\n"))
	}
}

// otherPins returns a line for each sibling that has another version of a provider. The module stands for the roots that use its pins,
// since those in macros cannot be read.
func (p *Providers) otherPins(entry lockfile.Locked, siblings []Sibling) (lines []string) {
	named := []string{entry.Version.String()}
	pinOf := func(providers []string) string {
		versions, _ := pin.Lists{Providers: providers}.Versions(pin.OfProvider(entry.Provider, provider.Any), p.t.Tool)
		if len(versions) == 0 || slices.Contains(versions, entry.Version.String()) {
			return ""
		}
		return versions[0]
	}
	add := func(holder, version string) {
		named = append(named, version)
		lines = append(lines, fmt.Sprintf("  %s is pinned to %s %s, not %s", holder, entry.Provider.Short(p.t.Tool), version, entry.Version))
	}
	for _, sibling := range siblings {
		if !sibling.HasList {
			sibling.Providers = p.t.ModuleProviders
		}
		if version := pinOf(sibling.Providers); version != "" && sibling.Label != p.t.Label {
			add(sibling.Label, version)
		}
	}
	if version := pinOf(p.t.ModuleProviders); version != "" && !slices.Contains(named, version) {
		add("a root of "+p.t.ModuleLabel+" in a macro or comprehension", version)
	}
	return lines
}
