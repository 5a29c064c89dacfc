package stage

import (
	"regexp"
	"strings"
)

// hints are for errors of terraform whose cause is in the files of Bazel, which terraform knows nothing about.
var hints = []struct {
	words *regexp.Regexp
	text  string
}{
	{
		regexp.MustCompile(`no file exists at|Call to function "file\w+" failed: open `),
		"A test sees only the files in srcs and data. Add the file to data of the tf_module that reads it, or run: " + syncCommand,
	},
	{
		regexp.MustCompile(`Unsupported (Terraform|OpenTofu) Core version`),
		"Set version of tf.download in MODULE.bazel. For single modules, add the version to other_versions there, " +
			"and set version of their tf_module and tf_root_module.",
	},
	{
		regexp.MustCompile(`was not found in any of the search locations`),
		"The state uses a provider that the mirror lacks. Keep it in the mirror, and in the root's providers " +
			"attribute, until its resources are destroyed. `" + syncCommand + "` does so unless it is given --prune.",
	},
}

// Hint returns a paragraph to print behind what terraform has printed, or nothing.
func Hint(output []byte) string {
	text := strings.Join(strings.Fields(string(output)), " ") // terraform breaks lines anywhere
	for _, h := range hints {
		if h.words.MatchString(text) {
			return "\n" + h.text + "\n"
		}
	}
	return ""
}
