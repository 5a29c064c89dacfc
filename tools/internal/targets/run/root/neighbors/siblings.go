package neighbors

import (
	"cmp"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/run/root/install"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// Siblings returns the other roots of a target's module whose pins a BUILD file tells. Every plan may ask, so it reads only the packages
// of the module and of the target.
func Siblings(t *target.Root) (siblings []install.Sibling) {
	_, dir, _ := strings.Cut(t.Module, "/")
	dir = path.Clean(dir)
	isFile := func(string) bool { return false } // no file matters here
	for _, pkg := range slices.Compact([]string{dir, bazellabel.Package(t.Label)}) {
		file := fsutil.BuildFile(filepath.Join(t.Checkout, pkg))
		for _, call := range deployment.CallsIn(pkg, fsutil.Load(file), isFile) {
			root := call.Describe()
			if root.Module != dir || root.Label == t.Label {
				continue
			}
			if call.Attribute("providers") == nil {
				root.Providers = t.ModuleProviders
			}
			name := cmp.Or(root.Label, "a root with a computed name in "+fsutil.Relative(t.Checkout, file))
			siblings = append(siblings, install.Sibling{Name: name, Providers: root.Providers})
		}
	}
	return siblings
}
