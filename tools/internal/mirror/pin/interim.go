package pin

import (
	"context"
	"slices"

	"rules_tf_mirror/tools/internal/format/mirrorjson"
)

// Interim returns the former mirror_json with a pin for each version that a target had, or nil if no such file is needed.
//
// A directory without a pin has the version that the lockfile selects for its entry. If a run changes or drops such a selection, and is
// killed before it writes mirror_json, only these pins tell the next run what the directory had.
func (p *Plan) Interim(ctx context.Context, m Mirror) (*mirrorjson.File, error) {
	isReselected := map[string]bool{}
	for r := range p.Now.items {
		if r.exact() == "" && r.Selected(p.Now.Facts) != m.Selections[r.Key()] {
			isReselected[r.Source] = true
		}
	}
	if len(isReselected) == 0 {
		return nil, nil
	}
	in := p.Input
	in.Upgrade = Upgrade{} // the former version of a module may have other requirements
	unchanged, err := NewPlan(ctx, in, NewCatalog(p.Now.Tool, p.Now.Facts))
	if err != nil {
		return nil, err
	}
	file := p.Now.MirrorJSON
	pins := file.Select(mirrorjson.Item.IsPin)
	for _, plan := range []*Plan{p, unchanged} {
		for _, t := range except(plan.Targets, (*Target).follows) {
			for _, use := range plan.Versions[t] {
				if use.Version = use.Old; use.Old != "" && isReselected[use.Source] {
					pins = append(pins, pinItem(t, use, p.Now.Tool))
				}
			}
		}
	}
	retained := mirrorjson.Join(file.Select(mirrorjson.Item.IsRetained), m.File.Select(mirrorjson.Item.IsRetained))
	file.Items = slices.Concat(file.Select(mirrorjson.Item.IsRequired), retained, mirrorjson.Join(pins))
	return &file, nil
}
