package target

import (
	"os"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/run/staging"
)

// StoreName is the directory of the workspace where root modules keep plans and data. Plans have secrets in clear text.
const StoreName = deployment.StoreName

// Store is the private directory of one target, such as .bazel-tf/live+prod. These files bind it to a state:
//
//	data/          TF_DATA_DIR
//	workspace      the workspace that was selected through this target, or last declared
//	backend.json   what the recorded backend was initialized from
//	accepted/      for each workspace, the backend that is known to be the right one
//	chosen/        the backend and the workspace that the user has chosen with each TF_DATA_DIR
//	initialized    a digest of the inputs of the last `init`
//	staged         exists if the state refers to the staged tree
//
// The others are:
//
//	plans/         the saved plan of each workspace, and its record
//	built/         a mirror of links for each build of a tf_provider
//	artifacts/     for each encrypted plan file, the digests of what Bazel had built
//	runfiles/      the trees of the executables in tfvars_deps that cannot use the target's own
//	src/           the staged tree, and the files of tfvars_deps
//	files, copied  the names of the files that were put there, and digests of their sources
//
// Targets share .bazel-tf/.shared, which has file locks, notes on installed modules and hashes of packages.
type Store struct{ top, own, binding string }

// NewStore returns the store of a target, which need not exist.
func NewStore(checkout, label string) Store {
	return storeIn(filepath.Join(checkout, StoreName), deployment.StoreOf(label))
}

func storeIn(top, name string) Store {
	own := filepath.Join(top, name)
	return Store{top: top, own: own, binding: own}
}

// bindingFiles are the names in Binding.
var bindingFiles = []string{"data", "workspace", "backend.json", "accepted", "chosen", "initialized", "staged"}

// retiredMark is in the names of the stores that earlier releases have set aside after a move. No target has them.
const retiredMark = "@before-move-"

// Detach returns the store with a copy of its binding in a temporary directory, so that a run leaves the target bound as
// it was.
func (s Store) Detach(dir string) (Store, error) {
	if s.binding == dir {
		return s, nil
	}
	for _, top := range bindingFiles {
		for _, name := range fsutil.ListFiles(s.Binding(top)) {
			if err := copyOrLink(s.Binding(top, name), filepath.Join(dir, top, name)); err != nil {
				return s, err
			}
		}
	}
	s.binding = dir
	return s, nil
}

// copyOrLink copies a file. A link, such as that of a provider, stays a link.
func copyOrLink(from, to string) error {
	destination, err := os.Readlink(from)
	if err != nil {
		return fsutil.CopyFile(from, to, 0o700)
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	return os.Symlink(destination, to)
}

// Create makes the directories.
func (s Store) Create() error {
	for _, dir := range []string{s.Data(), s.Plans(), s.EmptyMirror()} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return err
		}
	}
	if err := os.Chmod(s.top, 0o700); err != nil {
		return err
	}
	if err := fsutil.Save(s.Marker(), "*\n"); err != nil {
		return err
	}
	// With a BUILD file it is a package, so that a glob of the package above does not see it.
	return fsutil.Save(filepath.Join(s.top, "BUILD.bazel"), "")
}

// Marker returns a file that is written once. Its time changes only if the stores are copied or restored.
func (s Store) Marker() string { return filepath.Join(s.top, ".gitignore") }

// Binding returns one of the files that bind the target to a state.
func (s Store) Binding(name ...string) string {
	return filepath.Join(s.binding, filepath.Join(name...))
}

// Data returns TF_DATA_DIR, or a file in it.
func (s Store) Data(name ...string) string { return s.Binding("data", filepath.Join(name...)) }

// Initialized reads terraform's record of the initialized backend.
func (s Store) Initialized() tfcli.InitializedBackend {
	return tfcli.ReadInitializedBackend(s.Data(tfcli.RecordFile))
}

// Path returns one of the other files.
func (s Store) Path(name string) string { return filepath.Join(s.own, name) }

// Plans returns the directory of saved plans.
func (s Store) Plans() string { return s.Path("plans") }

// Staged returns where a runfiles path is in the staged tree.
func (s Store) Staged(name string) string { return filepath.Join(s.own, staging.Sources, name) }

// Shared returns a file that all targets share.
func (s Store) Shared(name string) string { return filepath.Join(s.top, ".shared", name) }

// EmptyMirror returns a plugin directory without providers.
func (s Store) EmptyMirror() string { return s.Shared("no-providers") }

// Contains reports whether a path is in the store of any target.
func (s Store) Contains(path string) bool { return fsutil.IsWithin(s.top, path) }

// Built returns the directory for the packages of tf_provider targets.
func (s Store) Built() string { return s.Path("built") }

// Others returns the stores of the other targets that have run in this checkout.
func (s Store) Others() (others []Store) {
	for _, name := range fsutil.Names(s.top) {
		if other := storeIn(s.top, name); other.own != s.own && !strings.Contains(name, retiredMark) {
			others = append(others, other)
		}
	}
	return others
}

// TargetName returns the name of the store's target, without its package.
func (s Store) TargetName() string {
	name := filepath.Base(s.own)
	return name[strings.LastIndex(name, "+")+1:]
}

// Package returns the package of the store's target, relative to the workspace.
func (s Store) Package() string {
	name := filepath.Base(s.own)
	return strings.NewReplacer("++", "+", "+", "/").Replace(name[:max(0, strings.LastIndex(name, "+"))])
}
