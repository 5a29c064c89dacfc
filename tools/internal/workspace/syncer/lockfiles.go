package syncer

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/textfile"
)

const lockFile = ".terraform.lock.hcl"

// readLocks returns the versions in the lock files of the targets by directory, and notes whose those files are.
func (r *run) readLocks(ctx context.Context, targets []*pin.Target, lists map[string]pin.Lists) (map[string]map[string]string, error) {
	versions := map[string]map[string]string{}
	var owners []*pin.Target
	for _, t := range targets {
		if t.Config == nil {
			continue
		}
		text, err := textfile.Read(r.lockFileOf(t))
		switch {
		case err != nil, lockfile.IsGenerated(text):
		case slices.Contains(r.unmarked, path.Join(t.Dir, lockFile)), r.hasLostMark(ctx, t, text, lists):
			r.discardLock(t)
		default:
			owners = append(owners, t)
		}
		if len(t.Config.Locked) > 0 {
			versions[t.Dir] = t.Config.Locked
		}
	}
	return versions, r.describeLocks(ctx, owners)
}

// hasLostMark reports whether a lock file that looks like the user's is a generated one.
func (r *run) hasLostMark(ctx context.Context, t *pin.Target, text []byte, lists map[string]pin.Lists) bool {
	if t.Lock.IsWritten || !lockfile.HasToolHeader(text) {
		return false
	}
	return r.history(nil).HasLostMark(ctx, t, r.lockFileOf(t), text, lists)
}

// discardLock treats a target's lock file as a generated one, and notes it for restoreMarks.
func (r *run) discardLock(t *pin.Target) {
	t.Lock.HasLostMark = true
	clear(t.Config.Locked)
	name := path.Join(t.Dir, lockFile)
	if slices.Contains(r.unmarked, name) {
		return
	}
	r.unmarked = append(r.unmarked, name)
	r.warnings = append(r.warnings, name+" was generated, and plain init has dropped its mark. Sync restores the mark, and the roots "+
		"keep their pins. To take the versions of that file instead, delete the restored first line and commit")
}

// restoreMarks makes the discarded lock files generated ones again, so that they pin nothing in any checkout.
func (r *run) restoreMarks() error {
	tool := r.Lock.Request.Tool
	for _, name := range r.unmarked {
		lock, err := lockfile.ReadDependencyLock(r.abs(name), tool)
		if err != nil {
			return err
		}
		if _, err := fsutil.Update(r.abs(name), lockfile.FormatGenerated(lock.Entries, tool)); err != nil {
			return err
		}
	}
	return nil
}

// describeLocks completes the Lock of targets that have a lock file which no run has generated.
func (r *run) describeLocks(ctx context.Context, owners []*pin.Target) error {
	var files []string
	r.lockUsers = map[string][]string{}
	for _, t := range owners {
		files = append(files, r.lockFileOf(t))
		file := realPath(r.lockFileOf(t))
		r.lockUsers[file] = distinct(r.lockUsers[file], []string{t.Dir})
	}
	untracked, err := lockfile.Untracked(ctx, r.dir, files)
	if err != nil {
		return err
	}
	// After plain mv, Git does not track the user's file under its new path yet.
	mayHaveMoved := slices.DeleteFunc(slices.Clone(owners), func(t *pin.Target) bool {
		return !untracked[r.lockFileOf(t)] || t.Directory().Lock.IsIgnored
	})
	moved := r.history(mayHaveMoved).MovedLocks(ctx)
	for _, t := range owners {
		name := r.lockFileOf(t)
		isUsers := !untracked[name] || moved[t.Dir]
		if len(t.Config.Locked) > 0 {
			t.Lock.IsUntracked = !isUsers
		} else {
			t.Lock.IsEmpty = isUsers
		}
		t.Lock.IsLinked = len(r.lockUsers[realPath(name)]) > 1
	}
	return nil
}

// checkLinkedLocks refuses to rewrite the user's lock file for one of several directories that have it. That would drop the providers of
// the others, and change their versions.
func (r *run) checkLinkedLocks() error {
	for _, t := range r.input.Targets {
		if !t.Lock.IsLinked || t.Lock.IsWritten {
			continue
		}
		if t.WritesLock() {
			return fmt.Errorf("%s needs other versions in its %s, but these directories share that file through a symbolic link: %s. "+
				"Replace each link with a copy of the file, and run this command again",
				t.Dir, lockFile, strings.Join(r.lockUsers[realPath(r.lockFileOf(t))], ", "))
		}
	}
	return nil
}

func (r *run) lockFileOf(t *pin.Target) string { return r.abs(path.Join(t.Dir, lockFile)) }

// lockWarnings names the untracked lock files that disagree with the pins of their roots.
func (r *run) lockWarnings() (warnings []string) {
	for _, t := range r.input.Targets {
		if !t.IsReported() {
			continue
		}
		for _, use := range t.Overruled() {
			warnings = append(warnings, fmt.Sprintf("%s keeps %s %s. %s, which Git does not track, has %s: delete that file, or add it "+
				"to Git to take its versions", t.Name(), pin.Short(use.Source, r.Lock.Request.Tool), use.Version,
				path.Join(t.Dir, lockFile), t.Config.Locked[use.Source]))
		}
	}
	return warnings
}
