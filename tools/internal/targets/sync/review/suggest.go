package review

import (
	"maps"
	"path"
	"slices"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/sync/advice"
	"rules_tf_mirror/tools/internal/targets/sync/rootset"
)

// adviser reports the environments that no root declares. It changes nothing.
type adviser struct {
	tree            *buildtree.Tree
	states          rootset.Evaluator
	values          valueReader
	modules         []*rootset.Dir
	modulesByPath   map[string]*rootset.Dir
	roots           []*rootset.Root
	usedValues      map[string]bool // the variable and backend files of roots
	describedValues map[string]bool // those of environments
	hasUnits        bool            // of Terragrunt
	findings        *buildtree.Findings
}

// suggestEnvironments prints the directives that the files determine, and one note about all other signs of environments.
func (a adviser) suggestEnvironments() {
	modules, unused := a.undeclaredModules(), a.byOwner(a.unusedValues())
	directives := advice.Suggest(a.candidates(modules, unused), a.tree.List)
	var heirs []string // of a new directive above them
	for _, d := range a.modules {
		if d.IsRoot() && d.Settings().Environments == nil {
			heirs = append(heirs, d.Path)
		}
	}
	for _, text := range advice.Warnings(directives, heirs, a.findings.List) {
		a.findings.Warn("%s", text)
	}
	modules = slices.DeleteFunc(modules, func(d *rootset.Dir) bool { return directives[d.Path] != "" })
	for dir := range directives {
		delete(unused, dir)
	}
	a.noteSigns(modules, unused)
}

// candidates describes the modules with files of their own, unless another file may be passed to them too: one that Git ignores, or one
// that is above the module or belongs to none.
func (a adviser) candidates(modules []*rootset.Dir, unused map[string][]string) (all []advice.Module) {
	ignored := a.byOwner(ignoredValues(a.tree))
	for _, d := range modules {
		others := len(ignored[d.Path]) + len(ignored[noOwner]) + len(unused[noOwner])
		for dir := d.Path; dir != "."; {
			dir = path.Dir(dir)
			others += len(ignored[dir]) + len(unused[dir])
		}
		if len(unused[d.Path]) > 0 && others == 0 {
			all = append(all, a.describe(d, unused[d.Path]))
		}
	}
	return all
}

// noteSigns warns, in one message, of the modules and the unused files for which sync knows no directive.
func (a adviser) noteSigns(modules []*rootset.Dir, unused map[string][]string) {
	var files, partial, workspaces []string
	mayBeUsed := a.hasUnits || slices.ContainsFunc(a.modules, func(d *rootset.Dir) bool { return d.HasProxy() })
	if len(a.roots) > 0 && !mayBeUsed { // sync reads neither Terragrunt units nor macros
		files = slices.Concat(slices.Collect(maps.Values(unused))...)
	}
	for _, d := range modules {
		files = append(files, unused[d.Path]...)
		isLeftToTerragrunt := a.hasUnits && len(unused[d.Path]) == 0
		if a.states.DefaultState(d).IsPartial() && !isLeftToTerragrunt {
			partial = append(partial, d.Path)
		}
		if a.usesWorkspaces(d) {
			workspaces = append(workspaces, d.Path)
		}
	}
	var signs string
	add := func(title string, names []string) {
		if len(names) > 0 {
			signs += "\n    " + title + ": " + a.findings.List(names)
		}
	}
	add("no root uses", files)
	add("partial backend in", partial)
	add("terraform.workspace, or workspace tags or prefix, in", workspaces)
	if signs != "" {
		a.findings.Warn("some environments may have no root:%s\n  Describe them with `# %s`. If the roots are right as they are, add that "+
			"directive without settings.\n  Where it already has settings, name a spare file in `# tf:exclude FILE`. "+
			"See docs/targets/environments.md of rules_tf_mirror", signs, environment.ShortKeyword)
	}
}

// undeclaredModules returns the modules under no directive whose only root says nothing about its values or its state.
func (a adviser) undeclaredModules() (modules []*rootset.Dir) {
	roots := map[*rootset.Dir][]*rootset.Root{}
	for _, r := range a.roots {
		roots[r.Module] = append(roots[r.Module], r)
	}
	for _, d := range a.modules {
		isCovered := d.Settings().Environments != nil || d.HasTerragruntFile()
		if d.IsValid() && !isCovered && !d.HasProxy() && len(roots[d]) == 1 && roots[d][0].IsUndeclared() {
			modules = append(modules, d)
		}
	}
	return modules
}

// unusedValues returns the variable and backend files that nothing refers to, except those of tests.
func (a adviser) unusedValues() []string {
	unused := map[string]bool{}
	for _, d := range a.tree.All {
		s := d.Settings()
		isSilenced := s.Environments != nil && !s.Environments.IsEnabled()
		if isSilenced || d.IsFixture() || d.HasTerragruntFile() {
			continue
		}
		for _, name := range d.Files {
			file := path.Join(d.Path, name)
			isLoaded := d.Read != nil && filekind.IsAutoLoaded(name)
			if environment.HoldsValues(file) && !isLoaded && !a.usedValues[file] && !a.describedValues[file] {
				unused[file] = true
			}
		}
	}
	if len(unused) > 0 {
		a.dropMentioned(unused)
	}
	return slices.Sorted(maps.Keys(unused))
}

// dropMentioned removes the files that an expression reads, that env of a root names, or that are used through a link.
func (a adviser) dropMentioned(files map[string]bool) {
	for file := range a.usedValues {
		delete(files, a.tree.Real(file))
	}
	for _, d := range a.modules {
		for _, p := range d.Read.Paths {
			delete(files, p.Name)
		}
	}
	for _, r := range a.roots {
		env, ok := r.Attribute(a.tree, "env").(*build.DictExpr)
		if !ok || r.Module == nil {
			continue
		}
		var environ process.Env
		for _, entry := range env.List {
			environ = append(environ, buildtree.Plain(entry))
		}
		for _, name := range tfcli.FlagFiles(environ.Get) {
			delete(files, path.Join(r.Module.Path, name))
			delete(files, path.Clean(name))
		}
	}
}

// noOwner is the key of the files that are in no module with a root.
const noOwner = ""

// byOwner groups files by the directory of the nearest module above them. It leaves out the files of libraries, and of modules whose roots
// sync cannot read.
func (a adviser) byOwner(files []string) map[string][]string {
	hasRoots := xslices.Set(xslices.Map(a.roots, func(r *rootset.Root) *rootset.Dir { return r.Module }))
	groups := map[string][]string{}
	for _, file := range files {
		switch above := a.moduleAbove(file); {
		case above == nil:
			groups[noOwner] = append(groups[noOwner], file)
		case above.HasProxy(), !above.IsValid():
		case hasRoots[above]:
			groups[above.Path] = append(groups[above.Path], file)
		case path.Dir(file) != above.Path:
			groups[noOwner] = append(groups[noOwner], file)
		}
	}
	return groups
}

// moduleAbove returns the nearest module that contains a file, or nil.
func (a adviser) moduleAbove(file string) *rootset.Dir {
	for file != "." {
		file = path.Dir(file)
		if d := a.modulesByPath[file]; d != nil {
			return d
		}
	}
	return nil
}
