package tgcache

import (
	"crypto/sha1"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclwrite"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/xslices"
)

var writtenByRuns = lazyregexp.New(`(^|/)\.terra|terragrunt\.(values|autoinclude)\.|\.tfstate`)

// checkGenerated compares the generated directories of units with their locked remote templates. It returns ErrNotLocked if a template is
// not locked, if a directory has other files, as when plain Terragrunt has generated it from a moved ref, or if no block generates a unit.
// Even then, it returns the value for Cache.stored. That also covers the units in unchecked, which it does not compare.
//
// It fetches the templates, and unpacks them into a temporary directory. If one cannot be served, it returns that error, such as
// errNoCommit. It reports only the first problem, from the innermost template on, and skips listed templates. Both results are nil if no
// stack file of the user's is in or above the units.
func (c Cache) checkGenerated(units, unchecked []string) (stored map[string]storedSources, err error) {
	units, needed := c.remoteOnes(units), c.remoteOnes(slices.Concat(units, unchecked))
	if len(c.ownStacks(needed)) == 0 {
		return nil, nil
	}
	scratch, err := os.MkdirTemp("", "tfmirror-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(scratch)
	hasAny := func(dir string, units []string) bool {
		return slices.ContainsFunc(units, func(unit string) bool { return fsutil.IsWithin(dir, unit) })
	}
	all, stored := c.readTemplates(needed, scratch, func(dir string) bool { return hasAny(dir, needed) }), map[string]storedSources{}
	for _, t := range all {
		stored[t.Dir] = t.storedSources()
	}
	for _, t := range slices.Backward(all) { // the innermost template has the best explanation
		switch stray := slices.IndexFunc(units, t.hasStray); {
		case t.isListed, !hasAny(t.Dir, units), t.url == "" && (stray < 0 || t.unlocked == nil):
			continue
		case t.unlocked != nil:
			return stored, c.about(t, t.unlocked)
		case stray >= 0:
			return stored, c.about(t, notLocked("no block generates "+c.show(units[stray])+". Delete it if it is left over and unused"))
		}
		if names := c.differences(t); len(names) > 0 {
			return stored, c.about(t, notLocked(fmt.Sprintf("the generated directory differs from it: %s.\n"+
				"Run `terragrunt stack generate` in %s, through with_mirror. If a file of an earlier commit remains, delete it. %s",
				printable.Few(names), c.show(t.stackDir), storeAdvice)))
		}
	}
	return stored, nil
}

// remoteOnes returns the real paths of units, without those below c.Local, which cannot have a remote template.
func (c Cache) remoteOnes(units []string) (dirs []string) {
	return slices.DeleteFunc(xslices.Map(units, fsutil.RealPath), c.isLocal)
}

// hasStray reports whether unit is inside the template's generated directory, although neither the stack file generates it nor the locked
// template has a unit file there. A template that is not served has no unit files.
func (t template) hasStray(unit string) bool {
	if !fsutil.IsWithin(t.Dir, unit) || slices.ContainsFunc(t.stack.Units, func(u terragrunt.StackUnit) bool { return u.Dir == unit }) {
		return false
	}
	names := fsutil.Names(filepath.Join(t.files, t.Subdir, fsutil.Relative(t.Dir, unit))) // most templates have no such directory
	return !t.isServed() || !slices.ContainsFunc(names, filekind.IsUnitFile)
}

// differences returns the files of a template that its generated directory lacks or has changed, and any further configuration, variable or
// unit file at the top of that directory. It ignores the files that runs write, further files that Terragrunt has generated, and the
// changes that isCopy allows.
func (c Cache) differences(t template) (names []string) {
	locked := os.DirFS(filepath.Join(t.files, t.Subdir))
	_ = fs.WalkDir(locked, ".", func(name string, _ fs.DirEntry, _ error) error {
		want, err := fs.ReadFile(locked, name) // fails for a directory
		if err == nil && !writtenByRuns.MatchString(name) && !t.isCopy(name, string(want), fsutil.Load(filepath.Join(t.Dir, name))) {
			names = append(names, name)
		}
		return nil
	})
	for _, name := range fsutil.Names(t.Dir) {
		isRead := filekind.IsConfiguration(name, c.Tool) || filekind.IsAutoLoaded(name) || filekind.IsUnitFile(name)
		_, err := fs.Stat(locked, name)
		if isRead && err != nil && !strings.Contains(fsutil.Load(filepath.Join(t.Dir, name)), terragrunt.Signature) {
			names = append(names, name)
		}
	}
	return names
}

// isCopy reports whether Terragrunt can have generated the text generated from the template's file with the text locked. They may differ as
// normalized allows, or in sources that Terragrunt has rewritten for its store. In the template's own unit or stack file, such a source
// must be a directory of the locked commit, if its objects are known.
func (t template) isCopy(name, locked, generated string) bool {
	address, isRewritten := terragrunt.Rewritten(locked, generated)
	if !isRewritten {
		return normalized(name, locked) == normalized(name, generated)
	}
	return name != t.File || t.objects == nil || t.storedSources()[address].isStored() // the units of a stack file are checked by themselves
}

// normalized returns the text of a file without carriage returns, and formatted if it is a stack file. Git may convert line endings, and
// Terragrunt's store may format a stack file.
func normalized(name, text string) string {
	text = strings.ReplaceAll(text, "\r", "")
	if filepath.Base(name) == filekind.StackFile {
		return string(hclwrite.Format([]byte(text)))
	}
	return text
}

// objectName returns the ID that the server answers for the template's ref: that of the annotated tag, if there is one, or else that of the
// commit. A stored source is named by the hash of that ID and its path in the repository.
func (t template) objectName() string {
	if tag := t.objects.Tag; tag != nil {
		return fmt.Sprintf("%x", sha1.Sum(fmt.Appendf(nil, "tag %d\x00%s", len(tag), tag)))
	}
	return t.pkg.Package.Commit
}
