// Package outline reads the index of a mirror and the locked files for with_mirror. The result is remembered until one of them changes.
package outline

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/serve/checkout/staleness"
	"rules_tf_mirror/tools/internal/serve/remember"
)

// Sources names the files from which Read builds an Outline.
type Sources struct {
	Index      string   // of a tf_mirror target; may be empty
	Workspace  string   // the checkout; if it is empty, Outline.Shell stays zero
	Extension  string   // whose facts count
	MirrorJSON []string // besides that of the index
}

// Outline has the text of a mirror's index, and the record of the checkout's locked files by which a stale shell is recognized.
type Outline struct {
	Index json.RawMessage    `json:"index,omitempty"`
	Shell staleness.Baseline `json:"shell"`
}

// Read returns the Outline of the files that s names. It reuses the result of an earlier process until one of the files changes.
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

// read builds the Outline without the cache, and calls watch for each file that the result depends on.
func (s Sources) read(watch func(file string)) (o Outline, err error) {
	var index struct {
		MirrorJSON string `json:"mirror_json"`
	}
	if s.Index != "" {
		watch(s.Index)
		if o.Index, err = os.ReadFile(s.Index); err != nil {
			return o, err
		}
		if err := json.Unmarshal(o.Index, &index); err != nil {
			return o, fmt.Errorf("%s: %w", s.Index, err)
		}
	}
	if s.Workspace == "" {
		return o, nil
	}
	mirrorJSON := slices.Clone(s.MirrorJSON)
	if index.MirrorJSON != "" {
		mirrorJSON = append(mirrorJSON, index.MirrorJSON)
	}
	for _, name := range staleness.Names(mirrorJSON) {
		watch(filepath.Join(s.Workspace, name))
	}
	o.Shell, err = staleness.Take(s.Workspace, s.Extension, mirrorJSON)
	return o, err
}
