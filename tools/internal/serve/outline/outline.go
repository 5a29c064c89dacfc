// Package outline reads the index of a mirror and the locked files for with_mirror, at a cost that does not grow with the repository.
//
// Most of those files says which directory wants which version. These details go to a file of their own, which a command such as
// `terraform output` never opens. The rest is the outline, which is remembered until one of the files changes.
package outline

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/serve/onpath"
	"rules_tf_mirror/tools/internal/serve/remember"
	"rules_tf_mirror/tools/internal/serve/stage"
	"rules_tf_mirror/tools/internal/serve/staleness"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// ErrDamaged says that the file of some Details no longer has what with_mirror has written.
var ErrDamaged = errors.New("the file has changed since with_mirror wrote it")

// detailsOfIndex are the members of stage.Mirror that name directories.
var detailsOfIndex = []string{"pins", "selected", "module_entries"}

// Sources are the files of an outline.
type Sources struct {
	Index      string   // of a tf_mirror target; may be empty
	Workspace  string   // empty if no locked files are recorded
	Extension  string   // whose facts count
	MirrorJSON []string // besides that of the index
}

// Outline is what Sources say, without the details.
type Outline struct {
	Index   json.RawMessage  `json:"index"`
	Shell   staleness.Record `json:"shell"`
	Details Details          `json:"details"`
}

// Details is the path of a file that is named after its SHA-256, so it never changes under a shell. It is empty if nothing was left out.
type Details string

type details[Index any] struct {
	Index   Index               `json:"index"`
	Holders []map[string]string `json:"holders"` // for each of staleness.Record.Files
}

// Read returns the outline of some sources.
func Read(s Sources) (Outline, error) {
	if s.Index != "" {
		index, err := filepath.Abs(s.Index)
		if err != nil {
			return Outline{}, err
		}
		s.Index = index
	}
	return remember.Value(s, s.read)
}

func (s Sources) read(watch func(file string)) (o Outline, err error) {
	index, mirrorJSON := map[string]json.RawMessage{}, slices.Clone(s.MirrorJSON)
	if s.Index != "" {
		watch(s.Index)
		text, err := os.ReadFile(s.Index)
		if err != nil {
			return o, err
		}
		if err := json.Unmarshal(text, &index); err != nil {
			return o, fmt.Errorf("%s: %w", s.Index, err)
		}
	}
	if name := ""; json.Unmarshal(index["mirror_json"], &name) == nil && name != "" {
		mirrorJSON = append(mirrorJSON, name)
	}
	if s.Workspace != "" {
		for _, name := range staleness.Names(mirrorJSON) {
			watch(filepath.Join(s.Workspace, name))
		}
		if o.Shell, err = staleness.Take(s.Workspace, s.Extension, mirrorJSON); err != nil {
			return o, err
		}
	}

	d := details[map[string]json.RawMessage]{Index: map[string]json.RawMessage{}}
	for _, member := range detailsOfIndex {
		d.Index[member] = index[member]
		delete(index, member)
	}
	for i, file := range o.Shell.Files {
		d.Holders = append(d.Holders, file.Holders)
		o.Shell.Files[i].Holders = nil
	}
	if o.Index, err = json.Marshal(index); err != nil {
		return o, err
	}
	if o.Details, err = save(d); err != nil {
		return o, onpath.CannotInstall(err)
	}
	watch(string(o.Details)) // so that the next command writes a deleted or damaged file again
	return o, nil
}

func save(d any) (Details, error) {
	text, err := json.Marshal(d)
	if err != nil {
		return "", err
	}
	dir, err := onpath.PublicDir("details")
	if err != nil {
		return "", err
	}
	file := filepath.Join(dir, nameOf(text))
	if fsutil.Load(file) != string(text) {
		err = fsutil.Write(file, text, 0o644)
	}
	return Details(file), err
}

func nameOf(text []byte) string { return fmt.Sprintf("%x.json", sha256.Sum256(text)) }

// AddTo returns a mirror and a record that come from an outline, with their details.
func (d Details) AddTo(mirror stage.Mirror, shell staleness.Record) (stage.Mirror, staleness.Record, error) {
	if d == "" {
		return mirror, shell, nil
	}
	text, err := os.ReadFile(string(d))
	if err != nil {
		return mirror, shell, err
	}
	if nameOf(text) != filepath.Base(string(d)) {
		return mirror, shell, fmt.Errorf("%s: %w", d, ErrDamaged)
	}
	read := details[*stage.Mirror]{Index: &mirror}
	if err := json.Unmarshal(text, &read); err != nil {
		return mirror, shell, fmt.Errorf("%s: %w", d, err)
	}
	shell.Files = slices.Clone(shell.Files)
	for i, holders := range read.Holders {
		shell.Files[i].Holders = holders
	}
	return mirror, shell, nil
}
