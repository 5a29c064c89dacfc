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

// mirrorPlan is the mirror that holds the chosen versions.
type mirrorPlan struct {
	file       mirrorjson.File
	diff       string // empty if mirror_json is up to date
	selections map[string]string
	partial    bool
}

// planMirror derives the mirror. Unless BUILD files are rewritten, what they list and what the file retains stays.
func (r *run) planMirror(rewritesLists bool) mirrorPlan {
	old := r.mirror.file
	o := pin.MirrorOptions{Partial: r.isPartial(), KeepListed: !rewritesLists}
	var retained []mirrorjson.Item
	if rewritesLists {
		retained = mirrorjson.Retained(r.workspace.Retained())
	}
	if !rewritesLists || o.Partial {
		retained = mirrorjson.Join(retained, old.Select(mirrorjson.Item.IsRetained))
	}
	for _, item := range retained {
		o.Retained = append(o.Retained, item.Entry)
	}
	plan := r.deriveMirror(o, retained)
	// A file that is up to date without the following pins stays as it is.
	if plan.diff == "" && !r.planner.ChangesVersions() {
		return plan
	}
	o.PinAll = !r.hasFacts && plan.diff != "" // such a Bazel selects all versions anew when the file changes
	o.PinUnnamed = true
	return r.deriveMirror(o, retained)
}

func (r *run) deriveMirror(o pin.MirrorOptions, retained []mirrorjson.Item) mirrorPlan {
	m := r.planner.Mirror(o)
	plan := mirrorPlan{file: r.mirror.file, selections: m.Selections, partial: o.Partial}
	if r.planner.HandWritten {
		return plan
	}
	required := mirrorjson.Required(m.Required)
	if o.Partial {
		required = mirrorjson.Join(required, r.mirror.file.Select(mirrorjson.Item.IsRequired))
	}
	plan.file.Items = slices.Concat(required, retained, m.Pins)
	plan.diff = mirrorjson.Diff(r.mirror.name, r.mirror.text, plan.file.Format())
	return plan
}

// isPartial reports whether something that may need an entry or a fact could not be read.
func (r *run) isPartial() bool {
	if r.unread || r.planner.HandWritten {
		return r.unread
	}
	return slices.ContainsFunc(r.planner.Targets, func(t *pin.Target) bool {
		needsMirror := t.Gathered || r.planner.Now.Lists[t.Label].HasVersions()
		isIncomplete := t.Config != nil && (!t.IsValid() || t.Config.HasUnresolved())
		return needsMirror && isIncomplete
	})
}

func (r *run) writeMirror(plan mirrorPlan) error {
	if r.mirror.path == "" || plan.diff == "" && len(r.mirror.text) > 0 {
		return nil
	}
	if now, _ := mirrorjson.Read(r.mirror.path); !bytes.Equal(now, r.mirror.text) {
		return fmt.Errorf("%s changed while this command was running. Run it again", r.mirror.name)
	}
	_, err := fsutil.Update(r.mirror.path, plan.file.FormatLike(r.mirror.text))
	return err
}
