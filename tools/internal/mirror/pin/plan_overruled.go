package pin

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/shell"
)

// A committed .terraform.lock.hcl comes before a directory's block. So if a bot edits only the block, locking puts the former version back.

// ErrOverruledEdit fails a run that would only undo an edit of locked.tfversions, because a committed .terraform.lock.hcl has the old
// version.
var ErrOverruledEdit = errors.New("a committed " + lockFileName + " overrules an edit of " + tfversions.FileName)

// overruling is a provider whose version in a .terraform.lock.hcl replaces that of a block.
type overruling struct{ source, inFile, inBlock string }

// OverruledBlocks returns the lines of a warning for each provider version in locked.tfversions that a committed .terraform.lock.hcl
// overrules, with the command that selects that version in both files. It is silent about a .terraform.lock.hcl that has been upgraded, as
// by Dependabot.
//
// It fails with ErrOverruledEdit if the block's version is not locked, while the other file's version is: then the block is what has been
// edited. Otherwise either file may have been edited, and .terraform.lock.hcl wins. It does not fail during a merge, nor with --upgrade, so
// that the commands can be run one after another.
func (p *Plan) OverruledBlocks() (lines []string, err error) {
	consumers := map[overruling][]*Consumer{}
	isEdited := func(o overruling) bool {
		return !p.Now.locked.has(o.source, o.inBlock) && p.Now.locked.has(o.source, o.inFile)
	}
	for _, c := range filter(p.Consumers, (*Consumer).IsReported) {
		for _, use := range p.Versions[c].providers() {
			if use.origin != LockFile || use.Version != p.Now.Locks[c.Dir][use.Source] || c.Directory().DependencyLock.IsUntracked {
				continue
			}
			o := overruling{use.Source, use.Version, use.joint.Newest(p.Now.recorded(c, use))}
			if isChange(o.inBlock, o.inFile) && !p.Excluded.Has(o.source, o.inBlock) && (isEdited(o) || compareVersions(o.inBlock, o.inFile) > 0) {
				consumers[o] = append(consumers[o], c)
			}
		}
	}
	all := slices.SortedFunc(maps.Keys(consumers), func(a, b overruling) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	for _, o := range all {
		var files, roots []string
		for _, c := range consumers[o] {
			files = append(files, without(only(path.Join(c.LockDir(), lockFileName)), files)...)
			roots = append(roots, without(only(c.RootFlag()), roots)...)
		}
		name := Short(o.source, p.Now.Tool)
		lines = append(lines,
			fmt.Sprintf("%s: %s %s overrules %s in %s. To select %[4]s in both files, run:",
				printable.Few(files), name, o.inFile, o.inBlock, tfversions.FileName),
			"    "+hub.LockCommand(shell.Words(append([]string{"--upgrade=" + name + ":" + o.inBlock}, roots...)...)))
	}
	if slices.ContainsFunc(all, isEdited) && !p.Upgrade.IsRequested() && !p.Merge.isInProgress() {
		err = fmt.Errorf("%w.\n%s\nTo drop the edit instead, restore %s", ErrOverruledEdit, strings.Join(lines, "\n"), tfversions.FileName)
	}
	return lines, err
}
