package neighbors

import (
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/model/deployment"
	"rules_tf_mirror/tools/internal/model/environment"
	"rules_tf_mirror/tools/internal/run/root/target"
	"rules_tf_mirror/tools/internal/support/fsutil"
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
		roots = append(roots, OfPackage(checkout, pkg)...)
		return nil
	})
	return roots
}

// OfPackage returns the roots with literal names in one BUILD file.
func OfPackage(checkout, pkg string) []deployment.Deployment {
	isFile := func(name string) bool { return fsutil.IsRegular(filepath.Join(checkout, name)) }
	return rootsIn(pkg, fsutil.Load(fsutil.BuildFile(filepath.Join(checkout, pkg))), isFile)
}

func rootsIn(pkg, text string, isFile func(name string) bool) (roots []deployment.Deployment) {
	for _, call := range callsIn(pkg, text, isFile) {
		if call.Label != "" {
			roots = append(roots, call.Describe())
		}
	}
	return roots
}

// callsIn returns the calls of tf_root_module in a BUILD file. One with a computed name has no label.
func callsIn(pkg, text string, isFile func(name string) bool) (calls []deployment.Written) {
	const kind = "tf_root_module"
	if !strings.Contains(text, kind) {
		return nil
	}
	file, err := build.ParseBuild(pkg, []byte(strings.TrimPrefix(text, "\ufeff")))
	if err != nil {
		return nil
	}
	split := func(label string) (dir, name string) { return deployment.Split(label, pkg) }
	for _, call := range file.Rules(kind) {
		written := deployment.Written{Attribute: call.Attr, Split: split, IsFile: isFile, Mark: environment.MarkOfCall(call)}
		if name := call.ExplicitName(); name != "" {
			written.Label = deployment.Label(pkg, name)
		}
		calls = append(calls, written)
	}
	return calls
}

// Own returns the target as its BUILD file has it. found is false unless the literals there tell its module and its state.
func Own(t *target.Root) (own deployment.Deployment, found bool) {
	own, found = named(OfPackage(t.Checkout, deployment.Package(t.Label)), t.Label)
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
	c, pkg, name := environment.Checkout(checkout), deployment.Package(label), deployment.Name(label)
	return c.IsReplaced(pkg, name) || c.IsRetired(pkg, name)
}
