package buildgen

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/workspace/advice"
)

// adviser suggests tf_environments directives. It changes nothing.
type adviser struct {
	tree            *tree
	states          evaluator
	values          valueReader
	modules         []*directory
	roots           []*root
	usedValues      map[string]bool // the variable and backend files of roots
	describedValues map[string]bool // those of environments
	hasUnits        bool            // of Terragrunt
	findings        *Findings
}

// suggestEnvironments warns about the signs of environments that no root declares, once for each directive that it suggests.
func (a adviser) suggestEnvironments() {
	unused := a.unusedValues()
	byModule, shared := a.attributeValues(unused)
	var modules []advice.Module
	for _, d := range a.undeclaredModules() {
		if m := a.observe(d, byModule[d], shared); m.NeedsAdvice() {
			modules = append(modules, m)
		}
	}
	isRoot := map[string]bool{}
	var heirs []string // of a new directive above them
	for _, d := range a.modules {
		isRoot[d.path] = d.isRoot() || len(d.roots) > 0
		if d.isRoot() && settingsOf(d.config).environments == nil {
			heirs = append(heirs, d.path)
		}
	}
	if len(modules) > 0 {
		addSurroundings(a.tree, modules, isRoot)
	}
	suggestions := advice.Suggest(modules, a.tree.list)
	a.findings.Warnings = append(a.findings.Warnings, advice.Warnings(suggestions, heirs, a.findings.list)...)
	for _, s := range suggestions {
		for _, file := range s.Files {
			delete(unused, file)
		}
	}
	a.reportUnused(unused)
}

// undeclaredModules returns the modules under no directive whose only root says nothing about its values or its state.
func (a adviser) undeclaredModules() (modules []*directory) {
	roots := map[*directory][]*root{}
	for _, r := range a.roots {
		roots[r.module] = append(roots[r.module], r)
	}
	for _, d := range a.modules {
		isCovered := settingsOf(d.config).environments != nil || d.hasTerragruntFile()
		if d.isValid() && !isCovered && d.proxy == nil && len(roots[d]) == 1 && roots[d][0].isUndeclared() {
			modules = append(modules, d)
		}
	}
	return modules
}

func (r *root) isUndeclared() bool {
	isSet := func(name string) bool { return r.rule.Attr(name) != nil }
	return r.rule == nil || !r.rule.ShouldKeep() && !slices.ContainsFunc(append([]string{"backend", "env"}, environmentAttributes...), isSet)
}

// unusedValues returns the variable and backend files that nothing refers to, except those of libraries and tests.
func (a adviser) unusedValues() map[string]bool {
	unused := map[string]bool{}
	for _, d := range a.tree.all {
		s := settingsOf(d.config)
		isSilenced := s.environments != nil && !s.environments.isEnabled()
		if isSilenced || s.isFixture(d.path) || d.hasTerragruntFile() {
			continue
		}
		for _, name := range d.files {
			file := path.Join(d.path, name)
			isLoaded := d.read != nil && config.IsAutoLoaded(name)
			if environment.HoldsValues(file) && !isLoaded && !a.usedValues[file] && !a.describedValues[file] {
				unused[file] = true
			}
		}
	}
	if len(unused) > 0 {
		a.dropMentioned(unused)
	}
	return unused
}

// dropMentioned removes the files that an expression reads, that env of a root names, or that are used through a link.
func (a adviser) dropMentioned(files map[string]bool) {
	for file := range a.usedValues {
		delete(files, a.tree.real(file))
	}
	for _, d := range a.modules {
		for _, p := range d.read.Paths {
			delete(files, p.Name)
		}
	}
	for _, r := range a.roots {
		env, ok := r.attribute(a.tree, "env").(*build.DictExpr)
		if !ok || r.module == nil {
			continue
		}
		var environ process.Env
		for _, entry := range env.List {
			environ = append(environ, plain(entry))
		}
		for _, name := range deployment.FlagFiles(environ) {
			delete(files, path.Join(r.module.path, name))
			delete(files, path.Clean(name))
		}
	}
}

// attributeValues assigns each file to the module that it is below, or else to the one that it is named after. It removes
// the files of libraries, and of modules whose roots sync cannot read.
func (a adviser) attributeValues(files map[string]bool) (byModule map[*directory][]string, shared []string) {
	byModule = map[*directory][]string{}
	hasRoots, byName := map[*directory]bool{}, map[string][]*directory{}
	for _, r := range a.roots {
		if r.module != nil && !hasRoots[r.module] {
			hasRoots[r.module] = true
			byName[path.Base(r.module.path)] = append(byName[path.Base(r.module.path)], r.module)
		}
	}
	for _, file := range slices.Sorted(maps.Keys(files)) {
		var named []*directory
		for _, word := range strings.FieldsFunc(file, func(c rune) bool { return c == '/' || c == '.' }) {
			named = append(named, byName[word]...)
		}
		named = slices.Compact(named)
		switch above := a.moduleAbove(file); {
		case hasRoots[above] && above.proxy == nil:
			byModule[above] = append(byModule[above], file)
		case len(named) == 1 && (above == nil || !hasRoots[above] && path.Dir(file) != above.path):
			byModule[named[0]] = append(byModule[named[0]], file)
		case above != nil && (above.proxy != nil || !above.isValid() || path.Dir(file) == above.path):
			delete(files, file)
		default:
			shared = append(shared, file)
		}
	}
	if len(hasRoots) == 1 { // they can be of no other
		for d := range hasRoots {
			byModule[d] = append(byModule[d], shared...)
		}
		return byModule, nil
	}
	return byModule, shared
}

// moduleAbove returns the nearest module that contains a file, or nil.
func (a adviser) moduleAbove(file string) *directory {
	for file != "." {
		if file = path.Dir(file); a.tree.dirs[file].read != nil {
			return a.tree.dirs[file]
		}
	}
	return nil
}

// reportUnused names the files that no suggestion accounts for.
func (a adviser) reportUnused(files map[string]bool) {
	hasHiddenRoots := slices.ContainsFunc(a.modules, func(d *directory) bool { return d.proxy != nil })
	if len(files) == 0 || len(a.roots) == 0 || hasHiddenRoots || a.hasUnits {
		return
	}
	names := slices.Sorted(maps.Keys(files))
	var unused []advice.File
	for _, name := range names {
		unused = append(unused, advice.File{Path: name, Values: a.values.read(name)})
	}
	a.findings.warn("no root uses %s. Name such files in var_files or backend_files of a root or of a directive, or hide them with "+
		"tf:exclude. Their paths do not tell which modules they belong to. For a directive, fill in the parts in angle brackets:\n    # %s %s",
		a.findings.list(names), environment.ShortKeyword, advice.SuggestForUnused(unused))
}
