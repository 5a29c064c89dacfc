package inventory

import (
	"bytes"
	"context"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// FileName is the name of the file, beside MODULE.bazel.
const FileName = filekind.Inventory

const version = 1

// The reasons for which a file cannot be used.
var (
	ErrInvalid = errors.New("invalid " + FileName)
	ErrNewer   = errors.New(FileName + " has a newer format")
)

// Untracked says what to do about a file that Git does not have.
const Untracked = FileName + " is not in Git, so other checkouts cannot tell which roots have moved. Sync writes it: commit it"

// ReadText returns the text of a workspace's file. It is nil if there is none.
func ReadText(workspace string) ([]byte, error) {
	text, err := os.ReadFile(filepath.Join(workspace, FileName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return text, err
}

// Read returns the inventory of a workspace for a command that does not write it. Of a conflict, it takes both sides, also if the
// markers were deleted.
func Read(workspace string) (_ Inventory, exists bool, err error) {
	text, err := ReadText(workspace)
	if text == nil {
		return Inventory{}, false, err
	}
	v, err := parseBothSides(text)
	return v, true, err
}

func parseBothSides(text []byte) (Inventory, error) {
	if conflict := git.FindConflict(text); conflict != nil {
		sides, err := SidesOf(conflict)
		return sides.Merge(nil), err
	}
	v, err := Parse(text)
	if err != nil {
		if sides, ok := Recover(text); ok {
			return sides.Merge(nil), nil
		}
	}
	return v, err
}

// IsUntracked reports whether a workspace is in a Git repository that does not track its file.
func IsUntracked(ctx context.Context, workspace string) bool {
	repo, _, _ := git.Find(filepath.Join(workspace, FileName))
	if repo == nil {
		return false
	}
	listed, err := repo.WorkTree(workspace).Run(ctx, "ls-files", "--", FileName)
	return err == nil && listed == ""
}

// Parse reads a file in any layout.
func Parse(text []byte) (Inventory, error) {
	text = bytes.TrimPrefix(text, []byte(textfile.BOM))
	if err := textfile.CheckEncoding(text); err != nil {
		return Inventory{}, invalid(err)
	}
	var header struct{ Version int }
	if err := json.Unmarshal(text, &header); err != nil {
		if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
			err = fmt.Errorf("line %d: %w", textfile.Line(text, int(syntax.Offset)), err)
		}
		return Inventory{}, invalid(err)
	}
	if header.Version > version {
		return Inventory{}, fmt.Errorf("%w: it has version %d, and this release knows %d. Upgrade rules_tf_mirror",
			ErrNewer, header.Version, version)
	}
	var file struct {
		Version int
		Inventory
	}
	if err := decode(text, &file); err != nil {
		return Inventory{}, invalid(err)
	}
	if file.Version != version {
		return Inventory{}, invalid(fmt.Errorf(`it lacks "version": %d`, version))
	}
	if err := file.check(); err != nil {
		return Inventory{}, invalid(err)
	}
	return file.sorted(), nil
}

// decode reads valid JSON, and rejects what the next sync would drop: a misspelled field, or one of two values of a key.
func decode(text []byte, into any) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(into); err != nil {
		return err
	}
	err := jsontext.NewDecoder(bytes.NewReader(text), jsontext.AllowInvalidUTF8(true)).SkipValue()
	if repeated, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
		return fmt.Errorf("line %d: duplicate key %q", textfile.Line(text, int(repeated.ByteOffset)), repeated.JSONPointer.LastToken())
	}
	return err
}

func invalid(cause error) error {
	return fmt.Errorf("%w: %v.\nCorrect it, or restore its last valid version. If that is the committed one, run `git checkout HEAD -- %s`.\n"+
		"If you delete it, sync writes a new one, and the left states are lost", ErrInvalid, cause, FileName)
}

func (v Inventory) check() error {
	isListed := map[string]bool{}
	for _, e := range v.Roots {
		if isListed[e.Label] {
			return fmt.Errorf("%q has two records", e.Label)
		}
		isListed[e.Label] = true
		if err := checkLabel(e.Label); err != nil {
			return err
		}
	}
	for _, l := range v.Left {
		if err := checkLabel(l.Label); err != nil {
			return err
		}
	}
	return nil
}

func checkLabel(text string) error {
	if pkg := bazellabel.Package(text); text != bazellabel.Of(pkg, bazellabel.Name(text)) || !fs.ValidPath(pkg) {
		return fmt.Errorf("%q is not a label such as //stacks/db:prod", text)
	}
	return nil
}

// Equal reports whether two inventories say the same.
func (v Inventory) Equal(other Inventory) bool { return bytes.Equal(v.Format(), other.Format()) }

// At returns the file of a revision, or nil unless that has one which Read accepts.
func At(ctx context.Context, r *git.Revision) *Inventory {
	text, err := r.Read(ctx, FileName)
	if err != nil {
		return nil
	}
	return OfText(text)
}

// OfText returns the inventory that Read makes of a text. It is nil if the text is empty or invalid.
func OfText(text []byte) *Inventory {
	content, err := parseBothSides(text)
	if err != nil {
		return nil
	}
	return &content
}
