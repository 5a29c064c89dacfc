package buildtree

import (
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
)

// Patterns are the directories of requirements such as live/..., each of which stands for all modules and units at or below it.
type Patterns []string

// PatternDir returns the directory of a requirement with slashes that is a pattern.
func PatternDir(requirement string) (dir string, isPattern bool) {
	return path.Dir(requirement), path.Base(requirement) == "..."
}

// Match reports whether a pattern stands for a directory.
func (p Patterns) Match(dir string) bool {
	return slices.ContainsFunc(p, func(top string) bool {
		_, isBelow := Below(top, dir)
		return isBelow
	})
}

// IsDeployed reports whether a root or Terragrunt runs in a directory with some configuration, rather than only callers.
func (d *Directory) IsDeployed(read *config.Directory) bool {
	return read.HasBackend || d.HasTerragruntFile() || MatchesAny(d.Settings().roots, d.Path)
}

// Directives that leave a directory out, as Exclusions takes them.
const (
	Exclude = excludeDirective
	Fixture = fixtureDirective
)

// Exclusions returns the lines for the top-level BUILD file that leave a directory out. A directive for a directory also covers all
// below it, so one that has other modules or units there loses only its own files.
func (t *Tree) Exclusions(dir, directive string) (lines []string) {
	d := t.Dirs[dir]
	escaped := globSyntax.ReplaceAllString(dir, `\$0`)
	if d == nil || dir != "." && !d.hasConfigurationsBelow() {
		return []string{"# " + Spell(directive) + " " + escaped}
	}
	for _, name := range d.Configuration {
		extension := path.Ext(name)
		if extension == ".json" {
			extension = path.Ext(name[:len(name)-len(extension)]) + extension
		}
		lines = append(lines, "# "+Spell(Exclude)+" "+path.Join(escaped, "*"+extension))
	}
	return Sorted(lines)
}

// UnitExclusion is Exclusions for the file of a Terragrunt unit.
func (t *Tree) UnitExclusion(file, directive string) string {
	if d := t.Dirs[path.Dir(file)]; d.Path != "." && !d.hasConfigurationsBelow() {
		return t.Exclusions(d.Path, directive)[0]
	}
	return ExclusionByName(file)
}

// ExclusionByName is Exclusions for one file, or for a directory that the tree lacks, such as one that a stack file generates.
func ExclusionByName(name string) string {
	return "# " + Spell(Exclude) + " " + globSyntax.ReplaceAllString(name, `\$0`)
}

// ExcludedByName returns a function that tells whether tf:exclude names exactly some directory, which need not exist. A wider pattern,
// such as **/.terragrunt-stack, is about the generated files on the disk, and must not take their units out of the lock.
func (t *Tree) ExcludedByName() func(dir string) bool {
	patterns := map[string]bool{}
	for _, d := range t.All {
		if d.File == nil {
			continue
		}
		for _, comment := range directiveComments(d.File) {
			if comment.prefix != "gazelle" && comment.Key == excludeDirective {
				patterns[path.Join(globSyntax.ReplaceAllString(d.Path, `\$0`), comment.Value)] = true
			}
		}
	}
	return func(dir string) bool { return patterns[globSyntax.ReplaceAllString(dir, `\$0`)] }
}

func (d *Directory) hasConfigurationsBelow() bool {
	return slices.ContainsFunc(d.Children, func(child *Directory) bool {
		return len(child.Configuration) > 0 || child.HasTerragruntFile() || child.hasConfigurationsBelow()
	})
}
