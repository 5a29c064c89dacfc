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

// lockFileName returns the path of a consumer's .terraform.lock.hcl, relative to the workspace.
func lockFileName(c *pin.Consumer) string { return c.LockFile() }

// lockFiles describes the consumers' .terraform.lock.hcl files. A file that a root target has generated says so in its first line, the
// "mark". Its versions select nothing, unlike those in the user's own file.
type lockFiles struct {
	versions map[string]map[string]string // by directory and source
	users    map[string][]string          // the directories that use each of the user's files, by the file's real path
	unmarked []string                     // generated files that have lost their mark
}

// readLocks reads the .terraform.lock.hcl of each consumer, and notes in s.locks whether it is generated, untracked or shared through a
// link. If plain init has removed a generated file's mark, the file's versions are discarded.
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

// readSourceLocks sets Lock.InSource of each unit to the versions in the .terraform.lock.hcl of the unit's local source. It skips a file
// that is untracked or invalid.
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
		if lock, err := lockfile.ReadDependencyLock(file, co.Verify.Request.Tool); err == nil && !untracked[file] {
			for _, c := range units[file] {
				s.locks[c].InSource = lock.VersionsFor(c.Config.Constraints)
			}
		}
	}
	return err
}

// overrulingSourceLocks returns warnings about the units that run another provider version than they have locked, because the
// .terraform.lock.hcl of their local source takes precedence.
func overrulingSourceLocks(plan *pin.Plan) (warnings []string) {
	byDir, units := directoriesOf(plan.Consumers), map[string][]string{}
	for _, c := range plan.Consumers {
		dir := c.SourceDir(plan.Now.MirrorDir)
		for _, use := range plan.Versions[c] {
			runs := cmp.Or(plan.Versions[byDir[dir]].Find(use.Source, "").Version, c.DependencyLock.InSource[use.Source])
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

// hasLostMark reports whether a consumer's .terraform.lock.hcl, whose content is text, was generated and has since been rewritten by plain
// init, so that it only looks like the user's file.
func hasLostMark(ctx context.Context, co checkout, c *pin.Consumer, text []byte, lists map[string]pin.Lists) bool {
	if !lockfile.HasToolHeader(text) {
		return false
	}
	return co.history(nil).HasLostMark(ctx, c, co.lockFileOf(c), text, lists)
}

// discardLock marks a consumer's .terraform.lock.hcl as a generated file that has lost its mark, and clears the versions read from it.
func discardLock(c *pin.Consumer, lock *pin.DependencyLock) {
	lock.HasLostMark = true
	clear(c.Config.Locked)
}

// describeLocks sets IsUntracked, IsEmpty and IsLinked in locks for owners, which are the consumers whose .terraform.lock.hcl is not
// generated. users is as in lockFiles.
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

// warnings returns a warning for each generated .terraform.lock.hcl whose first line plain init has removed.
func (l lockFiles) warnings() (warnings []string) {
	for _, name := range l.unmarked {
		warnings = append(warnings, name+" was generated, and plain init has dropped the first line, which says so. Sync restores that "+
			"line, and the root modules keep their locked versions. To use that file's versions instead, delete the line again and commit")
	}
	return warnings
}

// restoreMarks rewrites each generated .terraform.lock.hcl that has lost its first line, so that it selects no version in any checkout.
func (l lockFiles) restoreMarks(co checkout) error {
	tool := co.Verify.Request.Tool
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

// unconvertedLocks returns the directories whose committed .terraform.lock.hcl has a required provider only under the other tool's address,
// as after a switch from Terraform to OpenTofu. The first init would otherwise change that file. It omits units, and files that are shared
// through a link, which cannot be rewritten.
func unconvertedLocks(co checkout, plan *pin.Plan) (dirs []*pin.Consumer) {
	for _, c := range plan.Consumers {
		if c.IsRoot || !c.IsValid() || len(c.Config.Locked) == 0 || c.DependencyLock.IsUntracked || c.DependencyLock.IsLinked || c.Unit != nil {
			continue
		}
		lock, err := lockfile.ReadDependencyLock(co.lockFileOf(c), co.Verify.Request.Tool)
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

// checkLinks fails if a stale consumer shares its .terraform.lock.hcl with other directories through a symbolic link. Rewriting the file
// for one directory would drop the providers of the others, and change their versions.
func (l lockFiles) checkLinks(co checkout, stale []*pin.Consumer) error {
	for _, c := range stale {
		if c.DependencyLock.IsLinked {
			return fmt.Errorf("%s needs other versions in its %s, but these directories share that file through a symbolic link: %s. "+
				"Replace each link with a copy of the file, and run this command again",
				c.LockDir(), lockFile, strings.Join(l.users[fsutil.Canonical(co.lockFileOf(c))], ", "))
		}
	}
	return nil
}

// overruledLocks returns a warning for each provider whose locked version differs from that in the directory's untracked
// .terraform.lock.hcl. The locked version wins.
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
