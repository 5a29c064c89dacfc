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
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

// Sibling is another root of the same module.
type Sibling struct {
	Name      string
	Providers []string // its pins, or those of its module if it has none
}

// WarnOfSiblings says which roots of the directory have other versions than its generated lock file. The plain tool would take the file's
// versions for them too. A command that plans or applies warns even if it has not rewritten the file: an earlier step whose output is not
// shown may have done that.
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

// otherPins returns a line for each sibling that has another version of a provider.
func (p *Providers) otherPins(entry lockfile.Locked, siblings []Sibling) (lines []string) {
	for _, sibling := range siblings {
		versions, _ := pin.Lists{Providers: sibling.Providers}.Versions(pin.OfProvider(entry.Provider, provider.Any), p.t.Tool)
		if len(versions) > 0 && !slices.Contains(versions, entry.Version.String()) {
			lines = append(lines,
				fmt.Sprintf("  %s is pinned to %s %s, not %s", sibling.Name, entry.Provider.Short(p.t.Tool), versions[0], entry.Version))
		}
	}
	return lines
}
