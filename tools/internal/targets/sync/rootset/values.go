package rootset

import (
	"io/fs"
	"path"
	"slices"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/lock/buildtree"
)

// exportValues makes the variable and backend files of root modules visible to them, and returns those files.
func (s *Set) exportValues() map[string]bool {
	used := map[string]bool{}
	for _, r := range s.All {
		for _, attribute := range []string{varFiles, backendFiles} {
			for _, text := range r.fileLabels(s.tree, attribute) {
				if file := s.export(r, attribute, text); file != "" {
					used[file] = true
				}
			}
		}
	}
	return used
}

// export returns the file that a label names, or "" if the workspace lacks it.
func (s *Set) export(r *Root, attribute, text string) string {
	t, findings := s.tree, s.findings
	d, name := t.LookUp(r.pkg.Directory, text)
	if d == nil || !t.HasFile(path.Join(d.Path, name)) {
		warnIfIgnored(t, r, attribute, text, findings)
		return ""
	}
	file := path.Join(d.Path, name)
	t.TryPackage(d)
	if owner := t.Owner(file); owner != d {
		name, _ = buildtree.Below(owner.Path, file)
		findings.Problem(`%s: replace %q in %s with "%s"`, r.Label(), text, attribute, owner.Label(name))
		d = owner
	}
	if d == r.pkg.Directory || isExported(d, name) {
		return file
	}
	s.dirs[d].exports = append(s.dirs[d].exports, name)
	if !d.IsWritable && r.Environment != nil {
		findings.Warn("%s uses %s, but sync cannot edit the BUILD file of //%s. Add the file to exports_files there", r.Label(), file, d.Pkg())
	}
	return file
}

func isExported(d *buildtree.Directory, name string) bool {
	return slices.ContainsFunc(d.RulesOf(buildtree.ExportsKind), func(e *rule.Rule) bool {
		return buildtree.Includes(e.Attr("srcs"), name) || len(e.Args()) > 0 && buildtree.Includes(e.Args()[0], name)
	})
}

// warnIfIgnored reports a file that other checkouts will lack.
func warnIfIgnored(t *buildtree.Tree, r *Root, attribute, text string, findings *buildtree.Findings) {
	flag := map[string]string{varFiles: "-var-file", backendFiles: "-backend-config"}[attribute]
	if file := path.Join(r.pkg.SplitLabel(text)); fs.ValidPath(file) && t.IsIgnored(file) {
		findings.Warn("%s is in %s of %s, but Git ignores it. Commit it with `git add -f`, or pass it with %s", file, attribute, r.Label(), flag)
	}
}

// hiddenExports returns the exported files that now belong to a subpackage. Bazel would refuse the BUILD file.
func hiddenExports(t *buildtree.Tree, d *buildtree.Directory) (names []string) {
	for _, l := range d.ValueExports() {
		for _, name := range build.Strings(l) {
			if file := path.Join(d.Path, name); fs.ValidPath(file) && t.Owner(file) != d {
				names = append(names, name)
			}
		}
	}
	return names
}

// UpdateExports adds the missing files to the package's list, or to a new one.
func (s *Set) UpdateExports(d *buildtree.Directory, f *rule.File) {
	hidden, lists := hiddenExports(s.tree, d), d.ValueExports()
	for _, l := range lists {
		l.List = slices.DeleteFunc(l.List, func(e build.Expr) bool { return slices.Contains(hidden, e.(*build.StringExpr).Value) })
	}
	switch added := (buildtree.List{Values: s.dirs[d].exports}).BzlExpr().(*build.ListExpr); {
	case len(added.List) == 0:
	case len(lists) > 0:
		lists[0].List = append(lists[0].List, added.List...)
		build.SortStringList(lists[0])
	default:
		r := rule.NewRule(buildtree.ExportsKind, "")
		r.AddArg(added)
		r.Insert(f)
	}
}
