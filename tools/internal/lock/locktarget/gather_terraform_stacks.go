package locktarget

import (
	"fmt"
	"strings"

	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// stacksSuffix matches the end of a file name of Terraform Stacks. tfstack is the former name of tfcomponent.
var stacksSuffix = lazyregexp.New(`\.tf(component|deploy|stack)\.(hcl|json)$`)

// unlockedStacks returns one warning if the patterns match files of Terraform Stacks, which cannot be locked. The warning offers directives
// that exclude only those files, so that the stacks' local modules stay locked.
func unlockedStacks(r rules, patterns buildtree.Patterns) []string {
	if len(patterns) == 0 {
		return nil
	}
	var dirs, directives []string
	for _, d := range r.tree.All {
		for _, name := range d.Files {
			if suffix := stacksSuffix.FindString(name); suffix != "" && patterns.Match(d.Path) && !d.IsFixture() {
				dirs = append(dirs, d.Path)
				directives = append(directives, "# "+buildtree.Spell(buildtree.Exclude)+" **/*"+suffix)
			}
		}
	}
	if len(dirs) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("rules_tf_mirror does not read Terraform Stacks, so their providers and components are not locked: %s.\n"+
		"  Run `terraform stacks` without with_mirror. To end this warning, add to the top-level BUILD file:\n    %s",
		abridged(dirs), strings.Join(distinct(directives), "\n    "))}
}
