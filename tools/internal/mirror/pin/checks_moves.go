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

// A section stays behind when its directory is renamed, and so does a record in the former format. Only the user can tell whether a
// directory that is gone has become one of the new directories.

// CheckMoves fails if a directory with a section is gone, and a new directory would get another version than that section has. The error
// asks for --moved or --deleted.
func (c Checks) CheckMoves() error {
	for _, err := range c.UnclearMoves {
		return err
	}
	return nil
}

// UnclearMoves yields each new directory for which CheckMoves fails, with the error.
func (c Checks) UnclearMoves(yield func(*Consumer, error) bool) {
	if len(c.Gone) == 0 {
		return
	}
	added := filter(c.Consumers, func(consumer *Consumer) bool {
		return consumer.isGathered() && !consumer.Listed && c.Now.Book[consumer.LockDir()] == nil
	})
	callersOf := callersOfBackends(c.Input)
	for _, old := range slices.Sorted(maps.Keys(c.Gone)) {
		r := c.Now.Book[old]
		if r == nil || r.Role == tfversions.SharedModule || c.IsDeleted(old) {
			continue
		}
		for _, b := range r.Blocks.Where(func(b tfversions.Block) bool { return b.State == tfversions.Required && b.Version != "" }) {
			users := filter(added, func(consumer *Consumer) bool { return len(c.inPlaceOf(consumer, b)) > 0 })
			// The likeliest successor may be a library, as after a rename of its parent. It follows its callers, so it needs no --moved.
			candidates := preferCallers(except(likeliest(old, users), c.libraries.isCalled), callersOf)
			hasIt := func(consumer *Consumer) bool { return slices.Contains(c.inPlaceOf(consumer, b), b.Version) }
			for _, consumer := range except(candidates, hasIt) {
				from, to := c.widestMove(old, consumer.LockDir())
				err := fmt.Errorf("%s is gone, and had %s %s. %s is new, and would get %s.%s\nIf it has moved there, add %s\n"+
					"Otherwise, to drop its versions, add %s", old, module.Shown(Short(b.Source, c.Now.Tool)), b.Version, consumer.LockDir(),
					c.inPlaceOf(consumer, b)[0], otherCandidates(candidates, consumer), shell.Word("--moved="+from+"="+to), shell.Word("--deleted="+old))
				if !yield(consumer, err) {
					return
				}
			}
		}
	}
}

// inPlaceOf returns the versions or commits that a new directory gets of the source of b, a block of a directory that is gone. It considers
// only the uses and calls that could have kept the block's version, so it skips a version that a constraint, a .terraform.lock.hcl, an
// upgrade or a stack decides.
func (c Checks) inPlaceOf(consumer *Consumer, b tfversions.Block) (versions []string) {
	for _, use := range c.Versions[consumer].of(b.Source) {
		isUpgraded := use.origin == Requested && compareVersions(use.Version, b.Version) > 0
		if use.origin != LockFile && !isUpgraded && use.Allows(b.Version) {
			versions = append(versions, only(use.Version)...)
		}
	}
	isUpgraded := c.Upgrade.movesBranch(consumer, b.Source) && !c.Upgrade.promotes(b.Source) ||
		c.Upgrade.replaces(Module, b.Source, c.Now.Tool)
	followsStack := len(c.LockedStackOf(consumer, b.Source)) > 0
	for _, call := range consumer.Config.Calls {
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

// preferCallers returns the consumers without the called modules that have a backend block, or all consumers if no other would remain. When
// a root module becomes a unit, its code often moves to such a module, and its state to the unit.
func preferCallers(consumers []*Consumer, callersOf map[*Consumer][]*Consumer) []*Consumer {
	if callers := filter(consumers, func(c *Consumer) bool { return len(callersOf[c]) == 0 }); len(callers) > 0 {
		return callers
	}
	return consumers
}

// widestMove widens a directory's move to the highest parents that explain it, so that one --moved flag covers its siblings too. For
// example, old/eu/app and new/eu/app become old and new. It goes up only to a parent that is gone as a whole, and has no record of its own.
func (c Checks) widestMove(from, to string) (string, string) {
	for path.Base(from) == path.Base(to) {
		parent := path.Dir(from)
		remains := slices.ContainsFunc(c.Consumers, func(consumer *Consumer) bool { return strings.HasPrefix(consumer.Dir+"/", parent+"/") })
		if parent == "." || path.Dir(to) == "." || remains || c.Now.Book[parent] != nil {
			break
		}
		from, to = parent, path.Dir(to)
	}
	return from, to
}

// likeliest returns the consumers whose directories share the most trailing path elements with old, a directory that is gone. That decides
// only which move the error suggests, and never a version.
func likeliest(old string, consumers []*Consumer) []*Consumer {
	longest := 0
	for _, c := range consumers {
		longest = max(longest, commonSuffix(old, c.LockDir()))
	}
	return filter(consumers, func(c *Consumer) bool { return commonSuffix(old, c.LockDir()) == longest })
}

// otherCandidates returns the sentence " Also new: ...", which names the directories of the candidates other than offered, or "" if there
// are none.
func otherCandidates(candidates []*Consumer, offered *Consumer) string {
	var dirs []string
	for _, c := range candidates {
		if c.LockDir() != offered.LockDir() {
			dirs = append(dirs, c.LockDir())
		}
	}
	if len(dirs) == 0 {
		return ""
	}
	return " Also new: " + printable.Few(slices.Compact(dirs)) + "."
}

// commonSuffix returns the number of trailing elements that two relative paths have in common.
func commonSuffix(a, b string) (count int) {
	for ; path.Dir(a) != a && path.Base(a) == path.Base(b); a, b = path.Dir(a), path.Dir(b) {
		count++
	}
	return count
}
