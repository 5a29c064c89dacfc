package pin

import (
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/wantedby"
)

// sparseRecords are the parts of mirror_json that the directories outside a sparse checkout may rely on.
type sparseRecords struct {
	required, pins []mirrorjson.Item
	entries        []Requirement // of required
}

// sparseRecords returns the pins of absent directories, and the requirements of all but the deployed ones that are checked out. An
// absent directory may call any other module, whose files its entries then name.
func (p *Plan) sparseRecords() (s sparseRecords) {
	if len(p.Absent) == 0 {
		return s
	}
	isDeployed := map[string]bool{}
	for _, t := range filter(p.Targets, (*Target).hasConfig) {
		if (t.IsUnit() || t.Config.HasBackend) && !p.Absent[t.LockDir()] {
			isDeployed[t.LockDir()] = true
		}
	}
	for _, item := range p.Now.MirrorJSON.Items {
		pin := item
		pin.WantedBy = filter(item.WantedBy, func(r wantedby.Reason) bool {
			return r.Kind == wantedby.Pin && p.Absent[LockDirOf(DirectoryOf(r.Place))]
		})
		if len(pin.WantedBy) > 0 {
			s.pins = append(s.pins, pin)
		}
		item.WantedBy = filter(item.WantedBy, func(r wantedby.Reason) bool {
			return r.Kind == wantedby.Required && !isDeployed[p.Now.Moves.Present(p.Now.directoryOf(r))]
		})
		if len(item.WantedBy) > 0 {
			s.required = append(s.required, item)
			s.entries = append(s.entries, parseItem(item, p.Now.Tool))
		}
	}
	return s
}

// limit returns the version that an entry may select in place of a wanted one. An absent directory cannot get a new pin, so no entry
// that serves it may lead it to another version.
func (s sparseRecords) limit(r Requirement, wanted string, now *State) string {
	for _, held := range s.entries {
		if held.Source != r.Source || !held.includes(r.Constraint) {
			continue
		}
		if recorded := r.Selected(now.Facts); recorded != "" {
			return recorded
		}
		if had := held.Selected(now.Facts); r.Allows(had) && held.Allows(wanted) && compareVersions(had, wanted) < 0 {
			wanted = had
		}
	}
	return wanted
}
