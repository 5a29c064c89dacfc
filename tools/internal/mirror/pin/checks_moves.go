package pin

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/shell"
)

// A section stays behind when its directory is renamed, and so does a lock in the former format. Only the user can tell whether a directory
// that is gone has become a new one.

// CheckMoves fails if a directory with a section is gone, and a new directory would get another version than that section has.
func (c Checks) CheckMoves() error {
	for _, err := range c.UnclearMoves {
		return err
	}
	return nil
}

// UnclearMoves yields each new directory for which CheckMoves fails, with the error.
func (c Checks) UnclearMoves(yield func(*Target, error) bool) {
	if len(c.Gone) == 0 {
		return
	}
	added := filter(c.Targets, func(t *Target) bool { return t.isGathered() && !t.Listed && c.Now.Book[t.LockDir()] == nil })
	callersOf := callersOfBackends(c.Input)
	for _, old := range slices.Sorted(maps.Keys(c.Gone)) {
		r := c.Now.Book[old]
		if r == nil || r.Role == tfversions.SharedModule || c.IsDeleted(old) {
			continue
		}
		for _, b := range r.Blocks.Where(func(b tfversions.Block) bool { return b.State == tfversions.Required && b.Version != "" }) {
			users := filter(added, func(t *Target) bool { return len(c.inPlaceOf(t, b)) > 0 })
			// A library can explain a block, as after a rename of its parent. It follows its callers, so it needs no --moved.
			candidates := preferCallers(except(likeliest(old, users), c.libraries.isCalled), callersOf)
			for _, t := range except(candidates, func(t *Target) bool { return slices.Contains(c.inPlaceOf(t, b), b.Version) }) {
				from, to := c.widestMove(old, t.LockDir())
				err := fmt.Errorf("%s is gone, and had %s %s. %s is new, and would get %s.%s\nIf it has moved there, add %s\n"+
					"Otherwise, to drop its versions, add %s", old, module.Shown(Short(b.Source, c.Now.Tool)), b.Version, t.LockDir(),
					c.inPlaceOf(t, b)[0], otherCandidates(candidates, t), shell.Word("--moved="+from+"="+to), shell.Word("--deleted="+old))
				if !yield(t, err) {
					return
				}
			}
		}
	}
}

// inPlaceOf returns the versions or commits that a new directory gets where it could have kept that of a block.
func (c Checks) inPlaceOf(t *Target, b tfversions.Block) (versions []string) {
	for _, use := range c.Versions[t].of(b.Source) {
		isUpgraded := use.origin == Requested && compareVersions(use.Version, b.Version) > 0
		if use.origin != LockFile && !isUpgraded && use.Allows(b.Version) {
			versions = append(versions, only(use.Version)...)
		}
	}
	isUpgraded := c.Upgrade.movesBranch(t, b.Source) && !c.Upgrade.promotes(b.Source) || c.Upgrade.replaces(Module, b.Source, c.Now.Tool)
	followsStack := len(c.LockedStackOf(t, b.Source)) > 0
	for _, call := range t.Config.Calls {
		if branchOf(call.Source, c.Now.Tool) == b.Source && !isUpgraded && !followsStack {
			versions = append(versions, cmp.Or(c.commits[cmp.Or(call.Found, &config.Remote{}).Package], "another commit"))
		}
	}
	return versions
}

// IsDeleted reports whether --deleted names the path of a directory or unit, or one of its parents.
func (in Input) IsDeleted(holder string) bool {
	return slices.ContainsFunc(in.Deleted, func(dir string) bool {
		return strings.HasPrefix(holder+"/", path.Clean(strings.TrimPrefix(dir, "//"))+"/")
	})
}

// preferCallers drops the modules that have a backend block and are called, unless nothing else remains. When a root module becomes a
// unit, its code often moves to such a module, and its state to the unit.
func preferCallers(targets []*Target, callersOf map[*Target][]*Target) []*Target {
	if callers := filter(targets, func(t *Target) bool { return len(callersOf[t]) == 0 }); len(callers) > 0 {
		return callers
	}
	return targets
}

// widestMove returns the highest parents whose move explains that of a directory, so that one flag covers its siblings too. Such a parent
// is gone as a whole, and has no record of its own.
func (c Checks) widestMove(from, to string) (string, string) {
	for path.Base(from) == path.Base(to) {
		parent := path.Dir(from)
		remains := slices.ContainsFunc(c.Targets, func(t *Target) bool { return strings.HasPrefix(t.Dir+"/", parent+"/") })
		if parent == "." || path.Dir(to) == "." || remains || c.Now.Book[parent] != nil {
			break
		}
		from, to = parent, path.Dir(to)
	}
	return from, to
}

// likeliest returns the targets whose paths end most like a former one. It only decides which move the question offers.
func likeliest(old string, targets []*Target) []*Target {
	longest := 0
	for _, t := range targets {
		longest = max(longest, commonSuffix(old, t.LockDir()))
	}
	return filter(targets, func(t *Target) bool { return commonSuffix(old, t.LockDir()) == longest })
}

func otherCandidates(candidates []*Target, offered *Target) string {
	var dirs []string
	for _, t := range candidates {
		if t.LockDir() != offered.LockDir() {
			dirs = append(dirs, t.LockDir())
		}
	}
	if len(dirs) == 0 {
		return ""
	}
	return " Also new: " + printable.Few(slices.Compact(dirs)) + "."
}

// commonSuffix returns the number of elements that two relative paths end with alike.
func commonSuffix(a, b string) (count int) {
	for ; path.Dir(a) != a && path.Base(a) == path.Base(b); a, b = path.Dir(a), path.Dir(b) {
		count++
	}
	return count
}
