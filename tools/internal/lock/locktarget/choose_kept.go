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

// statefulDirectories returns the units and directories under a pattern that may have a state, except those whose rule lists their
// providers. A directory without a backend counts, because it has a local state, unless it is a module that others call.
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

// matchedUnits returns the directories of the Terragrunt units under the lock target's patterns, including the units that stacks generate.
// Unlike the consumers, they include the units that require nothing.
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

// mayRequire reports whether a kept provider belongs to a unit whose source cannot be read. The unit may still require it, so --prune keeps
// it.
func (c choice) mayRequire(k pin.StateProvider) bool {
	_, isUnknown := c.plan.UnknownSources[k.Dir]
	return isUnknown
}

// spares reports whether a kept provider is safe from --prune, because the run does not prune, or does not select the provider's directory.
func (c choice) spares(k pin.StateProvider) bool { return !c.pruned[k.Dir] }

// prunable returns the kept providers that --prune could remove: all except those of units whose source cannot be read.
func (c choice) prunable() []pin.StateProvider {
	return slices.DeleteFunc(slices.Clone(c.kept), c.mayRequire)
}

// excuseAdopted replaces a failed row of the report with a warning, if no configuration requires that provider version and it was only
// adopted from a .terraform.lock.hcl. The state may not need it. Changed content stays a failure if the version is also kept for another
// state.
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

// stateEntries returns the versions of kept providers, by the real path of their .terraform.lock.hcl and by source.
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

// sparedLocks returns the real paths of the .terraform.lock.hcl files whose kept or unrequired providers --prune must leave. A file that
// several directories share is spared if any of them is.
func sparedLocks(co checkout, c choice) map[string]bool {
	files := map[string]bool{}
	for _, k := range slices.Concat(c.kept, c.unrequired) {
		if c.spares(k) {
			files[lockFileWith(co, k)] = true
		}
	}
	return files
}

// lockFileWith returns the real path of the .terraform.lock.hcl that may have an entry for a kept provider.
func lockFileWith(co checkout, k pin.StateProvider) string {
	return fsutil.Canonical(co.abs(cmp.Or(k.LockFile, path.Join(k.Dir, lockFile))))
}

// uses reports whether any consumer has selected a version of a provider. A consumer that has no version of the provider, as after a failed
// verification, counts if its constraint allows the version.
func (c choice) uses(source, version string) bool {
	return slices.ContainsFunc(c.plan.Consumers, func(consumer *pin.Consumer) bool {
		use := c.plan.Versions[consumer].Find(source, "")
		return use.Version == version || use.Source == source && use.Version == "" && use.Allows(version)
	})
}

// excuseUnused removes from the report the failures and moved tags of the packages in mirror_json that no directory uses. A writing run
// removes such a package's line anyway.
//
// A check turns the failure into a warning, but only if the package's facts are those of the base, or else of HEAD. Otherwise a change
// could add a forged package, which a later change could select without a request.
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
		committed, _ := g.Verify.Committed() // verifying has reported the error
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
