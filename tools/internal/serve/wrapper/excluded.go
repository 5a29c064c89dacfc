package wrapper

import (
	"fmt"
	"slices"

	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

// checkExcluded fails a command that plans if the directory uses a release in exclude_versions, which has then been excluded since the lock
// target last ran. Other commands pass: a saved plan has its versions already, and init, validate and the state commands must work in an
// emergency.
func checkExcluded(c command, dir directory) error {
	if !c.line.Plans() || len(c.ExcludeVersions) == 0 {
		return nil
	}
	if err := usedVersions(c, dir).CheckExcluded(c.ExcludeVersions, c.Tool); err != nil {
		return fmt.Errorf("%w\n%s", err, records.AfterLocking())
	}
	return nil
}

// usedVersions returns the versions that a refreshed directory uses: the providers in .terraform.lock.hcl, except those that the user
// supplies, the installed modules, and the unit's remote source.
func usedVersions(c command, dir directory) stage.Used {
	used := stage.Used{}
	for _, entry := range dir.lock.Entries {
		if !slices.Contains(dir.unmanaged, entry.Provider) {
			used.Add(entry.Provider.String(), entry.Version.String())
		}
	}
	used.AddInstalled(dir.config().Records, c.Tool)
	if dir.Unit != "" {
		unit, _ := terragrunt.NewEvaluator(dir.Checkout, nil).Unit(dir.Unit) // one that cannot be read has no source
		if source, version, isRemote := unit.RemoteSource(); isRemote {
			used.AddModule(source, version, c.Tool)
		}
	}
	return used
}
