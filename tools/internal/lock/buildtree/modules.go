package buildtree

import (
	"path"
	"slices"
	"strings"

	"github.com/bazel-contrib/bazel-gazelle/v2/label"
	"github.com/bazel-contrib/bazel-gazelle/v2/resolve"
	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/lock/buildeval"
)

// findModules decides which directories are modules, and names their targets. Parents come before their children.
func findModules(t *Tree, findings *Findings) (modules, configured []*Directory) {
	var skipped skippedModules
	isFragment := findFragments(t)
	for _, d := range t.All {
		warnOfGeneratedSources(t, d, findings)
		if len(d.Configuration) == 0 || d.IsFixture() || isFragment[d] || holdsParentTests(t, d, findings) {
			continue
		}
		if isIgnored := d.File != nil && !d.IsWritable && isPackageName(d.Path); !isIgnored || d.Calls(ModuleKind) || d.isDeclaredModule() {
			configured = append(configured, d)
		}
		if d.IsBehindSubmodule && !d.Calls(ModuleKind) { // its callers take its files as data
			continue
		}
		warnIfUntestable(d, findings)
		if !d.IsPackage && buildeval.HasBuildFile(t.Abs(d.Path)) { // a new BUILD.bazel would hide it
			findings.Warn("%s gets no targets: gazelle:build_file_name does not list the name of its BUILD file. Rename that file", d.Path)
			d.IsPackage, d.IsWritable = true, false
		}
		existing := d.RulesOf(ModuleKind)
		for _, r := range existing {
			if describes(t, d, r) {
				d.ModuleRules = append(d.ModuleRules, r)
			}
		}
		switch {
		case len(existing) > 0:
			d.ModuleName, d.IsCustom = slices.Concat(d.ModuleRules, existing)[0].Name(), len(d.ModuleRules) == 0
		case d.Calls(ModuleKind) || isClaimed(t, path.Join(d.Path, d.Configuration[0])):
			d.IsCustom = true
		case !d.IsWritable && (d.IsPackage || !isPackageName(d.Path)):
			continue
		case !d.IsPackage && t.Owner(d.Path).BrokenFile != "":
			findings.Warn("%s gets no targets until %s can be read, whose rules may use its files", d.Path, t.Owner(d.Path).BrokenFile)
			d.IsWritable = false
			continue
		default:
			if c, isNeeded := t.boundaries.obstacle(d); isNeeded {
				skipped.addClaimed(d.Path, c)
				d.IsWritable = false
				continue
			}
			if !d.IsWritable {
				skipped.updateOnly = append(skipped.updateOnly, d.Path)
				continue
			}
			d.ModuleName, d.IsPackage = d.FreeName(path.Base(d.Path), "module"), true
		}
		modules = append(modules, d)
	}
	skipped.report(t, findings)
	return modules, configured
}

func warnIfUntestable(d *Directory, findings *Findings) {
	switch {
	case !isPackageName(d.Path):
		findings.Warn("%q gets no targets: Bazel package names are ASCII, without colons or backslashes. Rename the directory", d.Path)
	case IsReserved(d.Path):
		findings.Warn("%q is not tested: Bazel reserves the top-level directory external. Rename that directory", d.Path)
	case strings.Contains(d.Path, " "):
		findings.Warn("%q cannot be tested: Bazel's test runner fails on a path with a space. Rename the directory", d.Path)
	}
}

// holdsParentTests reports whether d is the test directory of a module. As a package it would hide the tests.
func holdsParentTests(t *Tree, d *Directory, findings *Findings) bool {
	if path.Base(d.Path) != "tests" || t.Dirs[path.Dir(d.Path)].ModuleName == "" || !d.HasTestFiles {
		return false
	}
	if d.IsPackage {
		findings.Warn("%s has the test files of its parent, which cannot run them from another package. Delete its BUILD file", d.Path)
	}
	return !d.IsPackage
}

// describes reports whether the srcs of a rule are exactly the configuration of its directory.
func describes(t *Tree, d *Directory, r *rule.Rule) bool {
	if r.Attr("srcs") == nil {
		return true
	}
	isMissing := func(src string) bool { return !t.HasFile(path.Join(d.Path, src)) }
	isOmitted := func(name string) bool { return !Includes(r.Attr("srcs"), name) }
	return !slices.ContainsFunc(r.AttrStrings("srcs"), isMissing) && !slices.ContainsFunc(d.Configuration, isOmitted)
}

// isClaimed reports whether a hand-written tf_module in a directory above has a file in its srcs.
func isClaimed(t *Tree, name string) bool {
	owner := t.Owner(name)
	rel, _ := Below(owner.Path, name)
	return slices.ContainsFunc(owner.RulesOf(ModuleKind), func(r *rule.Rule) bool { return Includes(r.Attr("srcs"), rel) })
}

// FreeName returns the preferred name for a new target, unless that is reserved or taken.
func (d *Directory) FreeName(preferred, fallback string) string {
	if !slices.Contains([]string{".", "all", RootName}, preferred) && !d.IsTaken(preferred) {
		return preferred
	}
	for d.IsTaken(fallback) {
		fallback += "_"
	}
	return fallback
}

// IsTaken reports whether a new target cannot have a name.
func (d *Directory) IsTaken(name string) bool {
	isForGazelle := name == path.Base(d.Path) && d.HasProgram() // it would silently skip a library whose name is taken
	return d.HasTarget(name) || slices.Contains(d.Files, name) || isForGazelle
}

// ModuleLabel returns the target that provides a called directory. Bazel also finds a package through a symbolic link.
func (t *Tree) ModuleLabel(from *Directory, dir string) (label.Label, bool) {
	if l, ok := resolve.FindRuleWithOverride(from.Config, resolve.ImportSpec{Lang: LanguageName, Imp: dir}, LanguageName); ok {
		return l, true
	}
	d := t.Dirs[dir]
	if d != nil {
		dir = d.Pkg()
	} else if d = t.Dirs[t.Real(dir)]; d == nil {
		return label.NoLabel, false
	}
	return label.New("", dir, d.ModuleName), d.ModuleName != ""
}

// OwnCalls returns the local calls that no dependency provides for: those of the module itself, of directories without a
// target, and those whose source depends on the module's arguments.
func (t *Tree) OwnCalls(d *Directory) []config.Call {
	return slices.DeleteFunc(slices.Clone(d.Read.Local), func(call config.Call) bool {
		caller := t.Dirs[path.Dir(call.File)]
		return call.Dir == d.Path || caller != d && caller.IsValid() && caller.ModuleName != "" &&
			slices.ContainsFunc(caller.Read.Local, func(c config.Call) bool { return c.Dir == call.Dir && !c.InTest() })
	})
}

// Manages reports whether a target is a tf_module that stands for its directory.
func (d *Directory) Manages(name string) bool {
	return name == d.ModuleName && !d.IsCustom ||
		slices.ContainsFunc(slices.Concat(d.ModuleRules, d.StaleModules()), func(r *rule.Rule) bool { return r.Name() == name })
}

// StaleModules returns the tf_module rules of a directory that has no configuration any more.
func (d *Directory) StaleModules() []*rule.Rule {
	if len(d.Configuration) > 0 && !d.IsFixture() {
		return nil
	}
	return slices.DeleteFunc(d.RulesOf(ModuleKind), func(r *rule.Rule) bool { return r.Attr("srcs") != nil || r.ShouldKeep() })
}

// IsRoot reports whether a module is deployed. A Terragrunt unit is, but with values that sync does not know.
func (d *Directory) IsRoot() bool {
	return d.Read.HasBackend && !d.HasTerragruntFile() || MatchesAny(d.Settings().roots, d.Path)
}

// checkRootPatterns warns about a mistyped directive, whose roots would be missing from every plan.
func checkRootPatterns(t *Tree, modules []*Directory, patterns []string, findings *Findings) {
	for _, pattern := range patterns {
		if d := t.Dirs[pattern]; d != nil && d.ModuleName != "" {
			continue // a directive in each root must not take quadratic time
		}
		if !slices.ContainsFunc(modules, func(d *Directory) bool { return MatchesAny([]string{pattern}, d.Path) }) {
			findings.Warn("%q of %s matches no module. Write one pattern per directive, relative to its BUILD file", pattern, Spell(RootDirective))
		}
	}
}

// warnOfGeneratedSources reports the tf_module rules with configuration that Bazel builds, whose providers sync cannot see.
func warnOfGeneratedSources(t *Tree, d *Directory, findings *Findings) {
	for _, r := range d.RulesOf(ModuleKind) {
		srcs := r.Attr("srcs")
		if srcs == nil || IsKept(r, "srcs") {
			continue
		}
		build.Walk(srcs, func(e build.Expr, _ []build.Expr) {
			text, ok := e.(*build.StringExpr)
			if !ok {
				return
			}
			if pkg, name := t.LookUp(d, text.Value); pkg != nil && pkg.isGenerated(name) {
				findings.Warn("%s has %s in srcs, which sync cannot read. If only generated files need a provider, declare it in a committed "+
					"*.tf file. Otherwise add it by hand: as a string in the list of providers, and to providers of the module and "+
					"its roots if they have that attribute. `# keep` after srcs silences this warning", d.Label(r.Name()), text.Value)
			}
		})
	}
}

// isGenerated reports whether a name is that of an output, or of a rule that may have one.
func (d *Directory) isGenerated(name string) bool {
	isFilegroup := slices.ContainsFunc(d.RulesOf(GroupKind), func(r *rule.Rule) bool { return r.Name() == name })
	return d.HasTarget(name) && !isFilegroup
}
