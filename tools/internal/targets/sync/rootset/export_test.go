package rootset

import (
	"rules_tf_mirror/tools/internal/format/statelink"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
)

// Links describes which roots read the states of which.
func (s *Set) Links() []string {
	links, _ := s.States.findLinks(s.All)
	return xslices.Map(links, statelink.Link.String)
}

func (f InventoryFile) IsStale(now inventory.Inventory) bool { return f.isStale(now) }

func (f InventoryFile) Content() inventory.Inventory { return f.content }
