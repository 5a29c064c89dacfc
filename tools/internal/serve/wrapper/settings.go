package wrapper

import (
	"encoding/json"
	"os"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/ondemand"
	"rules_tf_mirror/tools/internal/serve/stage"
	"rules_tf_mirror/tools/internal/serve/unpacked"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/params"
)

// Settings are what with_mirror tells the wrapper. All paths are absolute.
type Settings struct {
	Tool      provider.Tool `json:"tool"`
	Program   string        `json:"program"` // the real tool
	FastPlans bool          `json:"fast_plans"`
	Quiet     bool          `json:"quiet"` // no warnings
	Mirror    stage.Mirror  `json:"mirror"`

	ServesModules bool   `json:"serve_modules"`
	ServesUnits   bool   `json:"serve_units"`
	Workspace     string `json:"workspace"` // empty outside `bazel run`

	OnDemand *ondemand.Fetcher `json:"on_demand"` // nil if all of Mirror has been fetched
}

// EmptyPluginDir keeps init from the registries while the mirror has no package, as before a fetch on demand.
func (s Settings) EmptyPluginDir() string { return filepath.Dir(s.Program) }

// Install returns the path of a wrapper with these settings. It has the tool's name, and its directory has no other executable.
// That directory is named after its content, so it never changes under a command or a shell that uses it.
func (s Settings) Install() (string, error) {
	helper, err := os.Executable()
	if err != nil {
		return "", err
	}
	helper = fsutil.RealPath(helper)
	dir, err := unpacked.CacheDir(filepath.Join("bin", digest.Of(s, helper, digest.Stat(helper))[:16]))
	if err != nil { // there is no home directory, or it is read-only
		if dir, err = os.MkdirTemp("", "tfmirror-bin-"); err != nil {
			return "", err
		}
	}
	wrapper := filepath.Join(dir, filepath.Base(s.Program))
	text, err := json.Marshal(map[string]Settings{"wrapper": s})
	if err != nil {
		return "", err
	}
	if err := fsutil.Save(wrapper+params.Suffix, string(text)); err != nil {
		return "", err
	}
	if fsutil.Exists(wrapper) {
		return wrapper, nil
	}
	if err := fsutil.Link(helper, wrapper); err != nil && !fsutil.Exists(wrapper) { // a parallel run may have made it
		return "", err
	}
	return wrapper, nil
}
