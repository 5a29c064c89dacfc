package syncer

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// mirrorFile is the mirror_json file as it was read. It is zero if the run maintains none.
type mirrorFile struct {
	path string
	name string // relative to the workspace
	text []byte
	file mirrorjson.File // with both sides of a conflict
}

func (r *run) readMirror(ctx context.Context, name string) error {
	if name == "" {
		if other := r.Lock.Request.MirrorJSON; other != "" { // the manifest lacks the entries of a conflicted file
			text, _ := mirrorjson.Read(r.abs(other))
			r.unread = git.FindConflict(text) != nil
		}
		return nil
	}
	text, err := mirrorjson.Read(name)
	if err != nil {
		return err
	}
	r.mirror = mirrorFile{path: name, name: r.relative(name), text: text}
	if conflict := git.FindConflict(text); conflict != nil {
		return r.resolveMirror(ctx, conflict)
	}
	if r.mirror.file, err = mirrorjson.Parse(text); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// resolveMirror merges the sides of a conflict, and adds them to the manifest: the extension has read nothing of the file.
func (r *run) resolveMirror(ctx context.Context, conflict *git.Conflict) error {
	merge, err := r.history(nil).Merge(ctx)
	if err != nil {
		return err
	}
	if merge != nil {
		r.mirror.file = mirrorjson.Merge(merge.Base.MirrorJSON, merge.Ours.MirrorJSON, merge.Theirs.MirrorJSON)
	}
	// The markers also serve where Git records no merge, as after `git stash pop`. Their sides need not be valid JSON.
	ours, errOurs := mirrorjson.Parse(conflict.Ours)
	theirs, errTheirs := mirrorjson.Parse(conflict.Theirs)
	isValid := errOurs == nil && errTheirs == nil
	switch {
	case isValid && merge == nil:
		r.mirror.file = mirrorjson.Merge(mirrorjson.File{}, ours, theirs)
	case isValid && merge.Committed != nil:
		r.mirror.file = mirrorjson.Merge(merge.Base.MirrorJSON, ours, theirs)
	case merge == nil:
		return fmt.Errorf("%s:%d: merge conflict; take either side, and run this command again", r.mirror.name, conflict.Line)
	}
	request := r.Lock.Request
	r.mirror.file.AddTo(request)
	for _, entry := range r.mirror.file.Manual() {
		request.Providers = append(request.Providers, fact.NewEntry(config.SplitEntry(entry)))
	}
	return nil
}

// retained returns the entries for the state of roots. Unless all BUILD files are rewritten, those of the file stay.
func (r *run) retained(c choice) []mirrorjson.Item {
	recorded := r.mirror.file.Select(mirrorjson.Item.IsRetained)
	if !c.writesLists {
		return mirrorjson.Join(recorded)
	}
	listed := mirrorjson.Retained(r.workspace.Retained())
	if c.isPartial {
		return mirrorjson.Join(listed, recorded)
	}
	return listed
}

// isPartial reports whether something that may need an entry or a fact could not be read.
func (r *run) isPartial() bool {
	if r.unread || r.input.HandWritten {
		return r.unread
	}
	return slices.ContainsFunc(r.input.Targets, func(t *pin.Target) bool {
		needsMirror := t.Gathered || r.input.Now.Lists[t.Label].HasVersions()
		isIncomplete := t.Config != nil && (!t.IsValid() || t.Config.HasUnresolved())
		return needsMirror && isIncomplete
	})
}

func (r *run) writeMirror(c choice) error {
	if r.mirror.path == "" || c.diff == "" && len(r.mirror.text) > 0 {
		return nil
	}
	if now, _ := mirrorjson.Read(r.mirror.path); !bytes.Equal(now, r.mirror.text) {
		return fmt.Errorf("%s changed while this command was running. Run it again", r.mirror.name)
	}
	_, err := fsutil.Update(r.mirror.path, c.File.FormatLike(r.mirror.text))
	return err
}
