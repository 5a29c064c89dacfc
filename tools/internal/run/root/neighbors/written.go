package neighbors

import (
	"io/fs"
	"path"
	"path/filepath"
	"strings"

	"github.com/bazelbuild/buildtools/build"
	"github.com/bazelbuild/buildtools/labels"

	"rules_tf_mirror/tools/internal/format/deployment"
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
		roots = append(roots, rootsOfPackage(checkout, pkg)...)
		return nil
	})
	return roots
}

func rootsOfPackage(checkout, pkg string) (roots []deployment.Deployment) {
	const kind = "tf_root_module"
	text := fsutil.Load(target.BuildFile(filepath.Join(checkout, pkg)))
	if !strings.Contains(text, kind) {
		return nil
	}
	file, err := build.ParseBuild(pkg, []byte(strings.TrimPrefix(text, "\ufeff")))
	if err != nil {
		return nil
	}
	split := func(label string) (dir, name string) {
		parsed := labels.ParseRelative(label, pkg)
		if parsed.Repository != "" {
			return "", ""
		}
		return path.Clean(parsed.Package), parsed.Target
	}
	isFile := func(name string) bool { return fsutil.IsRegular(filepath.Join(checkout, name)) }
	for _, rule := range file.Rules(kind) {
		if name := rule.ExplicitName(); name != "" {
			written := deployment.Written{Label: deployment.Label(pkg, name), Attribute: rule.Attr, Split: split, IsFile: isFile}
			roots = append(roots, written.Describe())
		}
	}
	return roots
}
