package advice

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/environment"
)

// List joins texts, each once. It may leave some out.
type List func(texts []string) string

// Warnings returns one message for each distinct directive of Suggest. roots are the directories of all root modules that would inherit a
// directive from above, whether they have a suggestion or not.
func Warnings(directives map[string]string, roots []string, list List) (warnings []string) {
	groups := map[string][]string{}
	for dir, directive := range directives {
		groups[directive] = append(groups[directive], dir)
	}
	for _, directive := range slices.Sorted(maps.Keys(groups)) {
		dirs := groups[directive]
		text := fmt.Sprintf("%s: each environment has a backend file, but no root module. Add this directive to %s:\n    # %s %s",
			list(dirs), place(dirs, roots, list), environment.ShortKeyword, directive)
		warnings = append(warnings, text)
	}
	return warnings
}

// place says where a directive belongs. It is the common directory of the modules only if no other root module would inherit it there.
func place(dirs, roots []string, list List) string {
	isMeant := map[string]bool{}
	common := dirs[0]
	for _, dir := range dirs {
		isMeant[dir] = true
		for !contains(common, dir) {
			common = path.Dir(common)
		}
	}
	others := slices.DeleteFunc(slices.Clone(roots), func(root string) bool { return isMeant[root] || !contains(common, root) })
	text := path.Join(common, "BUILD.bazel")
	if len(others) > 0 && len(dirs) > 1 {
		text = "the BUILD file of each of these modules. In " + text + " it would also apply to " + list(others)
	}
	heirs := slices.DeleteFunc(others, func(root string) bool {
		return !slices.ContainsFunc(dirs, func(dir string) bool { return contains(dir, root) })
	})
	if len(heirs) > 0 {
		text += ". The root modules below (" + list(heirs) + ") inherit it, unless you give them their own or an empty one"
	}
	return text
}

func contains(dir, name string) bool {
	return dir == "." || name == dir || strings.HasPrefix(name, dir+"/")
}
