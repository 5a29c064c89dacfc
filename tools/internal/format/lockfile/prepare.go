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

// Prepared says what Prepare has found.
type Prepared struct {
	WasCutOff bool
	IsInMerge bool // Git's index has the sides of a conflict
	IsMerged  bool // false if an earlier run or the user has merged the file, so that it is neither side
	IsWritten bool
	Unmerged  []string // as from MergeOthers
}

// Prepare gives Bazel a lockfile to start from, with one write. It completes a file that is cut off, and replaces one that has conflict
// markers with our side. It then merges the other side's entries, except those of the extension own, which the lock target verifies.
func Prepare(ctx context.Context, path string, own ID) (p Prepared, _ error) {
	found, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return p, nil
	} else if err != nil {
		return p, err
	}
	text := found
	p.IsInMerge = HasTheirSide(ctx, path)
	switch {
	case git.FindConflict(found) != nil:
		if err := CheckTheirSide(ctx, path); err != nil {
			return p, err
		}
		text = stage(ctx, path, "2")
	case isCutOff(found):
		p.WasCutOff = true
		if text = repair(ctx, path, found); text == nil {
			return p, os.Remove(path) // Bazel writes a new one
		}
	}
	if !p.IsInMerge && !p.WasCutOff {
		return p, nil
	}
	file, err := parseBazel(path, text) // a merge by hand may have left it invalid, and Bazel would advise deleting it
	if err != nil {
		return p, err
	}
	if p.IsMerged = p.IsInMerge && (p.WasCutOff || isOneSide(ctx, path, text)); p.IsMerged {
		if file, p.Unmerged, err = file.MergeOthers(ctx, own, FirstStep); err != nil {
			return p, err
		}
		text = file.text
	}
	p.IsWritten, err = replace(path, found, text)
	return p, err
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
