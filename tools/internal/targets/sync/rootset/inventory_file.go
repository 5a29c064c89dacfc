package rootset

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
)

// InventoryFile is tf_inventory.json as it was read.
type InventoryFile struct {
	text         []byte // nil if there is no file
	content      inventory.Inventory
	sides        *inventory.Sides // nil outside a merge
	isConflicted bool             // it has both sides of a merge, with or without markers
}

// ReadInventory reads the file, which may be missing or have a merge conflict.
func ReadInventory(ctx context.Context, t *buildtree.Tree) (f InventoryFile, err error) {
	if f.text, err = inventory.ReadText(t.Top); f.text == nil {
		return f, err
	}
	conflict := git.FindConflict(f.text)
	if conflict == nil {
		f.content, err = inventory.Parse(f.text)
	}
	f.isConflicted = conflict != nil || errors.Is(err, inventory.ErrInvalid)
	f.sides = mergeSides(ctx, t, f.isConflicted && isCommitted(ctx, t, f.text))
	switch {
	case !f.isConflicted:
		return f, err
	case f.sides != nil:
		return f, nil
	case conflict != nil: // Git records no merge for an older stash, for example
		marked, err := inventory.SidesOf(conflict)
		f.sides = &marked
		return f, err
	}
	if recovered, ok := inventory.Recover(f.text); ok { // as after a squash merge, or in a shallow clone
		f.sides = &recovered
		return f, nil
	}
	return f, err
}

// isCommitted reports whether HEAD has some text as its inventory.
func isCommitted(ctx context.Context, t *buildtree.Tree, text []byte) bool {
	revision, _ := git.At(t.Top, "HEAD")
	if revision == nil {
		return false
	}
	revision.IsOffline = true
	committed, err := revision.Read(ctx, inventory.FileName)
	return err == nil && slices.EqualFunc(bytes.Fields(committed), bytes.Fields(text), bytes.Equal) // Git may convert line ends
}

// entries returns what the file says, with what the sides of a merge add to it.
func (f InventoryFile) entries(roots []inventory.Root) inventory.Inventory {
	switch {
	case f.isConflicted:
		return f.sides.Merge(roots)
	case f.sides != nil:
		return f.sides.Complete(f.content, roots)
	}
	return f.content
}

// mergeSides returns nil if no merge is in progress, or if a side has no valid file. With repeatsCommit, a merge that HEAD has
// committed counts too.
func mergeSides(ctx context.Context, t *buildtree.Tree, repeatsCommit bool) *inventory.Sides {
	repo, name, _ := git.Find(t.Abs(inventory.FileName))
	if repo == nil {
		return nil
	}
	merge, _ := repo.Offline().Merge(ctx, name) // the merge of the pins reports the error
	if merge == nil || merge.Committed != "" && !repeatsCommit {
		return nil
	}
	ours, theirs := inventoryAt(ctx, t, merge.Ours), inventoryAt(ctx, t, merge.Theirs)
	if ours == nil || theirs == nil {
		return nil
	}
	sides := &inventory.Sides{Ours: *ours, Theirs: *theirs}
	if base := inventoryAt(ctx, t, merge.Base); base != nil {
		sides.Base = *base
	}
	return sides
}

// change returns the update of the file, and whether its content needs that.
func (f InventoryFile) change(now inventory.Inventory) (_ buildtree.Change, isNeeded bool) {
	isNeeded = f.isConflicted || !now.Equal(f.content)
	return buildtree.Change{Path: inventory.FileName, Old: f.text, New: now.Format()}.WithOldNewlines(), isNeeded
}

// hasFormerLayout reports whether the next change would rewrite lines that it does not concern, and so conflict with other branches.
func (f InventoryFile) hasFormerLayout() bool { return f.content.HasFormerLayout(f.text) }

// isStale reports whether a check fails for the file. One that is missing passes, and so do former pins and notes of the past.
func (f InventoryFile) isStale(now inventory.Inventory) bool {
	return f.text != nil && (f.isConflicted || !now.Present().Equal(f.content.Present()))
}

// notCheckedOut returns a function that tells the packages which a sparse checkout, or a submodule that is not initialized, hides.
func notCheckedOut(ctx context.Context, t *buildtree.Tree) (func(pkg string) bool, error) {
	entries, err := buildtree.GitFiles(ctx, t.Top, "-t", "--stage")
	if err != nil {
		return nil, fmt.Errorf("cannot tell a deleted root from one that is not checked out: %w", err)
	}
	hidden := map[string]bool{}
	for entry := range entries {
		about, name, _ := strings.Cut(entry, "\t")
		isSkipped, isSubmodule := strings.HasPrefix(about, "S "), strings.Contains(about, " 160000 ")
		hidden[name] = isSkipped || isSubmodule && !fsutil.Exists(t.Abs(path.Join(name, ".git")))
	}
	return func(pkg string) bool {
		for dir := pkg; dir != "."; dir = path.Dir(dir) {
			if hidden[dir] {
				return true
			}
		}
		return hidden[path.Join(pkg, "BUILD.bazel")] || hidden[path.Join(pkg, "BUILD")]
	}, nil
}
