package deployment

import (
	"path/filepath"
	"strings"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// OfPackage returns the roots with literal names in one BUILD file.
func OfPackage(checkout, pkg string) []Deployment {
	isFile := func(name string) bool { return fsutil.IsRegular(filepath.Join(checkout, name)) }
	return RootsIn(pkg, fsutil.Load(fsutil.BuildFile(filepath.Join(checkout, pkg))), isFile)
}

// RootsIn returns the roots with literal names in the text of a BUILD file.
func RootsIn(pkg, text string, isFile func(name string) bool) (roots []Deployment) {
	for _, call := range CallsIn(pkg, text, isFile) {
		if call.Label != "" {
			roots = append(roots, call.Describe())
		}
	}
	return roots
}

// CallsIn returns the calls of tf_root_module in a BUILD file. One with a computed name has no label.
func CallsIn(pkg, text string, isFile func(name string) bool) (calls []Written) {
	const kind = "tf_root_module"
	if !strings.Contains(text, kind) {
		return nil
	}
	file, err := build.ParseBuild(pkg, []byte(strings.TrimPrefix(text, "\ufeff")))
	if err != nil {
		return nil
	}
	split := func(label string) (dir, name string) { return bazellabel.Split(label, pkg) }
	for _, call := range file.Rules(kind) {
		written := Written{Attribute: call.Attr, Split: split, IsFile: isFile, Mark: environment.MarkOfCall(call)}
		if name := call.ExplicitName(); name != "" {
			written.Label = bazellabel.Of(pkg, name)
		}
		calls = append(calls, written)
	}
	return calls
}
