package tgunits

import (
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/workspace/buildtree"
)

// Unit is a directory that Terragrunt deploys. Of its configuration, only a literal source is read.
type Unit struct {
	Dir     string
	Entries []string // of its lock file, under the directive
}

// isUnit excludes a directory whose terragrunt.hcl only holds what the units below it include.
func isUnit(d *buildtree.Directory) bool {
	return d.HasTerragruntFile() && (slices.Contains(d.Files, buildtree.DependencyLock) || !hasUnitsBelow(d))
}

func hasUnitsBelow(d *buildtree.Directory) bool {
	return slices.ContainsFunc(d.Children, func(child *buildtree.Directory) bool { return child.HasTerragruntFile() || hasUnitsBelow(child) })
}

// Find reads the lock files of the Terragrunt units under the directive, and names the other units.
func Find(t *buildtree.Tree, findings *buildtree.Findings) (units []Unit, hasUnreadLocks bool) {
	var unmirrored []string
	for _, d := range t.All {
		s := d.Settings()
		if !isUnit(d) || d.IsFixture() {
			continue
		}
		u := Unit{Dir: d.Path}
		switch {
		case s.Terragrunt == buildtree.Unset:
			unmirrored = append(unmirrored, d.Path)
		case s.Terragrunt == buildtree.Off:
		case slices.Contains(d.Files, buildtree.DependencyLock):
			entries, err := lockedEntries(t.Abs(path.Join(d.Path, buildtree.DependencyLock)), t.Tool)
			if err != nil {
				findings.Errors = append(findings.Errors, err.Error())
				hasUnreadLocks = true
			}
			u.Entries = entries
		}
		units = append(units, u)
	}
	if len(unmirrored) > 0 {
		findings.Warn("Terragrunt units get no roots, and //:roots does not plan them: %s. To lock their providers, "+
			"add to the top-level BUILD file:\n    # %s", findings.List(unmirrored), buildtree.Spell(buildtree.TerragruntDirective))
	}
	return units, hasUnreadLocks
}

func lockedEntries(file string, tool provider.Tool) (entries []string, err error) {
	lock, err := lockfile.ReadDependencyLock(file, tool)
	if err != nil {
		return nil, err
	}
	for source, version := range lock.Versions() {
		entries = append(entries, pin.Short(source, tool)+":"+version)
	}
	return entries, nil
}
