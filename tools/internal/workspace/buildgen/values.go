package buildgen

import (
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/bazelbuild/bazel-gazelle/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/model/environment"
)

// Attributes of a root that name files with values.
const (
	varFiles     = "var_files"
	backendFiles = "backend_files"
)

const exportsKind = "exports_files"

// fileLabel returns the label of a file, as written in a package.
func (t *tree) fileLabel(from *directory, file string) string {
	owner := t.owner(file)
	name, _ := below(owner.path, file)
	if owner != from {
		return owner.label(name)
	}
	if strings.HasPrefix(name, "@") {
		return ":" + name
	}
	return name
}

// exportValues makes the variable and backend files of root modules visible to them, and returns those files.
func exportValues(t *tree, roots []*root, findings *Findings) map[string]bool {
	used := map[string]bool{}
	for _, r := range roots {
		for _, attribute := range []string{varFiles, backendFiles} {
			labels, _ := r.fileLabels(t, attribute)
			for _, text := range labels {
				if file := export(t, r, attribute, text, findings); file != "" {
					used[file] = true
				}
			}
		}
	}
	return used
}

// export returns the file that a label names, or "" if the workspace lacks it.
func export(t *tree, r *root, attribute, text string, findings *Findings) string {
	d, name := t.lookUp(r.pkg, text)
	if d == nil || !t.hasFile(path.Join(d.path, name)) {
		warnIfIgnored(t, r, attribute, text, findings)
		return ""
	}
	file := path.Join(d.path, name)
	if _, isNeeded := t.boundaries.obstacle(d); d.writable && !isNeeded {
		d.isPackage = true
	}
	if owner := t.owner(file); owner != d {
		name, _ = below(owner.path, file)
		findings.problem(`%s: replace %q in %s with "%s"`, r.label(), text, attribute, owner.label(name))
		d = owner
	}
	if d == r.pkg || d.isExported(name) {
		return file
	}
	d.exports = append(d.exports, name)
	if !d.writable && r.environment != nil {
		findings.warn("%s uses %s, but sync cannot edit the BUILD file of //%s. Add the file to exports_files there", r.label(), file, d.pkg())
	}
	return file
}

func (d *directory) isExported(name string) bool {
	return slices.ContainsFunc(d.rulesOf(exportsKind), func(e *rule.Rule) bool {
		return includes(e.Attr("srcs"), name) || len(e.Args()) > 0 && includes(e.Args()[0], name)
	})
}

// warnIfIgnored reports a file that other checkouts will lack.
func warnIfIgnored(t *tree, r *root, attribute, text string, findings *Findings) {
	flag := map[string]string{varFiles: "-var-file", backendFiles: "-backend-config"}[attribute]
	if file := path.Join(r.pkg.splitLabel(text)); fs.ValidPath(file) && t.isIgnored(file) {
		findings.warn("%s is in %s of %s, but Git ignores it. Commit it with `git add -f`, or pass it with %s", file, attribute, r.label(), flag)
	}
}

// valueExports returns the lists of those exports_files calls that are as sync writes them.
func (d *directory) valueExports() (lists []*build.ListExpr) {
	isOther := func(name string) bool { return !environment.IsVarFile(name) && !environment.IsBackendFile(name) }
	for _, r := range d.rulesOf(exportsKind) {
		if len(r.Args()) != 1 || len(r.AttrKeys()) > 0 || r.ShouldKeep() {
			continue
		}
		if names := build.Strings(r.Args()[0]); len(names) > 0 && !slices.ContainsFunc(names, isOther) {
			lists = append(lists, r.Args()[0].(*build.ListExpr))
		}
	}
	return lists
}

// hiddenExports returns the exported files that now belong to a subpackage. Bazel would refuse the BUILD file.
func hiddenExports(t *tree, d *directory) (names []string) {
	for _, l := range d.valueExports() {
		for _, name := range build.Strings(l) {
			if file := path.Join(d.path, name); fs.ValidPath(file) && t.owner(file) != d {
				names = append(names, name)
			}
		}
	}
	return names
}

// updateExports adds the missing files to the package's list, or to a new one.
func updateExports(t *tree, d *directory, f *rule.File) {
	hidden, lists := hiddenExports(t, d), d.valueExports()
	for _, l := range lists {
		l.List = slices.DeleteFunc(l.List, func(e build.Expr) bool { return slices.Contains(hidden, e.(*build.StringExpr).Value) })
	}
	switch added := (list{values: d.exports}).BzlExpr().(*build.ListExpr); {
	case len(added.List) == 0:
	case len(lists) > 0:
		lists[0].List = append(lists[0].List, added.List...)
		build.SortStringList(lists[0])
	default:
		r := rule.NewRule(exportsKind, "")
		r.AddArg(added)
		r.Insert(f)
	}
}
