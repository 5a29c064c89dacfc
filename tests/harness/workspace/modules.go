package workspace

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"rules_tf_mirror/tests/fakes/bazelregistry"
)

// UseModules makes Bazel get its own modules from a registry of stand-ins. Call it after Connect.
//
// The registry is named in the workspace's .bazelrc. So it precedes one that a launcher names, and a clone uses it too.
func (w *Workspace) UseModules(modules *bazelregistry.Registry) error {
	w.bypassProxy("127.0.0.1")
	w.Bazelrc = "" // Connect's stand-ins, which would hide that this registry is down
	return w.Append(".bazelrc", modules.Bazelrc())
}

// sharedModules serves the workspaces that do not care where modules come from, until the process ends.
var sharedModules = sync.OnceValues(bazelregistry.New)

// useSharedModules names that registry in a file of dir, since the workspace's own files belong to the test.
func (w *Workspace) useSharedModules(dir string) error {
	modules, err := sharedModules()
	if err != nil {
		return err
	}
	w.bypassProxy("127.0.0.1")
	w.Bazelrc = filepath.Join(dir, "modules.bazelrc")
	return os.WriteFile(w.Bazelrc, []byte(modules.Bazelrc()), 0o644)
}

// LauncherOptions returns the startup options, quoted for a shell, with which a script's Bazel gets the same server and modules as Run.
func (w *Workspace) LauncherOptions() string {
	options := append([]string{"--nohome_rc", "--max_idle_secs=300"}, w.Startup...)
	if w.Bazelrc != "" {
		options = append(options, "--bazelrc="+w.Bazelrc)
	}
	return "'" + strings.Join(options, "' '") + "'"
}

// bypassProxy adds hosts, separated by commas, to those that Bazel reaches directly.
func (w *Workspace) bypassProxy(hosts string) {
	for _, variable := range slices.Backward(w.Env) {
		if earlier, ok := strings.CutPrefix(variable, "NO_PROXY="); ok {
			hosts = strings.TrimPrefix(earlier+","+hosts, ",")
			break
		}
	}
	w.Env = append(w.Env, "NO_PROXY="+hosts, "no_proxy="+hosts)
}
