package locktarget

import (
	"fmt"
	"path"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/support/shortcommand"
)

// missingTerragruntScript warns if a repository has short commands, and has gained its first unit since the installer wrote them. A check
// is silent, because CI does not use the scripts.
func missingTerragruntScript(g gathered) []string {
	script := path.Join(shortcommand.Dir, fact.Terragrunt)
	if !g.writes || !fsutil.Exists(g.abs(path.Join(shortcommand.Dir, "tflock"))) || fsutil.Exists(g.abs(script)) {
		return nil
	}
	if len(matchedUnits(g)) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%s is missing, so the command terragrunt ignores the locked versions.\n"+
		"  To add that script, run the installer in a clone of rules_tf_mirror, at the commit that .rules_tf_mirror/README.md names:\n"+
		"    ./tools/install %s", script, shell.Word(g.dir))}
}
