package workspace

import (
	"slices"
	"strings"

	"rules_tf_mirror/tests/bazelregistry"
)

// UseModules makes Bazel get its own modules from a registry of stand-ins. Call it after Connect.
//
// The registry is named in the workspace's .bazelrc. So it precedes one that a launcher names, and a clone uses it too.
func (w *Workspace) UseModules(modules *bazelregistry.Registry) error {
	w.bypassProxy("127.0.0.1")
	return w.Append(".bazelrc", modules.Bazelrc())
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
