package syncer

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/textfile"
)

const lockFile = ".terraform.lock.hcl"

// lockFileName returns the path of a target's lock file in the workspace.
func lockFileName(t *pin.Target) string { return t.LockFile() }

// lockFiles are those in the directories of the targets.
type lockFiles struct {
	versions map[string]map[string]string // by directory and source
	users    map[string][]string          // directories, by the real path of a file that no run has generated
	unmarked []string                     // generated files that have lost their mark
}

// readLocks reads the lock files of the targets, and notes in the locks of the scope whose each file is.
func readLocks(ctx context.Context, co checkout, s scope, lists map[string]pin.Lists) (lockFiles, error) {
	locks := lockFiles{versions: map[string]map[string]string{}, users: map[string][]string{}}
	var owners []*pin.Target
	for _, t := range s.targets {
		if t.Config == nil {
			continue
		}
		text, err := textfile.Read(co.lockFileOf(t))
		switch {
		case err != nil, lockfile.IsGenerated(text):
		case slices.Contains(locks.unmarked, lockFileName(t)):
			discardLock(t, s.locks[t])
		case !s.locks[t].IsWritten && hasLostMark(ctx, co, t, text, lists):
			discardLock(t, s.locks[t])
			locks.unmarked = append(locks.unmarked, lockFileName(t))
		default:
			owners = append(owners, t)
			file := fsutil.Canonical(co.lockFileOf(t))
			locks.users[file] = distinct(locks.users[file], []string{path.Dir(t.LockFile())})
			if link, _ := os.Readlink(co.lockFileOf(t)); filepath.Base(link) == lockFile { // this run may not read that directory
				locks.users[file] = distinct(locks.users[file], []string{co.relative(filepath.Dir(file))})
			}
		}
		if len(t.Config.Locked) > 0 {
			locks.versions[t.Dir] = t.Config.Locked
		}
	}
	return locks, cmp.Or(describeLocks(ctx, co, s.locks, owners, locks.users), readSourceLocks(ctx, co, s))
}

// readSourceLocks sets Lock.InSource. An invalid file selects nothing.
func readSourceLocks(ctx context.Context, co checkout, s scope) error {
	units := map[string][]*pin.Target{} // by file
	for _, t := range s.targets {
		dir := t.SourceDir(path.Dir(co.mirror.name))
		if file := co.abs(path.Join(dir, lockFile)); dir != "" && fsutil.Exists(file) {
			units[file] = append(units[file], t)
		}
	}
	untracked, err := lockfile.Untracked(ctx, co.dir, slices.Collect(maps.Keys(units)))
	for file := range units {
		if lock, err := lockfile.ReadDependencyLock(file, co.Lock.Request.Tool); err == nil && !untracked[file] {
			for _, t := range units[file] {
				s.locks[t].InSource = lock.VersionsFor(t.Config.Constraints)
			}
		}
	}
	return err
}

// overrulingSourceLocks warns of the units that do not run their locked versions.
func overrulingSourceLocks(plan *pin.Plan) (warnings []string) {
	byDir, units := directoriesOf(plan.Targets), map[string][]string{}
	for _, t := range plan.Targets {
		dir := t.SourceDir(plan.Now.MirrorDir)
		for _, use := range plan.Versions[t] {
			runs := cmp.Or(plan.Versions[byDir[dir]].Find(use.Source, "").Version, t.Lock.InSource[use.Source])
			if t.RunsLockOfSource(use.Source) && use.Version != runs {
				cause := fmt.Sprintf("%s has %s %s", path.Join(dir, lockFile), pin.Short(use.Source, plan.Now.Tool), runs)
				units[cause] = append(units[cause], t.LockDir())
			}
		}
	}
	for cause, dirs := range units {
		warnings = append(warnings, fmt.Sprintf("%s, which these units run in place of their locked version: %s. "+
			"Upgrade that source and all its units together, or `git rm` the file to run the locked versions", cause, abridged(dirs)))
	}
	return distinct(warnings)
}

// hasLostMark reports whether a lock file that looks like the user's is a generated one.
func hasLostMark(ctx context.Context, co checkout, t *pin.Target, text []byte, lists map[string]pin.Lists) bool {
	if !lockfile.HasToolHeader(text) {
		return false
	}
	return co.history(nil).HasLostMark(ctx, t, co.lockFileOf(t), text, lists)
}

// discardLock treats a target's lock file as a generated one.
func discardLock(t *pin.Target, lock *pin.Lock) {
	lock.HasLostMark = true
	clear(t.Config.Locked)
}

// describeLocks completes the Lock of targets that have a lock file which no run has generated.
func describeLocks(ctx context.Context, co checkout, locks locksOf, owners []*pin.Target, users map[string][]string) error {
	var files []string
	for _, t := range owners {
		files = append(files, co.lockFileOf(t))
	}
	untracked, err := lockfile.Untracked(ctx, co.dir, files)
	if err != nil {
		return err
	}
	// After plain mv, Git does not track the user's file under its new path yet.
	mayHaveMoved := slices.DeleteFunc(slices.Clone(owners), func(t *pin.Target) bool {
		return !untracked[co.lockFileOf(t)] || locks[t.Directory()].IsIgnored
	})
	moved := co.history(mayHaveMoved).MovedLocks(ctx)
	for _, t := range owners {
		name := co.lockFileOf(t)
		isUsers := !untracked[name] || moved[t.Dir]
		if len(t.Config.Locked) > 0 {
			locks[t].IsUntracked = !isUsers
		} else {
			locks[t].IsEmpty = isUsers
		}
		locks[t].IsLinked = len(users[fsutil.Canonical(name)]) > 1
	}
	return nil
}

// warnings names the files that have lost their mark.
func (l lockFiles) warnings() (warnings []string) {
	for _, name := range l.unmarked {
		warnings = append(warnings, name+" was generated, and plain init has dropped the first line, which says so. Sync restores that "+
			"line, and the root modules keep their locked versions. To use that file's versions instead, delete the line again and commit")
	}
	return warnings
}

// restoreMarks makes the discarded lock files generated ones again, so that they pin nothing in any checkout.
func (l lockFiles) restoreMarks(co checkout) error {
	tool := co.Lock.Request.Tool
	for _, name := range l.unmarked {
		lock, err := lockfile.ReadDependencyLock(co.abs(name), tool)
		if err != nil {
			return err
		}
		if _, err := fsutil.Update(co.abs(name), lockfile.FormatGenerated(lock.Entries, tool)); err != nil {
			return err
		}
	}
	return nil
}

// unconvertedLocks returns the directories whose committed lock file has a provider only as the other tool has locked it. The first run
// after a switch would otherwise change that file. One that directories share through a link cannot be rewritten.
func unconvertedLocks(co checkout, plan *pin.Plan) (dirs []*pin.Target) {
	for _, t := range plan.Targets {
		if t.IsRoot || !t.IsValid() || len(t.Config.Locked) == 0 || t.Lock.IsUntracked || t.Lock.IsLinked || t.Unit != nil {
			continue
		}
		lock, err := lockfile.ReadDependencyLock(co.lockFileOf(t), co.Lock.Request.Tool)
		if err != nil {
			continue // reading the directory has reported it
		}
		for a := range t.Config.Constraints {
			if entry, found := lock.Pin(a); found && entry.Provider != a {
				dirs = append(dirs, t)
				break
			}
		}
	}
	return dirs
}

// checkLinks refuses to rewrite the user's lock file for one of several directories that have it. That would drop the providers of
// the others, and change their versions.
func (l lockFiles) checkLinks(co checkout, stale []*pin.Target) error {
	for _, t := range stale {
		if t.Lock.IsLinked {
			return fmt.Errorf("%s needs other versions in its %s, but these directories share that file through a symbolic link: %s. "+
				"Replace each link with a copy of the file, and run this command again",
				t.LockDir(), lockFile, strings.Join(l.users[fsutil.Canonical(co.lockFileOf(t))], ", "))
		}
	}
	return nil
}

// overruledLocks names the untracked lock files that disagree with the pins of their roots.
func overruledLocks(plan *pin.Plan) (warnings []string) {
	for _, t := range plan.Targets {
		if !t.IsReported() {
			continue
		}
		for _, use := range plan.Versions.Overruled(t) {
			warnings = append(warnings, fmt.Sprintf("%s keeps %s %s. %s, which Git does not track, has %s: delete that file, or add it "+
				"to Git to use its versions", t.Name(), pin.Short(use.Source, plan.Now.Tool), use.Version,
				lockFileName(t), t.Config.Locked[use.Source]))
		}
	}
	return warnings
}
