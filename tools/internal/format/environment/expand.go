package environment

import (
	"cmp"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Environment is one deployment of a root module.
type Environment struct {
	Name   string // the value of {env}
	Target string

	VarFiles      []string
	BackendFiles  []string
	Workspace     string
	Variables     map[string]string
	BackendConfig map[string]string

	OwnFiles []string // those that are not shared with other root modules or environments
	Defect   string   // why it cannot be deployed; empty if it can

	directive *Directive
	root      string
}

// Lister returns the names of the files and of the subdirectories in a directory.
type Lister func(dir string) (files, dirs []string)

// expansion applies a directive to one root module.
type expansion struct {
	*Directive
	root string
	list Lister
}

// Expand returns the environments of the root module in a directory, sorted by name.
func (d *Directive) Expand(root string, list Lister) (all []Environment) {
	x := expansion{d, root, list}
	names := slices.Clone(d.Names)
	if len(names) == 0 {
		names = x.discover()
	}
	slices.Sort(names)
	all = xslices.Map(slices.Compact(names), x.environment)
	if len(d.Names) > 0 {
		return all
	}
	// {env}.tfvars also matches prod.extra.tfvars, which another pattern gives to prod.
	return slices.DeleteFunc(slices.Clone(all), func(e Environment) bool {
		return slices.ContainsFunc(all, func(other Environment) bool { return len(other.Name) < len(e.Name) && other.covers(e) })
	})
}

// Omitted returns the files that the environment lacks without being incomplete, and that another Lister shows: optional ones, and
// further matches of *.
func (e Environment) Omitted(list Lister) (files []string) {
	x := expansion{e.directive, e.root, list}
	for _, p := range x.patterns() {
		if !p.Optional && !strings.Contains(p.Path, "*") {
			continue
		}
		for _, m := range glob(list, ".", x.locate(p, e.Name)) {
			if !slices.Contains(e.VarFiles, m.file) && !slices.Contains(e.BackendFiles, m.file) {
				files = append(files, m.file)
			}
		}
	}
	return files
}

// covers reports whether e uses all the files that were found of another environment.
func (e Environment) covers(other Environment) bool {
	files := slices.Concat(e.VarFiles, e.BackendFiles)
	return !slices.ContainsFunc(other.OwnFiles, func(file string) bool { return !slices.Contains(files, file) })
}

// discover returns the values of {env} in the files that belong to the root module.
func (x expansion) discover() (names []string) {
	var fixed []string // such as common.tfvars beside {env}.tfvars
	for _, p := range x.patterns() {
		if !p.varies() && !strings.Contains(p.Path, "*") {
			fixed = append(fixed, x.locate(p, ""))
		}
	}
	for _, p := range x.patterns() {
		if !x.isOwn(p) {
			continue
		}
		for _, m := range glob(x.list, ".", x.locate(p, envName)) {
			isAutoLoaded := path.Dir(m.file) == x.root && filekind.IsAutoLoaded(path.Base(m.file))
			if !isAutoLoaded && !slices.Contains(fixed, m.file) {
				names = append(names, m.env)
			}
		}
	}
	return names
}

// isOwn reports whether a pattern gives each environment of each root module another file.
func (x expansion) isOwn(p Pattern) bool {
	if !p.varies() {
		return false
	}
	isOnlyRoot := x.root == x.Dir && !slices.ContainsFunc(x.patterns(), x.namesRoot)
	return x.namesRoot(p) || isOnlyRoot
}

func (x expansion) namesRoot(p Pattern) bool {
	isInside := !strings.HasPrefix(p.Path, "//") && fs.ValidPath(path.Clean(p.Path))
	return p.varies() && (isInside || directoryPlaceholder.MatchString(p.Path))
}

// locate returns a pattern relative to the workspace.
func (x expansion) locate(p Pattern, env string) string {
	name, isAnchored := strings.CutPrefix(x.fill(p.Path, env), "//")
	if isAnchored {
		return path.Clean(name)
	}
	return path.Join(x.root, name)
}

func (x expansion) environment(name string) Environment {
	e := Environment{
		Name: name, Target: x.fill(cmp.Or(x.Target, envName), name), Workspace: x.fill(x.Workspace, name),
		Variables: x.fillAll(x.Variables, name), BackendConfig: x.fillAll(x.BackendConfig, name), directive: x.Directive, root: x.root,
	}
	var defects []string
	for i, p := range x.patterns() {
		pattern := x.locate(p, name)
		files := xslices.Map(glob(x.list, ".", pattern), func(m match) string { return m.file })
		isBackend := i >= len(x.VarFiles)
		if isBackend {
			e.BackendFiles = addFiles(e.BackendFiles, files, p)
		} else {
			e.VarFiles = addFiles(e.VarFiles, files, p)
		}
		if x.isOwn(p) {
			e.OwnFiles = append(e.OwnFiles, files...)
		}
		switch {
		case len(files) == 0 && !fs.ValidPath(pattern):
			defects = append(defects, pattern+" is outside the workspace")
		case len(files) == 0 && !p.Optional:
			defects = append(defects, pattern+" is missing, excluded or ignored by Git")
		case len(files) > 1 && isBackend:
			defects = append(defects, fmt.Sprintf("%s matches both %s and %s", pattern, files[0], files[1]))
		}
	}
	if !validName.MatchString(e.Target) {
		defects = append(defects, fmt.Sprintf("%q is not a valid target name", e.Target))
	}
	if placeholder := x.namelessPlaceholder(); placeholder != "" {
		defects = append(defects, "its path has no directory name for "+placeholder)
	}
	e.Defect = strings.Join(defects, "; ")
	return e
}

// addFiles appends the files of a pattern, and lists none twice. A file stands where it is named, rather than matched.
func addFiles(listed, files []string, p Pattern) []string {
	for _, file := range files {
		if i := slices.Index(listed, file); i < 0 {
			listed = append(listed, file)
		} else if !strings.Contains(p.Path, "*") {
			listed = append(slices.Delete(listed, i, i+1), file)
		}
	}
	return listed
}

func (x expansion) fillAll(values map[string]string, env string) map[string]string {
	filled := map[string]string{}
	for name, value := range values {
		filled[name] = x.fill(value, env)
	}
	return filled
}

// match is a file, and the value that {env} has in its path.
type match struct{ file, env string }

// glob returns the files below a directory that match a pattern with * and {env}, sorted. Neither matches a hidden name.
func glob(list Lister, dir, pattern string) (matches []match) {
	element, rest, isDir := strings.Cut(pattern, "/")
	isLiteral := !strings.Contains(element, "*") && !strings.Contains(element, envName)
	if isLiteral && isDir {
		return glob(list, path.Join(dir, element), rest)
	}
	names, dirs := list(dir)
	if isDir {
		names = dirs
	}
	if isLiteral {
		if slices.Contains(names, element) {
			return []match{{file: path.Join(dir, element)}}
		}
		return nil
	}
	expression := compile(element)
	for _, name := range slices.Sorted(slices.Values(names)) {
		groups := expression.FindStringSubmatch(name)
		if groups == nil || strings.HasPrefix(name, ".") && !strings.HasPrefix(element, ".") {
			continue
		}
		env, remainder := "", rest
		if len(groups) > 1 {
			env = groups[1]
			remainder = strings.ReplaceAll(rest, envName, env)
		}
		if !isDir {
			matches = append(matches, match{path.Join(dir, name), env})
			continue
		}
		for _, m := range glob(list, path.Join(dir, name), remainder) {
			matches = append(matches, match{m.file, cmp.Or(env, m.env)})
		}
	}
	return matches
}

// compile turns a path element into an expression whose first group is {env}.
func compile(element string) *regexp.Regexp {
	wildcards := strings.NewReplacer(regexp.QuoteMeta(envName), "(.+?)", `\*`, ".*")
	return regexp.MustCompile("^" + wildcards.Replace(regexp.QuoteMeta(strings.ToValidUTF8(element, "*"))) + "$")
}
