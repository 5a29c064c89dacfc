package locktarget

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
	"rules_tf_mirror/tools/internal/support/xslices"
)

const lockFile = ".terraform.lock.hcl"

// lockFileName returns the path of a consumer's lock file in the workspace.
func lockFileName(c *pin.Consumer) string { return c.LockFile() }

// lockFiles are those in the directories of the consumers.
type lockFiles struct {
	versions map[string]map[string]string // by directory and source
	users    map[string][]string          // directories, by the real path of a file that no run has generated
	unmarked []string                     // generated files that have lost their mark
}

// readLocks reads the lock files of the consumers, and notes in the locks of the scope whose each file is.
func readLocks(ctx context.Context, co checkout, s scope, lists map[string]pin.Lists) (lockFiles, error) {
	locks := lockFiles{versions: map[string]map[string]string{}, users: map[string][]string{}}
	var owners []*pin.Consumer
	for _, c := range s.consumers {
		if c.Config == nil {
			continue
		}
		text, err := textfile.Read(co.lockFileOf(c))
		switch {
		case err != nil, lockfile.IsGenerated(text):
		case slices.Contains(locks.unmarked, lockFileName(c)):
			discardLock(c, s.locks[c])
		case !s.locks[c].IsWritten && hasLostMark(ctx, co, c, text, lists):
			discardLock(c, s.locks[c])
			locks.unmarked = append(locks.unmarked, lockFileName(c))
		default:
			owners = append(owners, c)
			file := fsutil.Canonical(co.lockFileOf(c))
			locks.users[file] = distinct(locks.users[file], []string{path.Dir(c.LockFile())})
			if link, _ := os.Readlink(co.lockFileOf(c)); filepath.Base(link) == lockFile { // this run may not read that directory
				locks.users[file] = distinct(locks.users[file], []string{co.relative(filepath.Dir(file))})
			}
		}
		if len(c.Config.Locked) > 0 {
			locks.versions[c.Dir] = c.Config.Locked
		}
	}
	return locks, cmp.Or(describeLocks(ctx, co, s.locks, owners, locks.users), readSourceLocks(ctx, co, s))
}

// readSourceLocks sets Lock.InSource. An invalid file selects nothing.
func readSourceLocks(ctx context.Context, co checkout, s scope) error {
	units := map[string][]*pin.Consumer{} // by file
	for _, c := range s.consumers {
		dir := c.SourceDir(path.Dir(co.mirror.name))
		if file := co.abs(path.Join(dir, lockFile)); dir != "" && fsutil.Exists(file) {
			units[file] = append(units[file], c)
		}
	}
	untracked, err := lockfile.Untracked(ctx, co.dir, slices.Collect(maps.Keys(units)))
	for file := range units {
		if lock, err := lockfile.ReadDependencyLock(file, co.Lock.Request.Tool); err == nil && !untracked[file] {
			for _, c := range units[file] {
				s.locks[c].InSource = lock.VersionsFor(c.Config.Constraints)
			}
		}
	}
	return err
}

// overrulingSourceLocks warns of the units that do not run their locked versions.
func overrulingSourceLocks(plan *pin.Plan) (warnings []string) {
	byDir, units := directoriesOf(plan.Consumers), map[string][]string{}
	for _, c := range plan.Consumers {
		dir := c.SourceDir(plan.Now.MirrorDir)
		for _, use := range plan.Versions[c] {
			runs := cmp.Or(plan.Versions[byDir[dir]].Find(use.Source, "").Version, c.Lock.InSource[use.Source])
			if c.RunsLockOfSource(use.Source) && use.Version != runs {
				cause := fmt.Sprintf("%s has %s %s", path.Join(dir, lockFile), pin.Short(use.Source, plan.Now.Tool), runs)
				units[cause] = append(units[cause], c.LockDir())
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
func hasLostMark(ctx context.Context, co checkout, c *pin.Consumer, text []byte, lists map[string]pin.Lists) bool {
	if !lockfile.HasToolHeader(text) {
		return false
	}
	return co.history(nil).HasLostMark(ctx, c, co.lockFileOf(c), text, lists)
}

// discardLock treats a consumer's lock file as a generated one.
func discardLock(c *pin.Consumer, lock *pin.Lock) {
	lock.HasLostMark = true
	clear(c.Config.Locked)
}

// describeLocks completes the Lock of consumers that have a lock file which no run has generated.
func describeLocks(ctx context.Context, co checkout, locks locksOf, owners []*pin.Consumer, users map[string][]string) error {
	files := xslices.Map(owners, co.lockFileOf)
	untracked, err := lockfile.Untracked(ctx, co.dir, files)
	if err != nil {
		return err
	}
	// After plain mv, Git does not track the user's file under its new path yet.
	mayHaveMoved := slices.DeleteFunc(slices.Clone(owners), func(c *pin.Consumer) bool {
		return !untracked[co.lockFileOf(c)] || locks[c.Directory()].IsIgnored
	})
	moved := co.history(mayHaveMoved).MovedLocks(ctx)
	for _, c := range owners {
		name := co.lockFileOf(c)
		isUsers := !untracked[name] || moved[c.Dir]
		if len(c.Config.Locked) > 0 {
			locks[c].IsUntracked = !isUsers
		} else {
			locks[c].IsEmpty = isUsers
		}
		locks[c].IsLinked = len(users[fsutil.Canonical(name)]) > 1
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
func unconvertedLocks(co checkout, plan *pin.Plan) (dirs []*pin.Consumer) {
	for _, c := range plan.Consumers {
		if c.IsRoot || !c.IsValid() || len(c.Config.Locked) == 0 || c.Lock.IsUntracked || c.Lock.IsLinked || c.Unit != nil {
			continue
		}
		lock, err := lockfile.ReadDependencyLock(co.lockFileOf(c), co.Lock.Request.Tool)
		if err != nil {
			continue // reading the directory has reported it
		}
		for a := range c.Config.Constraints {
			if entry, found := lock.Pin(a); found && entry.Provider != a {
				dirs = append(dirs, c)
				break
			}
		}
	}
	return dirs
}

// checkLinks refuses to rewrite the user's lock file for one of several directories that have it. That would drop the providers of
// the others, and change their versions.
func (l lockFiles) checkLinks(co checkout, stale []*pin.Consumer) error {
	for _, c := range stale {
		if c.Lock.IsLinked {
			return fmt.Errorf("%s needs other versions in its %s, but these directories share that file through a symbolic link: %s. "+
				"Replace each link with a copy of the file, and run this command again",
				c.LockDir(), lockFile, strings.Join(l.users[fsutil.Canonical(co.lockFileOf(c))], ", "))
		}
	}
	return nil
}

// overruledLocks names the untracked lock files that disagree with the pins of their roots.
func overruledLocks(plan *pin.Plan) (warnings []string) {
	for _, c := range plan.Consumers {
		if !c.IsReported() {
			continue
		}
		for _, use := range plan.Versions.Overruled(c) {
			warnings = append(warnings, fmt.Sprintf("%s keeps %s %s. %s, which Git does not track, has %s: delete that file, or add it "+
				"to Git to use its versions", c.Name(), pin.Short(use.Source, plan.Now.Tool), use.Version,
				lockFileName(c), c.Config.Locked[use.Source]))
		}
	}
	return warnings
}
