package pin

import (
	"rules_tf_mirror/tools/internal/format/fact"
)

// beforeSwitch returns the version of a source whose configuration names the default registry of the former tool. mirror_json and the
// lists have left that host out, so after a switch of tools they seem to mean the other registry.
func (s *State) beforeSwitch(t *Target, use Use) []string {
	isKnown := func(use Use) bool { return len(s.named(t, use))+len(s.recorded(t, use))+len(s.listed(t, use)) > 0 }
	short := use
	if short.Source = fact.Counterpart(use.Source, s.Tool.Other()); short.Source == "" || isKnown(use) || !isKnown(short) {
		return nil
	}
	return s.pinned(t, short)
}
