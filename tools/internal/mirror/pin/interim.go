package pin

import (
	"context"
	"slices"

	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/wantedby"
	"rules_tf_mirror/tools/internal/mirror/module"
)

// Interim returns the former mirror_json with the pins that must be written before the lockfile, or nil if no such file is needed.
//
// A directory without a pin has the version that the lockfile selects for its entry, and the shared commit of a branch. If a run changes
// or drops one of those, and is killed before it writes mirror_json, only these pins keep the directory from getting another's version.
func (p *Plan) Interim(ctx context.Context, m Mirror) (*mirrorjson.File, error) {
	isReselected := map[string]bool{}
	for r := range p.Now.items {
		if r.exact() == "" && r.Selected(p.Now.Facts) != m.Selections[r.Key()] {
			isReselected[r.Source] = true
		}
	}
	branchPins, pinnedCalls := p.firstBranchPins(m.File)
	if len(isReselected)+len(branchPins) == 0 {
		return nil, nil
	}
	versionPins, err := p.pinsOfFormerVersions(ctx, isReselected)
	if err != nil {
		return nil, err
	}
	file := p.Now.MirrorJSON
	file.Items = slices.Concat(
		mirrorjson.Join(file.Select(mirrorjson.Item.IsRequired), pinnedCalls),
		mirrorjson.Join(file.Select(mirrorjson.Item.IsRetained), m.File.Select(mirrorjson.Item.IsRetained)),
		mirrorjson.Join(file.Select(mirrorjson.Item.IsPin), versionPins, branchPins),
	)
	return &file, nil
}

// pinsOfFormerVersions returns a pin for each version that a target had of some sources.
func (p *Plan) pinsOfFormerVersions(ctx context.Context, sources map[string]bool) (pins []mirrorjson.Item, err error) {
	if len(sources) == 0 {
		return nil, nil
	}
	in := p.Input
	in.Upgrade = Upgrade{} // the former version of a module may have other requirements
	unchanged, err := NewPlan(ctx, in, NewCatalog(p.Now.Tool, p.Now.Facts))
	if err != nil {
		return nil, err
	}
	for _, plan := range []*Plan{p, unchanged} {
		for _, t := range except(plan.Targets, (*Target).follows) {
			for _, use := range plan.Versions[t] {
				if use.Version = use.Old; use.Old != "" && sources[use.Source] {
					pins = append(pins, pinItem(t, use, p.Now.Tool))
				}
			}
		}
	}
	return pins, nil
}

// firstBranchPins returns the pins in a new mirror_json of the directories that leave the shared commit of a branch, and the entries
// that have Bazel fetch those commits. They name the new commit, because a directory that comes from another ref has no former one.
func (p *Plan) firstBranchPins(next mirrorjson.File) (pins, calls []mirrorjson.Item) {
	isPinned := map[string]bool{} // by package
	for _, item := range next.Select(mirrorjson.Item.IsBranchPin) {
		hadPin := func(r wantedby.Reason) bool { return p.Now.pinAt(place{holder: r.Place, source: item.Module}) != "" }
		if item.WantedBy = except(item.WantedBy, hadPin); len(item.WantedBy) > 0 {
			pins = append(pins, item)
			isPinned[module.AtCommit(item.Module, item.Version)] = true
		}
	}
	if len(pins) == 0 {
		return nil, nil
	}
	return pins, next.Select(func(item mirrorjson.Item) bool {
		return item.Module != "" && isPinned[packageOfCall(item.Module, p.Now.Tool)]
	})
}
