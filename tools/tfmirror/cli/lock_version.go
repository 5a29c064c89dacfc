package cli

import "rules_tf_mirror/tools/internal/format/installed"

// describeVersion says which rules_tf_mirror a workspace uses. Only the published helper of a release knows that itself.
func describeVersion(release, workspace string) string {
	if release != "dev" {
		return "rules_tf_mirror " + release
	}
	if commit := installed.Commit(workspace); commit != "" {
		return "rules_tf_mirror commit " + commit + ", according to " + installed.Readme
	}
	return "rules_tf_mirror of an unknown commit, because " + installed.Readme + " names none. See its bazel_dep or override in MODULE.bazel"
}
