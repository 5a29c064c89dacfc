package affected

import (
	"cmp"
	"math"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config/fileref"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/survey"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Survey describes all deployed directories in the order of their dependencies, selected or not. rank is that of List.
func (s *Selection) Survey(rank func(dir string) int) (all []survey.Directory) {
	ranks, byName := map[string]int{}, map[string]*deployed{}
	for _, d := range s.all {
		if ranks[d.name], byName[d.name] = rank(d.name), d; ranks[d.name] < 0 {
			ranks[d.name] = math.MaxInt
		}
	}
	order, _, _ := s.graph.sort(ranks)
	for _, name := range order {
		d := byName[name]
		found := survey.Directory{
			Name: name, Program: d.program, Backend: cmp.Or(d.State.Type, UnknownBackend), Stack: d.stack, Targets: d.targets,
			IsInRoot: ranks[name] != math.MaxInt, Reason: s.reasons[name], IsProduction: stage(name) == 1, IsOwn: s.isOwn[name],
			Reads: s.graph.knownReads(name), VariableFiles: s.workspace.unusedVariableFiles(d), MayBeExcluded: d.mayBeExcluded,
			IsTemplate: d.isTemplate,
		}
		found.Upstream, found.Unordered, found.Likely = s.graph.neighbors(name)
		if d.State.IsDetermined() && len(d.OtherStates) == 0 {
			found.State = d.State.Address
		}
		all = append(all, found)
	}
	return all
}

// unusedVariableFiles returns the variable files of a directory that take effect only with -var-file, relative to the workspace.
func (w *workspace) unusedVariableFiles(d *deployed) (names []string) {
	dirs := []string{w.path(d.name)}
	if d.program == fact.Terragrunt && len(d.copied) > 1 {
		dirs = append(dirs, d.copied[len(d.copied)-1]) // its template
	}
	for _, dir := range dirs {
		for _, file := range w.optional[dir].files {
			name := w.relative(file)
			isTest := slices.Contains(strings.Split(strings.TrimPrefix(path.Dir(file), dir), "/"), "tests")
			if !isTest && !w.Tree.Ignored[name] && !w.isIgnored(file) && !w.isReadAsData(d, file) {
				names = append(names, name)
			}
		}
	}
	return names
}

// isReadAsData reports whether an expression of a directory reads a variable file, as read_tfvars_file does.
func (w *workspace) isReadAsData(d *deployed, file string) bool {
	name := w.relative(file)
	namesIt := func(p fileref.Path) bool { return p.Name == name || p.Glob != "" && p.MayRead(name) }
	has := func(files []string) bool { return slices.Contains(xslices.Map(files, filepath.ToSlash), file) }
	return slices.ContainsFunc(d.paths, namesIt) || has(d.reads.Files) && !has(d.flagFiles)
}
