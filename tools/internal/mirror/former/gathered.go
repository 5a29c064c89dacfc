package former

import (
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/wantedby"
)

// Gathered returns the items as `tfmirror gather` would have written them. isLocked says that they have more, which only locking wrote:
// pins, providers for a state, or what Terragrunt units require.
func Gathered(items []mirrorjson.Item) (gathered []mirrorjson.Item, isLocked bool) {
	isOfLocking := func(r wantedby.Reason) bool {
		return strings.HasPrefix(r.String(), "pin of ") || strings.HasPrefix(r.String(), "state of ") || filekind.IsUnitFile(r.Place)
	}
	for _, item := range items {
		hasMore := slices.ContainsFunc(item.WantedBy, isOfLocking)
		isLocked = isLocked || hasMore
		if item.WantedBy = slices.DeleteFunc(slices.Clone(item.WantedBy), isOfLocking); len(item.WantedBy) > 0 || !hasMore {
			gathered = append(gathered, item)
		}
	}
	return gathered, isLocked
}
