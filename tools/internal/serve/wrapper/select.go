package wrapper

import (
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/serve/selection"
	"rules_tf_mirror/tools/internal/serve/served"
	"rules_tf_mirror/tools/internal/serve/stage"
)

// choice is the version that a directory gets of one provider.
type choice struct {
	selection.Choice
	facts      selection.Facts
	source     provider.Address
	isRequired bool           // by the configuration; otherwise the state may need it
	pkg        *stage.Package // nil if the mirror lacks that version
}

// selectProviders chooses for the providers of the configuration, those of the lock file, and some more.
func selectProviders(c command, dir directory, more ...provider.Address) (choices []choice) {
	cfg := dir.config()
	sources := slices.AppendSeq(slices.Clone(more), maps.Keys(cfg.Constraints))
	for _, entry := range dir.lock.Entries {
		sources = append(sources, entry.Provider)
	}
	slices.SortFunc(sources, provider.Address.Compare)
	var pins map[provider.Address][]string
	if c.ServesModules && cfg.doubt == nil {
		locked := served.Modules{Tool: c.Tool, Workspace: c.Workspace, Mirror: c.Mirror}
		pins = locked.ProviderPins(dir.Dir, cfg.Constraints)
	}
	for _, a := range slices.Compact(sources) {
		constraint, isRequired := cfg.Constraints[a]
		facts := selection.Facts{Required: pin.OfProvider(a, constraint), Locked: pins[a], IsUpgrade: c.line.Enabled("upgrade")}
		for _, v := range c.Mirror.Versions(a) {
			facts.Mirrored = append(facts.Mirrored, v.String())
		}
		if entry, found := dir.lock.Pin(a); found {
			facts.Present = entry.Version.String()
		}
		chosen := selection.Select(facts)
		choices = append(choices, choice{
			Choice: chosen, facts: facts, source: a, isRequired: isRequired, pkg: findPackage(c.Mirror, a, chosen.Version),
		})
	}
	return choices
}

func findPackage(mirror stage.Mirror, a provider.Address, version string) *stage.Package {
	source := a.String()
	for i, p := range mirror.Packages {
		if p.Source == source && p.Version == version {
			return &mirror.Packages[i]
		}
	}
	return nil
}

// explainChoices warns of the versions that the lock has not decided.
func explainChoices(c command, choices []choice) {
	for _, ch := range choices {
		if ch.Reason == selection.Disputed {
			c.warn("this directory has different pins of %s (%s), so init takes the newest allowed version in the mirror",
				ch.source.Short(c.Tool), strings.Join(ch.facts.Locked, ", "))
		}
	}
}
