package neighbors

import (
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// Written returns the roots with literal names in the BUILD files of a checkout. It passes over hidden and unreadable directories,
// and other checkouts.
func Written(checkout string) (roots []deployment.Deployment) {
	top := checkout + string(filepath.Separator) // it may be a link
	_ = filepath.WalkDir(top, func(dir string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return nil
		}
		pkg := fsutil.Relative(checkout, dir)
		isCheckout := fsutil.Exists(filepath.Join(dir, "MODULE.bazel"))
		if pkg != "." && (isCheckout || strings.HasPrefix(entry.Name(), ".")) {
			return fs.SkipDir
		}
		roots = append(roots, deployment.OfPackage(checkout, pkg)...)
		return nil
	})
	return roots
}

// Own returns the target as its BUILD file has it. found is false unless the literals there tell its module and its state.
func Own(t *target.Root) (own deployment.Deployment, found bool) {
	own, found = named(deployment.OfPackage(t.Checkout, bazellabel.Package(t.Label)), t.Label)
	return own, found && own.Module != "" && !own.UnknownState
}

func named(roots []deployment.Deployment, label string) (root deployment.Deployment, found bool) {
	if i := slices.IndexFunc(roots, func(d deployment.Deployment) bool { return d.Label == label }); i >= 0 {
		return roots[i], true
	}
	return root, false
}

// isLeftOver reports whether a root is one that sync leaves for the user to delete, after its environment was renamed or has replaced it.
func isLeftOver(checkout, label string) bool {
	c, pkg, name := environment.Checkout(checkout), bazellabel.Package(label), bazellabel.Name(label)
	return c.IsReplaced(pkg, name) || c.IsRetired(pkg, name)
}
