package buildgen

import (
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

const dependencyLock = ".terraform.lock.hcl"

// unit is a directory that Terragrunt deploys. Of its configuration, only a literal source is read.
type unit struct {
	dir     string
	entries []string // of its lock file, under the directive
}

func (d *directory) hasTerragruntFile() bool { return d.unitFile() != "" }

// isUnit excludes a directory whose terragrunt.hcl only holds what the units below it include.
func (d *directory) isUnit() bool {
	return d.hasTerragruntFile() && (slices.Contains(d.files, dependencyLock) || !d.hasUnitsBelow())
}

func (d *directory) hasUnitsBelow() bool {
	return slices.ContainsFunc(d.children, func(child *directory) bool { return child.hasTerragruntFile() || child.hasUnitsBelow() })
}

// findUnits reads the lock files of the Terragrunt units under the directive, and names the other units.
func findUnits(t *tree, tool provider.Tool, findings *Findings) (units []unit, hasUnreadLocks bool) {
	var unmirrored []string
	for _, d := range t.all {
		s := settingsOf(d.config)
		if !d.isUnit() || s.isFixture(d.path) {
			continue
		}
		u := unit{dir: d.path}
		switch {
		case s.terragrunt == unset:
			unmirrored = append(unmirrored, d.path)
		case s.terragrunt == off:
		case slices.Contains(d.files, dependencyLock):
			entries, err := lockedEntries(t.abs(path.Join(d.path, dependencyLock)), tool)
			if err != nil {
				findings.Errors = append(findings.Errors, err.Error())
				hasUnreadLocks = true
			}
			u.entries = entries
		}
		units = append(units, u)
	}
	if len(unmirrored) > 0 {
		findings.warn("Terragrunt units get no roots, and //:roots does not plan them: %s. To lock their providers, "+
			"add to the top-level BUILD file:\n    # %s", findings.list(unmirrored), spell(terragruntDirective))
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
