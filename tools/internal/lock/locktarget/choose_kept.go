package locktarget

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/verifier"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// statefulDirectories returns the units and directories under a pattern that may have a state, and no rule that lists their providers.
// Without a backend, a directory has a local state unless it is a module that others call.
func statefulDirectories(g gathered) map[string]bool {
	stateful := xslices.Set(matchedUnits(g))
	if len(g.scope.patterns) == 0 {
		return stateful
	}
	isCalled := calledDirectories(g.checkout, g.scope.consumers)
	for _, c := range g.scope.consumers {
		isLibrary := c.IsRootless && isCalled[c.Dir]
		if c.IsMatched && !c.Listed && !isLibrary {
			stateful[c.LockDir()] = true
		}
	}
	return stateful
}

// matchedUnits returns the directories of the units under a pattern. Those that require nothing have no consumer.
func matchedUnits(g gathered) (dirs []string) {
	if len(g.scope.patterns) == 0 {
		return nil
	}
	for _, d := range g.rules.tree.All {
		isLeftOut := d.IsFixture() || d.Settings().Terragrunt == buildtree.Off
		if d.HasTerragruntFile() && g.scope.patterns.Match(d.Path) && !isLeftOut {
			dirs = append(dirs, d.Path)
		}
	}
	return append(dirs, g.rules.units.Generated...)
}

// mayRequire reports whether a provider is kept for a unit whose source is unknown, so that --prune leaves it.
func (c choice) mayRequire(k pin.StateProvider) bool {
	_, isUnknown := c.plan.UnknownSources[k.Dir]
	return isUnknown
}

// spares reports whether --prune is absent, or does not apply to the directory of a provider.
func (c choice) spares(k pin.StateProvider) bool { return !c.pruned[k.Dir] }

// prunable returns the kept providers that only a state may need.
func (c choice) prunable() []pin.StateProvider {
	return slices.DeleteFunc(slices.Clone(c.kept), c.mayRequire)
}

// excuseAdopted makes warnings of the failures that concern only the unrequired entries of lock files. The state may not need them.
func excuseAdopted(report *verifier.Report, c choice) {
	report.Rows = slices.DeleteFunc(report.Rows, func(row verifier.Row) bool {
		var dirs []string
		for _, k := range c.adopted {
			if row.Error != nil && k.Source == row.Source && k.Version == row.Version {
				dirs = append(dirs, k.Dir)
			}
		}
		if len(dirs) == 0 || c.uses(row.Source, row.Version) {
			return false
		}
		entry := pin.Short(row.Source, c.plan.Now.Tool) + ":" + row.Version
		list := cmp.Or(c.manifest.MirrorJSON, "mirror of tf.download") // a first mirror attribute would turn the default file off
		advice := fmt.Sprintf("If a state still needs that provider, add %q to %s", entry, list)
		if row.Error.Kind == fact.ContentChanged {
			if slices.ContainsFunc(c.kept, func(k pin.StateProvider) bool { return k.Source == row.Source && k.Version == row.Version }) {
				return false // the package enters the mirror for another state
			}
			advice = fmt.Sprintf("The entry stays. If a state still needs it, check the file's history, and ask the publisher. "+
				`Only if the packages are correct, add %q to %s, add the exception "changed", `+
				"run `%s`, and remove the exception again. That discards the entry's checksums", entry, list, hub.LockCommand())
		}
		report.Warnings = append(report.Warnings, fmt.Sprintf("only the %s of %s has %s, which cannot be verified and stays out of the mirror: "+
			"%s\n%s", lockFile, printable.Few(dirs), entry, firstLine(cmp.Or(row.Error.Reason, row.Error.Message)), advice))
		return true
	})
}

// stateEntries returns verifier.Job.StateEntries.
func stateEntries(co checkout, kept []pin.StateProvider) map[string]map[string]string {
	entries := map[string]map[string]string{}
	for _, k := range kept {
		file := lockFileWith(co, k)
		if entries[file] == nil {
			entries[file] = map[string]string{}
		}
		entries[file][k.Source] = k.Version
	}
	return entries
}

// sparedLocks returns verifier.Job.SparedLocks. A file that several directories share is spared if any of them is.
func sparedLocks(co checkout, c choice) map[string]bool {
	files := map[string]bool{}
	for _, k := range slices.Concat(c.kept, c.unrequired) {
		if c.spares(k) {
			files[lockFileWith(co, k)] = true
		}
	}
	return files
}

// lockFileWith returns the real path of the file that may have an entry for a kept provider.
func lockFileWith(co checkout, k pin.StateProvider) string {
	return fsutil.Canonical(co.abs(cmp.Or(k.LockFile, path.Join(k.Dir, lockFile))))
}

// uses reports whether a configuration requires a version of a provider. A use has no version once that has failed.
func (c choice) uses(source, version string) bool {
	return slices.ContainsFunc(c.plan.Consumers, func(consumer *pin.Consumer) bool {
		use := c.plan.Versions[consumer].Find(source, "")
		return use.Version == version || use.Source == source && use.Version == "" && use.Allows(version)
	})
}

// excuseUnused drops the failures of the lines that nothing uses. Locking removes such a line. A check excuses only what is committed, or
// the base has, because a later change could select a forged package without a request.
func excuseUnused(report *verifier.Report, g gathered, c choice) {
	// A tag that has moved keeps its commit for a rollback, and holds back no upgrade.
	maps.DeleteFunc(report.MovedTags, func(name string, _ error) bool { return c.plan.IsUnused(c.Mirror, module.Shown(name), "") })
	report.Rows = slices.DeleteFunc(report.Rows, func(row verifier.Row) bool {
		if row.Error == nil || !c.plan.IsUnused(c.Mirror, row.Source, row.Version) {
			return false
		}
		if g.writes {
			return true
		}
		committed, _ := g.Lock.Committed() // verifying has reported the error
		for key, value := range g.record.storedFacts {
			if about := fact.ParseKey(key); module.Shown(about.Source) == row.Source && !fact.Same(committed[key], value) {
				if about.Version == row.Version || about.Version == "" && about.Topic != fact.SelectionTopic {
					return false
				}
			}
		}
		report.Warnings = append(report.Warnings, fmt.Sprintf("nothing uses %s, which cannot be verified: %s\nTo remove it, run: %s",
			strings.TrimSpace(row.Source+" "+row.Version), firstLine(row.Error.Message), hub.LockCommand("--refresh")))
		return true
	})
}
