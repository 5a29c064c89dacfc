package main

import (
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bazelbuild/buildtools/build"
	"github.com/bazelbuild/buildtools/labels"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
)

const moduleName = "rules_tf_mirror"

// module is MODULE.bazel, followed by the files that it includes. New statements go to MODULE.bazel.
type module []starlark

func readModule(dir string) (module, error) {
	var m module
	for names := []string{"MODULE.bazel"}; len(m) < len(names); {
		file, err := readStarlark(dir, names[len(m)])
		if err != nil {
			return nil, err
		}
		m = append(m, file)
		for _, include := range (module{file}).calls("include") {
			label := labels.Parse(stringValue(include.argument(0, "label")))
			name := path.Join(label.Package, label.Target)
			if !filepath.IsLocal(name) || !fsutil.IsRegular(filepath.Join(dir, name)) {
				return nil, fmt.Errorf("%s includes %q, which is not a file of the workspace", file.name, name)
			}
			names = xslices.AppendNew(names, name)
		}
	}
	if slices.ContainsFunc(m.calls("module"), func(c call) bool { return c.AttrString("name") == moduleName }) {
		return nil, errors.New("the directory is a checkout of rules_tf_mirror. Pass the directory of your own workspace")
	}
	return m, m.checkLiteralName()
}

// checkLiteralName refuses a module that keeps our name in a variable. Its bazel_dep would go unnoticed, and be added again.
func (m module) checkLiteralName() error {
	for _, file := range m {
		for _, statement := range file.statements() {
			if assignment, ok := statement.(*build.AssignExpr); ok && stringValue(assignment.RHS) == moduleName {
				return fmt.Errorf("%s: the installer does not evaluate variables. Replace %s with %q, and run it again",
					file.name, build.FormatString(assignment.LHS), moduleName)
			}
		}
	}
	return nil
}

// calls returns the calls of some functions.
func (m module) calls(functions ...string) (found []call) {
	for _, file := range m {
		for _, c := range file.calls() {
			if slices.Contains(functions, c.Kind()) {
				found = append(found, c)
			}
		}
	}
	return found
}

// dependencies returns the bazel_dep of this module, if there is one.
func (m module) dependencies() []call {
	return slices.DeleteFunc(m.calls("bazel_dep"), func(c call) bool { return c.AttrString("name") != moduleName })
}

func (m module) overrides() []call {
	all := m.calls("archive_override", "git_override", "local_path_override", "multiple_version_override", "single_version_override")
	return slices.DeleteFunc(all, func(c call) bool { return c.AttrString("module_name") != moduleName })
}

func (m module) isPatched() bool {
	return slices.ContainsFunc(m.overrides(), func(c call) bool { return c.Attr("patches") != nil })
}

// repository is the name under which the workspace sees this module, with "@".
func (m module) repository() string {
	for _, dependency := range m.dependencies() {
		if name := dependency.AttrString("repo_name"); name != "" {
			return "@" + name
		}
	}
	return "@" + moduleName
}

func (m module) extensionsFile() string { return m.repository() + "//tf:extensions.bzl" }

// usages returns the use_extension calls for one of this module's extensions.
func (m module) usages(extension string) []call {
	file := m.extensionsFile()
	return slices.DeleteFunc(m.calls("use_extension"), func(c call) bool {
		return stringValue(c.argument(0, "extension_bzl_file")) != file || stringValue(c.argument(1, "extension_name")) != extension
	})
}

// tags returns the tags of a class, whatever variables name the extension.
func (m module) tags(extension, class string) (tags []call) {
	for _, usage := range m.usages(extension) {
		tags = append(tags, module{usage.file}.calls(usage.variable+"."+class)...)
	}
	return tags
}

// addTag appends a tag, to the file that already uses the extension if there is one. It returns that file and the variable.
func (m module) addTag(extension, preferredVariable, tag string) (starlark, string) {
	if usages := m.usages(extension); len(usages) > 0 && usages[0].variable != "" {
		usage := usages[0]
		usage.file.addParagraph(usage.variable + "." + tag)
		return usage.file, usage.variable
	}
	variable := m[0].freeVariable(preferredVariable)
	m[0].addParagraph(fmt.Sprintf("%s = use_extension(%q, %q)\n%[1]s.%[4]s", variable, m.extensionsFile(), extension, tag))
	return m[0], variable
}

// addDependency adds the bazel_dep and an override where they are missing. setArchive completes the override.
func (m module) addDependency() {
	if len(m.dependencies()) == 0 {
		m[0].addParagraph(fmt.Sprintf("bazel_dep(name = %q)", moduleName))
		m[0].changed("added the bazel_dep on %s", moduleName)
	}
	if len(m.overrides()) == 0 {
		const comment = "# Written by tools/install of rules_tf_mirror. Run it again to upgrade.\n"
		m[0].addParagraph(comment + fmt.Sprintf("archive_override(module_name = %q)", moduleName))
	}
}

// setArchive makes an archive the source of the rules. An earlier override is replaced where it stands, and keeps its patches.
func (m module) setArchive(url, integrity string) {
	for len(m.overrides()) > 1 { // Bazel rejects this, but a merge can leave it
		extra := m.overrides()[1]
		extra.remove()
		extra.file.changed("removed a second override of %s", moduleName)
	}
	override := m.overrides()[0]
	change := "set the archive_override to " + path.Base(url)
	if override.Kind() != "archive_override" {
		change = "replaced the " + override.Kind() + " with an archive_override"
	}
	isChanged := override.rewrite(func(r *build.Rule) {
		r.SetKind("archive_override")
		var comments []build.Comment // of the attributes that go
		for _, name := range r.AttrKeys() {
			isKept := slices.Contains([]string{"module_name", "integrity", "urls"}, name) || strings.HasPrefix(name, "patch")
			if !isKept {
				attached := r.AttrDefn(name).Comment()
				comments = slices.Concat(comments, attached.Before, attached.Suffix)
				r.DelAttr(name)
			}
		}
		r.SetAttr("integrity", quoted(integrity))
		r.SetAttr("urls", &build.ListExpr{List: []build.Expr{quoted(url)}})
		integrityComments := r.AttrDefn("integrity").Comment()
		integrityComments.Before = append(integrityComments.Before, comments...)
	})
	if isChanged {
		override.file.changed("%s", change)
	}
}

// recorded returns the platforms and the URL of the previous run.
func (m module) recorded() (platforms []string, url string) {
	for _, tag := range m.tags("tfmirror", "cached") {
		url = tag.AttrString("url")
		if dict, ok := tag.Attr("sha256").(*build.DictExpr); ok {
			for _, entry := range dict.List {
				platforms = append(platforms, stringValue(entry.Key))
			}
		}
	}
	return slices.DeleteFunc(platforms, func(name string) bool { return !platformName.MatchString(name) }), url
}

// recordedGo returns the version of Go of the previous run, or "".
func (m module) recordedGo() string {
	if tags := m.tags("tfmirror", "cached"); len(tags) > 0 {
		return tags[0].AttrString("go")
	}
	return ""
}

// checksums returns the sha256 attribute for helpers. Entries keep the comments that they have in the old value.
func checksums(helpers []helper, old build.Expr) *build.DictExpr {
	comments := map[string]build.Comments{}
	dict := &build.DictExpr{ForceMultiLine: true}
	if oldDict, ok := old.(*build.DictExpr); ok {
		dict.End = oldDict.End // with the comments after the last entry
		for _, entry := range oldDict.List {
			comments[stringValue(entry.Key)] = entry.Comments
		}
	}
	for _, h := range helpers {
		dict.List = append(dict.List, &build.KeyValueExpr{Comments: comments[h.platform], Key: quoted(h.platform), Value: quoted(h.sha256())})
	}
	return dict
}

// setHelpers writes the tfmirror.cached tag. The URL is empty unless the helpers are hosted.
func (m module) setHelpers(helpers []helper, digest, url string) {
	tags := func() []call { return m.tags("tfmirror", "cached") }
	for len(tags()) > 1 {
		extra := tags()[1]
		extra.remove()
		extra.file.changed("removed a second tfmirror.cached tag")
	}
	if len(tags()) == 0 {
		m.addTag("tfmirror", "tfmirror", "cached()")
	}
	platforms := xslices.Map(helpers, func(h helper) string { return h.platform })
	tag := tags()[0]
	isChanged := tag.rewrite(func(r *build.Rule) {
		r.SetAttr("go", quoted(helpers[0].goVersion))
		r.SetAttr("sha256", checksums(helpers, r.Attr("sha256")))
		r.SetAttr("sources", quoted(digest))
		if url == "" {
			r.DelAttr("url")
		} else {
			r.SetAttr("url", quoted(url))
		}
	})
	if isChanged {
		tag.file.changed("recorded tfmirror's checksums for %s, built with %s", strings.Join(platforms, ", "), helpers[0].goVersion)
	}
}
