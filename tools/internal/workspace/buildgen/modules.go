package buildgen

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/bazelbuild/bazel-gazelle/label"
	"github.com/bazelbuild/bazel-gazelle/resolve"
	"github.com/bazelbuild/bazel-gazelle/rule"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/model/deployment"
	"rules_tf_mirror/tools/internal/workspace/buildeval"
)

// findModules decides which directories are modules, and names their targets. Parents come before their children.
func findModules(t *tree, findings *Findings) (modules []*directory) {
	var skipped skippedModules
	for _, d := range t.all {
		warnOfGeneratedSources(t, d, findings)
		if len(d.configuration) == 0 || settingsOf(d.config).isFixture(d.path) || holdsParentTests(t, d, findings) {
			continue
		}
		warnIfUntestable(d, findings)
		if !d.isPackage && buildeval.HasBuildFile(t.abs(d.path)) { // a new BUILD.bazel would hide it
			findings.warn("%s gets no targets: gazelle:build_file_name does not list the name of its BUILD file. Rename that file", d.path)
			d.isPackage, d.writable = true, false
		}
		existing := d.rulesOf(moduleKind)
		for _, r := range existing {
			if describes(t, d, r) {
				d.rules = append(d.rules, r)
			}
		}
		switch {
		case len(existing) > 0:
			d.name, d.custom = slices.Concat(d.rules, existing)[0].Name(), len(d.rules) == 0
		case d.calls(moduleKind) || isClaimed(t, path.Join(d.path, d.configuration[0])):
			d.custom = true
		case !d.writable && (d.isPackage || !isPackageName(d.path)):
			continue
		case !d.isPackage && t.owner(d.path).broken != "":
			findings.warn("%s gets no targets until %s can be read, whose rules may use its files", d.path, t.owner(d.path).broken)
			d.writable = false
			continue
		default:
			if c, isNeeded := t.boundaries.obstacle(d); isNeeded {
				skipped.addClaimed(d.path, c)
				d.writable = false
				continue
			}
			if !d.writable {
				skipped.updateOnly = append(skipped.updateOnly, d.path)
				continue
			}
			d.name, d.isPackage = d.freeName(path.Base(d.path), "module"), true
		}
		modules = append(modules, d)
	}
	skipped.report(t, findings)
	return modules
}

func warnIfUntestable(d *directory, findings *Findings) {
	switch {
	case !isPackageName(d.path):
		findings.warn("%q gets no targets: Bazel package names are ASCII, without colons or backslashes. Rename the directory", d.path)
	case isReserved(d.path):
		findings.warn("%q is not tested: Bazel reserves the top-level directory external. Rename that directory", d.path)
	case strings.Contains(d.path, " "):
		findings.warn("%q cannot be tested: Bazel's test runner fails on a path with a space. Rename the directory", d.path)
	}
}

func (d *directory) hasTests() bool {
	isTests := func(child *directory) bool { return path.Base(child.path) == "tests" && child.hasTestFiles }
	return d.hasTestFiles || slices.ContainsFunc(d.children, isTests)
}

// holdsParentTests reports whether d is the test directory of a module. As a package it would hide the tests.
func holdsParentTests(t *tree, d *directory, findings *Findings) bool {
	if path.Base(d.path) != "tests" || t.dirs[path.Dir(d.path)].name == "" || !d.hasTestFiles {
		return false
	}
	if d.isPackage {
		findings.warn("%s has the test files of its parent, which cannot run them from another package. Delete its BUILD file", d.path)
	}
	return !d.isPackage
}

// describes reports whether the srcs of a rule are exactly the configuration of its directory.
func describes(t *tree, d *directory, r *rule.Rule) bool {
	if r.Attr("srcs") == nil {
		return true
	}
	for _, src := range r.AttrStrings("srcs") {
		if !t.hasFile(path.Join(d.path, src)) {
			return false
		}
	}
	return !slices.ContainsFunc(d.configuration, func(name string) bool { return !includes(r.Attr("srcs"), name) })
}

// isClaimed reports whether a hand-written tf_module in a directory above has a file in its srcs.
func isClaimed(t *tree, name string) bool {
	owner := t.owner(name)
	rel, _ := below(owner.path, name)
	return slices.ContainsFunc(owner.rulesOf(moduleKind), func(r *rule.Rule) bool { return includes(r.Attr("srcs"), rel) })
}

// freeName returns the preferred name for a new target, unless that is reserved or taken.
func (d *directory) freeName(preferred, fallback string) string {
	if !slices.Contains([]string{".", "all", rootName}, preferred) && !d.isTaken(preferred) {
		return preferred
	}
	for d.isTaken(fallback) {
		fallback += "_"
	}
	return fallback
}

func (d *directory) isTaken(name string) bool {
	isForGazelle := name == path.Base(d.path) && d.hasProgram() // it would silently skip a library whose name is taken
	return d.hasTarget(name) || slices.Contains(d.files, name) || isForGazelle
}

// moduleLabel returns the target that provides a called directory. Bazel also finds a package through a symbolic link.
func (t *tree) moduleLabel(from *directory, dir string) (label.Label, bool) {
	if l, ok := resolve.FindRuleWithOverride(from.config, resolve.ImportSpec{Lang: languageName, Imp: dir}, languageName); ok {
		return l, true
	}
	d := t.dirs[dir]
	if d != nil {
		dir = d.pkg()
	} else if d = t.dirs[t.real(dir)]; d == nil {
		return label.NoLabel, false
	}
	return label.New("", dir, d.name), d.name != ""
}

// ownCalls returns the local calls that no dependency provides for: those of the module itself, of directories without a
// target, and those whose source depends on the module's arguments.
func (t *tree) ownCalls(d *directory) []config.Call {
	return slices.DeleteFunc(slices.Clone(d.read.Local), func(call config.Call) bool {
		caller := t.dirs[path.Dir(call.File)]
		return call.Dir == d.path || caller != d && caller.isValid() && caller.name != "" &&
			slices.ContainsFunc(caller.read.Local, func(c config.Call) bool { return c.Dir == call.Dir && !c.InTest() })
	})
}

// dependencies returns deps and test_deps. old is the existing rule or nil.
func dependencies(t *tree, d *directory, old *rule.Rule) (deps, testDeps []string) {
	written := map[string]string{} // the user's choice among the targets of a package
	surviving := func(attribute string) (labels []string) {
		for _, text := range attrStrings(old, attribute) {
			target, name := t.lookUp(d, text)
			if target == nil && strings.HasPrefix(text, "@") || target != nil && target.hasTarget(name) && !target.manages(name) {
				labels = append(labels, text)
			}
			if target != nil && target.hasTarget(name) {
				written[target.path] = text
			}
		}
		return labels
	}
	deps, testDeps = surviving("deps"), surviving("test_deps")
	for _, call := range t.ownCalls(d) { // calls in tests come last
		l, ok := t.moduleLabel(d, call.Dir)
		switch text := cmp.Or(written[call.Dir], l.String()); {
		case !ok:
		case !call.InTest():
			deps = append(deps, text)
		case !slices.Contains(deps, text):
			testDeps = append(testDeps, text)
		}
	}
	return deps, testDeps
}

// manages reports whether a target is a tf_module that stands for its directory.
func (d *directory) manages(name string) bool {
	return name == d.name && !d.custom ||
		slices.ContainsFunc(slices.Concat(d.rules, d.staleModules()), func(r *rule.Rule) bool { return r.Name() == name })
}

// staleModules returns the tf_module rules of a directory that has no configuration any more.
func (d *directory) staleModules() []*rule.Rule {
	if len(d.configuration) > 0 && !settingsOf(d.config).isFixture(d.path) {
		return nil
	}
	return slices.DeleteFunc(d.rulesOf(moduleKind), func(r *rule.Rule) bool { return r.Attr("srcs") != nil || r.ShouldKeep() })
}

// splitLabel returns the directory and the name of a label. Both are empty unless it is in the main repository.
func (d *directory) splitLabel(text string) (dir, name string) {
	if text == "" { // the attribute is missing or computed
		return "", ""
	}
	return deployment.Split(text, d.pkg(), d.config.RepoName)
}
