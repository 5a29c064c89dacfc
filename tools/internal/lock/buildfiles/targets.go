package buildfiles

import (
	"context"
	"fmt"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// Targets is all that locking knows of the optional targets, whose rules can list versions. Package targets implements it, and package
// cli passes it as a parameter. It is never nil: a workspace without such targets has Rules that list nothing.
type Targets interface {
	// Open returns the rules of a workspace.
	Open(ctx context.Context, w *Workspace) (Rules, error)
	// ParseLists returns what the rules list in the text of a BUILD file, by label. An invalid file lists nothing.
	ParseLists(dir string, text []byte) map[string]pin.Lists
}

// Rules reads and rewrites the versions that the rules of one workspace list. A run calls the methods in this order.
type Rules interface {
	// Written returns what the rules say before the modules are read.
	Written() Written
	// Read reads the modules, and finds their roots.
	Read(ctx context.Context, remote config.RemoteFunc) error
	// Consumers describes the modules and then the roots for package pin. Call it once.
	Consumers(generating bool, scopeOf func(dir, label string, read *config.Directory) pin.Scope) []*pin.Consumer
	// Lists returns the versions that each rule has, by label.
	Lists() map[string]pin.Lists
	// MovesSince tells where the roots in the text of an earlier inventory are now. Without a valid one, it returns the moves of this run.
	MovesSince(inventory []byte) pin.Moves
	// Adopt takes over the versions of a plan.
	Adopt(plan *pin.Plan)
	// Retained returns the roots that keep each entry only for their states.
	Retained() map[string][]string
	// Repin returns the edits of the lists that have versions.
	Repin() []buildtree.Change

	Generator
}

// Generator is the part of Rules that only sync uses.
type Generator interface {
	// Requirements returns the absolute paths and patterns that the lock target is going to list, and whether it writes their lock files.
	Requirements() (paths []string, lockFiles bool)
	// Generate returns the edits of all generated files, in place of Repin. Call it once.
	Generate() []buildtree.Change
	// Summarize tells what Generate has done. Call it after any Write.
	Summarize(ctx context.Context) Summary
}

// Written is what the existing rules say.
type Written struct {
	HasVersions bool                     // some rule lists versions
	Unmanaged   map[string]pin.Unmanaged // the modules and their roots, by the module's directory
}

// Summary is what sync reports about the generated rules.
type Summary struct {
	Modules, Roots int

	Continued map[string]string // the present label of each root that had another

	Restored []string // labels of roots whose rule was gone, and which get their versions back
	Broken   []string // labels of roots that refer to what an environment has left behind
	Replaced []string // labels of default roots that stand beside generated environments
	Removed  []string // labels of the default roots that had nothing to lose, and are deleted

	Orphans  []fmt.Stringer // states that have lost their root; each encodes itself as JSON
	Warnings []string
}
