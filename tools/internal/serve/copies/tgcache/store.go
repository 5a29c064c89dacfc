package tgcache

import (
	"crypto/sha1"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/serve/checkout/locate"
	"rules_tf_mirror/tools/internal/serve/copies/inplace"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// With update_source_with_cas, a generated unit has the source cas::HASH, which stands for a directory of its template's commit. Its copy
// is filled and stamped like any other. But each commit gets a copy of its own, so no stamp shows that the source has changed since a plan
// was saved. For a plan without a mark, such as plain Terragrunt's, a file beside the copies therefore names the one in which it may be
// applied. Only `plan -out` and the user's own init name another, because Terragrunt also runs init by itself: before `apply FILE`, and to
// read the outputs of a dependency.

const storeAdvice = "If Terragrunt's store has been edited, delete terragrunt/cas in your cache directory"

var errNotStored = notLocked("no stack file is known to generate this unit from a template in the repository")

// isStored reports whether the source is a cas:: address, which stands for a directory of a template's commit.
func (s source) isStored() bool { return s.root != "" }

// storedSources has a source for each directory of a template's commit, by the address under which Terragrunt would store it.
type storedSources map[string]source

// storedSources returns a source for each directory of the template's package, by the cas:: address that Terragrunt would give it. It
// returns nil if the template has no Git objects.
func (t template) storedSources() storedSources {
	if t.objects == nil {
		return nil
	}
	sources := storedSources{}
	_ = fs.WalkDir(os.DirFS(t.files), ".", func(dir string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() {
			address := fmt.Sprintf("cas::sha1:%x", sha1.Sum([]byte(t.objectName()+dir)))
			sources[address] = source{
				pkg: t.pkg, urlHash: locate.Hash(address), queryHashes: []string{locate.Hash("")}, root: dir, commit: t.objects.Commit,
			}
		}
		return nil
	})
	return sources
}

// storedSourceOf returns the locked source for a unit's cas:: address. It returns errNotStored unless c.stored has that address for this
// very unit, and the subdirectory stays inside the source.
func (c Cache) storedSourceOf(unit terragrunt.Unit) (source, error) {
	address, subdir := unit.StoredSource()
	s, isLocked := c.stored[fsutil.RealPath(filepath.Dir(unit.File))][address]
	if s.subdir = subdir; !isLocked || !filepath.IsLocal(subdir) {
		return source{}, errNotStored
	}
	return s, nil
}

// plannedFile returns the path of the file that names the copy in which a saved plan without a mark may be applied.
func (c unitCopy) plannedFile() string { return c.beside("planned") }

// acceptPlansIn records that saved plans without a mark may be applied only in the copy with this name. With an empty name, all such plans
// are refused until the unit is planned again. It does nothing unless the source is stored.
func (c unitCopy) acceptPlansIn(name string) error {
	if !c.source.isStored() {
		return nil
	}
	return fsutil.Write(c.plannedFile(), []byte(name), 0o644)
}

// notePlans updates the record of acceptPlansIn before a copy is filled. The user's own init accepts plans in this copy. If there is no
// record, and the copy is new in a unit that has been run before, it refuses all plans, because another copy may have saved one, as with
// plain Terragrunt. It does nothing unless the source is stored.
func (c unitCopy) notePlans(isUsersInit bool) error {
	switch {
	case isUsersInit:
		return c.acceptPlansIn(c.source.urlHash)
	case !fsutil.Exists(c.plannedFile()) && !fsutil.Exists(c.top) && fsutil.Exists(filepath.Dir(c.top)):
		return c.acceptPlansIn("")
	}
	return nil
}

// refusePlansOfOtherFiles must be called before a refill. If Terragrunt's own copy of a stored source, which has no stamp, differs from the
// package in fresh, it records that all saved plans without a mark are refused, since one may depend on what differs. A variable file that
// a hook has added is harmless, because the plan has its values. It does nothing if the copy lacks the unit's version. Its error is only
// that of writing the record.
func (c unitCopy) refusePlansOfOtherFiles(old unitStamp, fresh string) error {
	if !c.source.isStored() || old.Source != "" || !c.hasVersion() {
		return nil
	}
	difference := c.rules(fresh, nil).Compare(inplace.Fingerprint(fresh))
	difference.Extra = slices.DeleteFunc(difference.Extra, func(name string) bool { return filekind.IsAutoLoaded(filepath.Base(name)) })
	if len(difference.Names()) == 0 {
		return nil
	}
	return c.acceptPlansIn("")
}

// checkPlannedCopy returns ErrPlanOutdated if the record of acceptPlansIn exists, and does not name this copy. It returns nil unless the
// source is stored, and for a plan that is marked with the locked package. An unreadable record counts as missing.
func (c unitCopy) checkPlannedCopy() error {
	if !c.source.isStored() || c.hasCurrentPlan() {
		return nil
	}
	if name, err := os.ReadFile(c.plannedFile()); err != nil || string(name) == c.source.urlHash {
		return nil
	}
	return fmt.Errorf("%w since this unit was planned, or its copy had other files. It is %s.\n%s", ErrPlanOutdated, c.source, planAdvice)
}
