package staging

import (
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/hub"
)

// Hint returns a paragraph to print behind what terraform has printed, or nothing. It explains errors whose cause is in
// the files of Bazel, which terraform knows nothing about.
func Hint(output []byte) string {
	var text string
	switch log := tfcli.Log(output); {
	case log.LacksFile():
		text = "A test sees only the files in srcs and data. Add the file to data of the tf_module that reads it, or run: " + syncCommand +
			"\nNeither helps for a file outside the workspace: move it into the workspace, or add this check to skip of the tf_module."
	case log.RefusesVersion():
		text = "Set version of tf.download in MODULE.bazel. For individual modules, add the version to other_versions there, " +
			"and set version of their tf_module and tf_root_module.\nThen run: " + hub.LockCommand()
	case log.LacksProvider():
		text = "The state uses a provider that the mirror lacks. Keep it in the mirror, and in the root module's providers " +
			"attribute, until its resources are destroyed. `" + syncCommand + "` keeps it, unless you pass --prune to that command."
	default:
		return ""
	}
	return "\n" + text + "\n"
}
