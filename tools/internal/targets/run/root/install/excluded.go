package install

import (
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

// CheckExcluded fails if a required provider or an installed module has a release that exclude_versions has gained since the last lock.
func (p *Providers) CheckExcluded(modules []config.ModuleEntry) error {
	used := stage.Used{}
	for a := range p.required {
		if chosen := p.offered[a]; chosen != nil {
			used.Add(chosen.Source, chosen.Version)
		}
	}
	used.AddInstalled(modules, p.t.Tool)
	return used.CheckExcluded(p.t.ExcludeVersions, p.t.Tool)
}
