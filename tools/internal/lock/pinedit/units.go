package pinedit

import (
	"maps"
	"path"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// unit is a Terragrunt unit. It may read a literal in any argument and through any function, so only an evaluation shows whether it does.
type unit struct {
	dir        string
	isSelected bool
	now        terragrunt.Outcome
	withEdit   func(file string, text []byte) terragrunt.Outcome
}

func (r Request) evaluateUnits() (all []unit) {
	isSelected := map[string]bool{}
	for dir, isDeployed := range r.Deployed {
		if isDeployed {
			isSelected[dir] = r.Plan.Upgrade.Selects(&pin.Consumer{Dir: path.Join(dir, filekind.UnitFiles[0])})
		}
	}
	for _, c := range xslices.Filter(r.Plan.Consumers, (*pin.Consumer).IsUnit) {
		isSelected[c.LockDir()] = r.Plan.SelectsAllOf(c)
	}
	for _, dir := range slices.Sorted(maps.Keys(isSelected)) {
		now, withEdit := r.Units.Outcomes(filepath.Join(r.Plan.Dir, dir))
		all = append(all, unit{dir, isSelected[dir], now, withEdit})
	}
	return all
}

// reachedUnits returns the units that an edit must not change, but would: any argument of a unit outside --root, or the source of a
// selected unit that has not asked for the edit.
func (e *editor) reachedUnits(next *edit) []unit {
	if e.Units == nil || slices.Contains([]string{".tf", ".tofu"}, path.Ext(next.File)) {
		return nil
	}
	text := e.files([]*edit{next})[0].edited
	return xslices.Filter(e.units(), func(u unit) bool {
		if slices.Contains(next.Dirs, u.dir) {
			return false
		}
		edited := u.withEdit(next.file, text)
		return edited.Source != u.now.Source || !u.isSelected && !edited.Equal(u.now)
	})
}
