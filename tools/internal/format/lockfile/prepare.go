package lockfile

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"

	"rules_tf_mirror/tools/internal/support/git"
)

// ErrUnknownSide says that no commit has the other side of a conflict. The lock target would lose that side's entries of our extension,
// since it reads them from a commit.
var ErrUnknownSide = errors.New("MODULE.bazel.lock has a conflict whose other side is in no commit, as after git switch -m, git am or " +
	"an older stash. No file was changed")

// Outcome says in which state Prepare has found the lockfile, and what it has done.
type Outcome int

const (
	Intact       Outcome = iota // the file is missing, or is neither cut off nor in a merge
	Repaired                    // it was cut off; in a merge, it now has the entries of both sides too
	Merged                      // it had conflict markers or was one side, and now has the entries of both sides
	NothingToAdd                // it is one side, and the other side has nothing that can be added yet
	MergedBefore                // it is neither side, because an earlier run or the user has merged it
)

// NextStep returns the step that is left for the lock target, once Bazel has started from the prepared file.
func (o Outcome) NextStep() MergeStep {
	if o == Intact || o == MergedBefore {
		return OnlyStep
	}
	return SecondStep
}

// Prepare gives Bazel a lockfile to start from, with one write. It completes a file that is cut off, and replaces one that has conflict
// markers with our side. It then merges the other side's entries, except those of the extension own, which the lock target verifies.
// unmerged is as from MergeOthers.
func Prepare(ctx context.Context, path string, own ID) (_ Outcome, unmerged []string, _ error) {
	found, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return Intact, nil, nil
	} else if err != nil {
		return Intact, nil, err
	}
	outcome, text, isInMerge := Merged, found, HasTheirSide(ctx, path)
	switch {
	case git.FindConflict(found) != nil:
		if err := CheckTheirSide(ctx, path); err != nil {
			return Intact, nil, err
		}
		text = stage(ctx, path, "2")
	case isCutOff(found):
		outcome = Repaired
		if text = repair(ctx, path, found); text == nil {
			return Repaired, nil, os.Remove(path) // Bazel writes a new one
		}
	case !isInMerge:
		return Intact, nil, nil
	case !isOneSide(ctx, path, found):
		outcome = MergedBefore
	}
	file, err := parseBazel(path, text) // a merge by hand may have left it invalid, and Bazel would advise deleting it
	if err != nil {
		return Intact, nil, err
	}
	if isInMerge && outcome != MergedBefore {
		if file, unmerged, err = file.MergeOthers(ctx, own, FirstStep); err != nil {
			return Intact, nil, err
		}
		text = file.text
	}
	isWritten, err := replace(path, found, text)
	if outcome == Merged && !isWritten {
		outcome = NothingToAdd
	}
	return outcome, unmerged, err
}

func isOneSide(ctx context.Context, path string, text []byte) bool {
	isText := func(side []byte) bool { return bytes.Equal(withoutCR(side), withoutCR(text)) }
	return isText(stage(ctx, path, "2")) || isText(stage(ctx, path, "3"))
}

func withoutCR(text []byte) []byte { return bytes.ReplaceAll(text, []byte("\r"), nil) }

// CheckTheirSide returns ErrUnknownSide unless Git's index has a conflict of the lockfile, and the lock target can find its other side.
func CheckTheirSide(ctx context.Context, path string) error {
	repo, name, err := git.Find(path)
	theirs := stage(ctx, path, "3")
	if err != nil || len(theirs) == 0 {
		return errors.Join(ErrUnknownSide, err)
	}
	merge, err := repo.Merge(ctx, name)
	if err != nil {
		return err
	}
	isInProgress := merge != nil && merge.Committed == ""
	if !isInProgress || merge.Theirs == "" || !bytes.Equal(textIn(ctx, path, merge.Theirs), theirs) {
		return ErrUnknownSide
	}
	return nil
}
