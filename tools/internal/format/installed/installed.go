// Package installed reads which commit of rules_tf_mirror the installer has put into a workspace. The helper cannot have that commit built
// in, because equal sources must give it equal bytes.
package installed

import (
	"path/filepath"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// Readme is the file in which the installer records the commit, relative to the workspace.
const Readme = ".rules_tf_mirror/README.md"

var commitInReadme = lazyregexp.New("at commit `([0-9a-f]{40}|[0-9a-f]{64})`")

// Commit returns "" if the installer has not run in a workspace, or has run outside a Git repository.
func Commit(workspace string) string {
	if match := commitInReadme.FindStringSubmatch(fsutil.Load(filepath.Join(workspace, Readme))); match != nil {
		return match[1]
	}
	return ""
}
