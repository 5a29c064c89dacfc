package locktarget

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/shell"
)

// convertWithOwnCalls corrects base.Book in place, if the base revision is in the former format, by converting it again with the base's own
// configuration. A directory that cannot be read in the copy of the base keeps its record.
//
// Package history has converted the records with the present configuration. The former format names a local module's requirements, but not
// its callers. So if prod starts to call a shared module, it would seem to have had that module's providers.
func convertWithOwnCalls(ctx context.Context, o LockOptions, g gathered, base pin.Files) error {
	if len(base.Converted) == 0 || g.Verify.Base == "" || !hasSelectingEdit(ctx, g) {
		return nil
	}
	o, remove, err := inCopyOfBase(ctx, o, g, base.MirrorJSON)
	if err != nil {
		return err
	}
	defer remove()
	o.Upgrade = pin.Upgrade{}
	o.Requirements = slices.DeleteFunc(o.Requirements, func(name string) bool { // the change may have added a root module
		_, isPattern := buildtree.PatternDir(filepath.ToSlash(name))
		return !isPattern && !fsutil.Exists(name)
	})
	own, err := gatherForLock(ctx, o, false)
	if err != nil {
		return err
	}
	isUnread := map[string]bool{}
	for name := range cmp.Or(g.rules.tree, &buildtree.Tree{}).Ignored { // the copy lacks such a file
		isUnread[path.Dir(name)] = isUnread[path.Dir(name)] || filekind.IsConfiguration(path.Base(name), base.Tool)
	}
	for _, c := range slices.Concat(own.scope.consumers, own.rules.units.Broken) {
		isUnread[c.LockDir()] = isUnread[c.LockDir()] || c.Config != nil && !c.IsValid()
	}
	base.Moves.AddRenames(own.input.Now.Book, g.input.Now.Book) // mirror_json does not name a directory that only calls local modules
	book := base.Moves.Apply(own.input.Now.Book)
	for _, c := range own.scope.consumers {
		if dir := pin.LockDirOf(base.Moves.Present(c.LockDir())); c.IsRecorded() && !isUnread[c.LockDir()] && !isUnread[dir] {
			if base.Book[dir] = book[dir]; book[dir] == nil {
				delete(base.Book, dir)
			}
		}
	}
	return nil
}

// lostUpgradeWarnings returns warnings about version changes that a branch has made in a mirror_json of the former format, and that this
// run does not carry over. That happens if the other side of a merge has deleted or renamed the directory. It also happens if the user has
// kept the branch's mirror_json in a rebase, because the locked.tfversions files take precedence.
func lostUpgradeWarnings(g gathered, c choice) (warnings []string) {
	var theirs, base tfversions.Book
	if m := g.input.Merge; m != nil && m.Committed == nil {
		for _, side := range []*pin.State{m.Ours, m.Theirs} {
			if side.MirrorJSON.IsFormer() {
				theirs, base = side.Book, m.Base.Book
			}
		}
	}
	for dir, r := range theirs {
		if c.Book[dir] == nil && base[dir] != nil && !r.Blocks.Equal(base[dir].Blocks) && g.writes {
			warnings = append(warnings, fmt.Sprintf("one side of the merge has changed the versions of %s, which the other side has deleted or "+
				"renamed. To keep those changes after a rename, run:\n    %s", dir, hub.LockCommand(shell.Word("--moved="+dir+"=NEW"))))
		}
	}
	if theirs != nil || g.versions.former == nil || len(g.records.files) == 0 {
		return distinct(warnings)
	}
	newer, older := map[string][]string{}, map[string][]string{} // the directories, by the flag that selects the former version
	for dir, r := range g.versions.former.Stated(g.scope.consumers) {
		for _, b := range r.Blocks {
			now := c.Book[dir].All().Of(b.Source)
			if len(now) > 0 && !slices.Contains(now.Versions(), b.Version) && !c.plan.SharedModules()[dir] {
				flag, roots := "--upgrade="+pin.Short(b.Source, g.Verify.Request.Tool)+":"+b.Version, newer
				if newest := (pin.Requirement{Kind: b.Kind}).Newest(append(now.Versions(), b.Version)); newest != "" && newest != b.Version {
					roots = older
				}
				roots[flag] = append(roots[flag], "--root=/"+path.Join("/", dir))
			}
		}
	}
	command := func(flag string, dirs []string) string {
		return hub.LockCommand(shell.Words(append([]string{flag}, distinct(dirs)...)...))
	}
	for flag, dirs := range older { // users paste a command that has its own line, and this one would usually undo an upgrade
		warnings = append(warnings, fmt.Sprintf("%s is in the former format, and has an older version than %s, which takes precedence. "+
			"Only if a branch has rolled back on purpose, run `%s`", g.mirror.name, tfversions.FileName, command(flag, dirs)))
	}
	for flag, dirs := range newer {
		warnings = append(warnings, fmt.Sprintf("%s is in the former format, and has another version than %s, which takes precedence. "+
			"If a branch has made that change on purpose, keep it with:\n    %s",
			g.mirror.name, tfversions.FileName, command(flag, dirs)))
	}
	return distinct(warnings)
}
