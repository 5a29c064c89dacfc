package neighbors

import (
	"encoding/json"
	"path"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/run/root/install"
	"rules_tf_mirror/tools/internal/run/root/target"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Siblings returns the written roots of a target's module, with the target if it is one. Under //tf:roots, only one process reads the
// whole checkout.
func Siblings(in *target.Invocation, checkout string) []install.Sibling {
	_, dir, _ := strings.Cut(in.Module, "/")
	dir = path.Clean(dir)
	if in.Shared != "" {
		read := func() ([]byte, error) { return json.Marshal(byModule(checkout)) }
		text, err := fsutil.Once(filepath.Join(in.Shared, "siblings.json"), read)
		var all map[string][]install.Sibling
		if err == nil && json.Unmarshal(text, &all) == nil {
			return all[dir]
		}
	}
	return byModule(checkout)[dir]
}

func byModule(checkout string) map[string][]install.Sibling {
	all := map[string][]install.Sibling{}
	for _, root := range Written(checkout) {
		sibling := install.Sibling{Label: root.Label, HasList: root.Providers != nil, Providers: root.Providers}
		all[root.Module] = append(all[root.Module], sibling)
	}
	return all
}
