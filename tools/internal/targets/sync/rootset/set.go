package rootset

import (
	"rules_tf_mirror/tools/internal/format/moved"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
)

// Options say how roots are compared with their past.
type Options struct {
	Moves    []moved.Move
	Prune    bool // drop providers that root modules no longer require
	OnlyPins bool // Repin follows, instead of Settle
}

// Set is the root modules of a workspace.
type Set struct {
	All             []*Root
	Modules         []*Dir
	DescribedValues map[string]bool // the variable and backend files of environments, also of those that are not written
	States          Evaluator

	options  Options
	tree     *buildtree.Tree
	dirs     map[*buildtree.Directory]*Dir
	packages packageLister
	findings *buildtree.Findings

	inventory     InventoryFile
	head          lastCommit
	hasCommit     func() bool
	notCheckedOut func() (func(pkg string) bool, error)

	old        inventory.Inventory // that the roots are compared with
	comparison *inventory.Comparison
	shared     []deployment.Shared
	removed    []string // labels of the roots that Settle has deleted
	emptied    []string // labels of those that removeEmptied has

	isHandWritten bool // the mirror is; set by Adopt
}
