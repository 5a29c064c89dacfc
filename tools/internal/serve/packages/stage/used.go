package stage

import (
	"errors"
	"fmt"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Used has the versions of providers and remote modules with which a root module would plan, by source. A module outside registries has
// its package as the source, and an empty version.
type Used map[string][]string

// Add adds a version of source, unless u already has it.
func (u Used) Add(source, version string) {
	u[source] = xslices.AppendNew(u[source], version)
}

// AddModule adds a remote module, whose source is spelled as in a call or in modules.json. It stores the normal form without a locked
// commit, and ignores a source that it cannot parse.
func (u Used) AddModule(source, version string, tool provider.Tool) {
	if parsed, err := module.ParseSource(source, tool); err == nil {
		u.Add(module.WithoutCommit(parsed.Package), version)
	}
}

// AddInstalled adds the installed modules of a configuration, except those that only its tests call. It recognizes those by the prefix
// "test." of their keys.
func (u Used) AddInstalled(records []config.ModuleEntry, tool provider.Tool) {
	for _, r := range records {
		if !strings.HasPrefix(r.Key, "test.") {
			u.AddModule(r.Source, r.Version, tool)
		}
	}
}

// ErrExcluded fails a plan that uses a release which was added to exclude_versions after the last run of the lock target.
var ErrExcluded = errors.New("exclude_versions of tf.download has a release that this root module still uses")

// CheckExcluded returns ErrExcluded, with the matching elements of excludeVersions, if any of them excludes a used version. It ignores an
// invalid element.
func (u Used) CheckExcluded(excludeVersions []string, tool provider.Tool) error {
	var found []string
	for _, text := range excludeVersions {
		excluded, _ := (&fact.Request{Tool: tool, ExcludeVersions: []string{text}}).Exclusions() // locking reports an invalid one
		for source, versions := range u {
			if len(excluded.Others(source, versions)) < len(versions) {
				found = append(found, text)
			}
		}
	}
	if len(found) == 0 {
		return nil
	}
	return fmt.Errorf("%w: %s.\nTo replace it, run: %s", ErrExcluded, strings.Join(found, ", "), hub.LockCommand())
}
