package locktarget

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/lock/history"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// mirrorFile is the mirror_json file as it was read. It is zero if the run maintains none.
type mirrorFile struct {
	path         string
	name         string // relative to the workspace
	text         []byte
	file         mirrorjson.File // with both sides of a conflict
	isConflicted bool
}

// readMirror reads and parses the mirror_json at path, whose name in the workspace is name. A merge conflict is resolved in memory.
func readMirror(ctx context.Context, path, name string, past history.Reader) (mirrorFile, error) {
	text, err := mirrorjson.Read(path)
	if err != nil {
		return mirrorFile{}, err
	}
	m := mirrorFile{path: path, name: name, text: text}
	if conflict := git.FindConflict(text); conflict != nil {
		past.MirrorJSON = name
		m.isConflicted = true
		m.file, err = mergeSides(ctx, conflict, past)
		return m, err
	}
	if m.file, err = mirrorjson.Parse(text); err != nil {
		return m, fmt.Errorf("%s: %w", path, err)
	}
	return m, nil
}

// mergeSides returns the three-way merge of a mirror_json that has a conflict. It takes the sides from the commits of the merge. If Git
// knows of no merge, or the markers were committed, it takes them from the markers. It fails if it has neither commits nor valid marked
// sides.
func mergeSides(ctx context.Context, conflict *git.Conflict, past history.Reader) (mirrorjson.File, error) {
	merge, err := past.Merge(ctx)
	if err != nil {
		return mirrorjson.File{}, err
	}
	// The markers also serve where Git records no merge, as for an older stash. Their sides need not be valid JSON.
	ours, errOurs := mirrorjson.Parse(conflict.Ours)
	theirs, errTheirs := mirrorjson.Parse(conflict.Theirs)
	isValid := errOurs == nil && errTheirs == nil
	switch {
	case merge == nil && isValid:
		return mirrorjson.Merge(mirrorjson.File{}, ours, theirs), nil
	case merge == nil:
		return mirrorjson.File{}, fmt.Errorf("%s:%d: merge conflict; keep either side, and run this command again",
			past.MirrorJSON, conflict.Line)
	case merge.Committed != nil && isValid:
		return mirrorjson.Merge(merge.Base.MirrorJSON, ours, theirs), nil
	}
	return mirrorjson.Merge(withAllDecisions(merge.Base), withAllDecisions(merge.Ours), withAllDecisions(merge.Theirs)), nil
}

// withAllDecisions returns a commit's mirror_json, with its decisions derived from that commit's MODULE.bazel.lock. Up to format generation
// 17, only MODULE.bazel.lock has them.
func withAllDecisions(commit *pin.State) mirrorjson.File {
	file := commit.MirrorJSON
	file.Record = pin.RecordOf(commit.Facts, commit.Tool)
	return file
}

// withGathered returns a copy of manifest whose generated providers and modules are replaced with the generated lines of file.
func withGathered(manifest *fact.Request, file mirrorjson.File, wantedBy map[mirrorjson.Package][]string) *fact.Request {
	request := *manifest
	request.Providers = slices.Clone(request.Providers)
	request.Modules = slices.Clone(request.Modules)
	file.AddTo(&request, wantedBy)
	return &request
}

// withAllEntries is like withGathered, but also adds the hand-written providers of file. It is for a mirror_json that the extension has not
// read at all, such as a file with a merge conflict.
func withAllEntries(manifest *fact.Request, file mirrorjson.File) *fact.Request {
	request := withGathered(manifest, file, nil)
	for _, entry := range file.Manual() {
		request.Providers = append(request.Providers, fact.NewEntry(config.SplitEntry(entry)))
	}
	return request
}

// isOutdated reports whether mirror_json must be written, because its lines differ from the choice or the file is missing. The default file
// need not exist while it would be empty, as in a workspace that only wants Terraform itself.
func (m mirrorFile) isOutdated(c choice) bool {
	return m.path != "" && (c.diff != "" || len(m.text) == 0 && m.name != mirrorjson.DefaultName)
}

// replace writes new content to mirror_json, and keeps the file's line endings. It fails if the file has changed since it was read.
func (m *mirrorFile) replace(file mirrorjson.File) error {
	if now, _ := mirrorjson.Read(m.path); !bytes.Equal(now, m.text) {
		return fmt.Errorf("%s changed while this command was running. Run it again", m.name)
	}
	m.text = file.FormatLike(m.text)
	_, err := fsutil.Update(m.path, m.text)
	return err
}
