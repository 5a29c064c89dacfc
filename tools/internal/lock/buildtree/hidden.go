package buildtree

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"

	"rules_tf_mirror/tools/internal/format/bazelignore"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/support/hub"
)

// Teams hide their Terraform from Bazel or Gazelle, and still deploy it. Gazelle's walk always obeys .bazelignore, ignore_directories and
// its own exclude directive, so a second walk finds what those have hidden.

// hiddenFiles are the files of one directory that Gazelle's walk has skipped.
type hiddenFiles struct {
	dir   *Directory
	names []string

	hasConfiguration bool   // of a module, a unit or a stack
	isTracked        bool   // some of that configuration
	cause            string // what hides it
}

type hiddenSearch struct {
	tree     *Tree
	required Requirements
	found    []hiddenFiles

	prefix     *prefixConfigurer // has the patterns of tf:exclude
	directives *directivesConfigurer

	bazelIgnored    map[string]bool
	gazelleExcluded []string // patterns
}

// findHidden returns the hidden files, and adds their directories to the tree.
func findHidden(t *Tree, r Requirements) []hiddenFiles {
	unreported := &Findings{} // a hidden BUILD file need not be valid
	s := hiddenSearch{tree: t, required: r, directives: &directivesConfigurer{findings: unreported}, bazelIgnored: map[string]bool{}}
	s.prefix = &prefixConfigurer{
		own: s.directives.KnownDirectives(), findings: unreported, excluded: slices.Clone(t.excluded), ignored: map[string]bool{},
	}
	for _, dir := range bazelignore.Read(t.Top) {
		s.bazelIgnored[path.Clean(strings.TrimSpace(dir))] = true // unlike Bazel, Gazelle's walk also skips infra for "infra "
	}
	for _, d := range t.All {
		s.noteGazelleExcludes(d, d.File)
	}
	s.visit(t.Dirs["."], "")
	return s.found
}

// visit searches a directory. cause is empty if that directory itself is not hidden.
func (s *hiddenSearch) visit(d *Directory, cause string) {
	t := s.tree
	entries, _ := os.ReadDir(t.Abs(d.Path)) // a directory may be hidden because it cannot be read
	marksOtherWorkspace := func(e os.DirEntry) bool { return e.Name() == "MODULE.bazel" || e.Name() == filekind.VendorFile }
	if d.Path != "." && slices.ContainsFunc(entries, marksOtherWorkspace) {
		return
	}
	hidden := hiddenFiles{dir: d}
	walked := slices.Sorted(slices.Values(d.Files))
	for _, entry := range entries {
		name := t.asCommitted(path.Join(d.Path, entry.Name()))
		base := path.Base(name)
		_, isWalked := slices.BinarySearch(walked, base)
		switch {
		case t.Dirs[name] != nil:
			s.revisit(t.Dirs[name])
		case isWalked, entry.IsDir() && t.isUnrelated(path.Join(d.Path, entry.Name())), s.isLeftOut(name):
		case entry.IsDir():
			s.enter(d, name, cause)
		default:
			hidden.names = append(hidden.names, base)
			if filekind.IsConfiguration(base, t.Tool) || filekind.IsUnitFile(base) || base == filekind.StackFile {
				hidden.hasConfiguration = true
				hidden.isTracked = hidden.isTracked || t.isInEveryCheckout(name)
				hidden.cause = cmp.Or(cause, s.causeOf(name))
			}
		}
	}
	if len(hidden.names) > 0 {
		s.found = append(s.found, hidden)
	}
}

// revisit searches a directory that the tree has. Gazelle lists one whose own BUILD file excludes it, but without any files.
func (s *hiddenSearch) revisit(d *Directory) {
	if d.File != nil || len(d.Files) > 0 || !s.readDirectives(d) {
		s.visit(d, "")
	} else if !s.isLeftOut(d.Path) {
		s.visit(d, s.causeOf(d.Path))
	}
}

// enter adds a hidden directory, and searches it.
func (s *hiddenSearch) enter(parent *Directory, name, cause string) {
	t := s.tree
	if t.isBehindSubmodule(name, s.required) && !s.required.namesBelow(name) {
		return
	}
	d := &Directory{Path: name, Config: parent.Config}
	if s.readDirectives(d) && s.isLeftOut(name) { // by its own directive
		return
	}
	t.Dirs[name] = d
	t.All = append(t.All, d)
	s.visit(d, cmp.Or(cause, s.causeOf(name)))
}

// readDirectives applies the directives of a hidden BUILD file, and reports whether there is such a file. Its rules do not count.
func (s *hiddenSearch) readDirectives(d *Directory) bool {
	for _, base := range d.Config.ValidBuildFileNames {
		if f, err := rule.LoadFile(s.tree.Abs(path.Join(d.Path, base)), d.Path); err == nil {
			d.Config = d.Config.Clone()
			s.prefix.read(d.Config, d.Path, f)
			s.directives.read(d.Config, d.Path, f)
			s.noteGazelleExcludes(d, f)
			return true
		}
	}
	return false
}

// isLeftOut reports whether a path would be skipped even if nothing hid it.
func (s *hiddenSearch) isLeftOut(name string) bool {
	isOfTool := path.Base(name) == ".git" || slices.Contains(filekind.ToolDirectories, path.Base(name))
	return isOfTool || s.tree.IsIgnored(name) || s.tree.IsStray(name) || MatchesAny(s.prefix.excluded, name)
}

func (s *hiddenSearch) noteGazelleExcludes(d *Directory, f *rule.File) {
	if f == nil {
		return
	}
	for _, directive := range f.Directives {
		if directive.Key == excludeDirective {
			s.gazelleExcluded = append(s.gazelleExcluded, path.Join(d.Path, directive.Value))
		}
	}
}

// causeOf returns what hides a path whose parent is not hidden.
func (s *hiddenSearch) causeOf(name string) string {
	switch {
	case s.bazelIgnored[name]:
		return ".bazelignore"
	case MatchesAny(s.gazelleExcluded, name):
		return "# gazelle:exclude"
	}
	return "ignore_directories in REPO.bazel"
}

// isInEveryCheckout reports whether Git tracks a file. Where the workspace's index cannot tell, as in an archive, every file counts.
func (t *Tree) isInEveryCheckout(name string) bool {
	isOutsideGit := !t.tracked.isInGit || t.Ignored["./"]
	return t.tracked.has(name) || isOutsideGit || t.submodules.Match(name)
}

// hiddenWarning names, in one warning, the hidden directories that a pattern would otherwise lock.
func (t *Tree) hiddenWarning(hidden []hiddenFiles, r Requirements) []string {
	var lines []string
	for _, h := range hidden {
		dir := h.dir.Path
		isGenerated := slices.Contains(strings.Split(dir, "/"), terragrunt.StackDir)
		isWanted := r.Patterns.Match(dir) && !h.dir.IsFixture() && !isGenerated && !t.isBehindSubmodule(dir, r)
		isWalkedModule := t.Dirs[dir] != nil && len(t.Dirs[dir].Configuration) > 0 // which is read with all its files
		isLocked := h.isTracked || isWalkedModule || slices.Contains(r.Paths, dir)
		if h.hasConfiguration && isWanted && !isLocked {
			lines = append(lines, fmt.Sprintf("%s (%s)", dir, h.cause))
		}
	}
	if len(lines) == 0 {
		return nil
	}
	findings := Findings{isUnabridged: t.isUnabridged}
	return []string{fmt.Sprintf("these directories are hidden from Bazel or Gazelle, and are not locked:%s\n"+
		"  To lock them, have Git track them with `git add`, then run: %s\n"+
		"  To leave one unlocked and unchecked, write `# %s DIRECTORY` in the top-level BUILD file",
		findings.Lines(lines), hub.LockCommand(), Spell(Exclude))}
}
