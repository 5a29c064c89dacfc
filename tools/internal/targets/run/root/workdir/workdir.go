// Package workdir provides terraform's working directory.
//
// A root runs in place, in its source directory, where the launcher writes only what `terraform init` writes. A root
// whose directory is not its whole configuration is staged in a copy under .bazel-tf.
package workdir

import (
	"path"
	"strings"

	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/config/fileref"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// Dir is terraform's working directory.
type Dir interface {
	// Path returns the directory.
	Path() string
	// Base returns the directory that stands for the root of the module's repository.
	Base() string
	// IsStaged reports whether the directory belongs to this target alone, and can have generated files.
	IsStaged() bool
	// Announce tells the user of a directory other than the plain tool's.
	Announce()
	// Update brings the files up to date. What terraform has written stays.
	Update(*Lease) error
	// Generate makes the generated files whose names contain kind exactly these.
	Generate(lease *Lease, kind string, files map[string]string) error
	// DepValues returns the values of tfvars_deps, unless the target's own variable file has the right ones.
	DepValues() map[string]cty.Value
	// ReadLock reads the user's dependency lock file.
	ReadLock() (*lockfile.DependencyLock, error)
	// CheckCalls stops a run that calls a local module which is not among the deps.
	CheckCalls([]config.Call) error
	// CheckPaths stops a run whose expressions would see other files than with the plain tool.
	CheckPaths([]fileref.Path) error
	// CheckoutPaths returns the patterns of the files that expressions read from the checkout, by path below the workspace.
	CheckoutPaths([]fileref.Path) map[string][]string
}

// New returns the staged tree if there is a reason for it, and the source directory otherwise.
func New(t *target.Root, stagedBecause string) Dir {
	if stagedBecause == "" {
		return inPlace{t}
	}
	return staged{t, stagedBecause}
}

// checkCalls reports undeclared modules. Bazel would not know that the root depends on them, and a staged tree would
// have them empty.
func checkCalls(t *target.Root, calls []config.Call) error {
	declared := map[string]bool{}
	for name := range t.Contents.Files {
		if filekind.IsConfiguration(path.Base(name), t.Tool) {
			declared[path.Dir(name)] = true
		}
	}
	var undeclared []config.Call
	for _, call := range calls {
		name := path.Join(t.Repository(), call.Dir)
		switch dir := t.SourcePath(name); {
		case declared[name], t.Includes(name), strings.HasPrefix(call.Address, "test."):
		case fsutil.Exists(dir) && !t.Contents.IsModule(dir):
		default:
			undeclared = append(undeclared, call)
		}
	}
	return t.Contents.MissingDeps(undeclared)
}
