package install

import (
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Sizes returns the bytes in the installed package of each provider that the configuration needs.
func (p *Providers) Sizes() map[provider.Address]int64 {
	sizes := map[provider.Address]int64{}
	for _, entry := range p.locked {
		if dir := p.installedDir(entry); dir != "" && p.isRequired(entry.Provider) {
			sizes[entry.Provider] = fsutil.Size(dir)
		}
	}
	return sizes
}
