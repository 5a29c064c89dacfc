package start

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"

	"rules_tf_mirror/tools/internal/serve/wrapper"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// lastResult holds the settings of the latest short command, for commands that cannot wait for Bazel. Its file lies beside the checkout's
// copy of the helper, because it names programs to run, and a CI job may restore the user's cache.
type lastResult struct {
	Settings    wrapper.Settings `json:"settings"`
	Fingerprint string           `json:"fingerprint,omitempty"` // evaluation.Fingerprint, if Bazel has answered
}

func (c Command) resultFile() string { return c.Helper + ".last-result.json" }

// save writes r as the last result, and ignores a failure.
func (c Command) save(r lastResult) {
	r.Settings = r.Settings.WithFormat()
	text, _ := json.Marshal(r)                 // plain data always encodes
	_, _ = fsutil.Update(c.resultFile(), text) // on a full disk, the earlier one stays
}

// load reads the last result. It fails if there is none for this workspace, if its format is another release's, or if MODULE.bazel.lock is
// missing.
func (c Command) load() (r lastResult, _ error) {
	if !fsutil.LoadJSON(c.resultFile(), &r) || r.Settings.Workspace != c.Workspace { // a container may have the checkout elsewhere
		return r, errors.New("there is no last result")
	}
	if !fsutil.Exists(filepath.Join(c.Workspace, "MODULE.bazel.lock")) { // Bazel has to note the deletion
		return r, os.ErrNotExist
	}
	return r, r.Settings.CheckFormat()
}
