package cli

import (
	"fmt"
	"os"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/lockfile"
)

// printPrivateChecksums prints a line for each archive that a public repository's cache or artifact must not have. It reads a workspace's
// lock file, and some stamps of fetched packages.
func (env *environment) printPrivateChecksums(workspace string, stamps ...string) error {
	for _, file := range append(stamps, filepath.Join(workspace, "MODULE.bazel.lock")) {
		text, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		checksums, err := lockfile.PrivateChecksums(text)
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		for _, checksum := range checksums {
			fmt.Fprintln(env.stdout, checksum)
		}
	}
	return nil
}
