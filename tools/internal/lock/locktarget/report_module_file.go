package locktarget

import (
	"slices"
	"strings"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// moduleFile is a MODULE.bazel that is parsed, but not evaluated.
type moduleFile struct {
	releases []fact.Tool // version and then other_versions, as far as they are plain strings
	rest     []string    // the words of the file, without the versions of tools and without exclude_versions, which changes no view
}

// readModuleFile reads the MODULE.bazel at name, and parses it with parseModuleFile.
func readModuleFile(name string, tool provider.Tool) moduleFile {
	return parseModuleFile(fsutil.Load(name), tool)
}

// parseModuleFile splits the text of a MODULE.bazel into the releases of tool that tf.download names, and the remaining words. Comments,
// layout and line endings do not affect the result. An invalid text gives only its words.
func parseModuleFile(text string, tool provider.Tool) (m moduleFile) {
	file, err := build.ParseModule("MODULE.bazel", []byte(text))
	if err != nil {
		return moduleFile{rest: strings.Fields(text)}
	}
	for _, tag := range downloadTags(file) {
		for _, version := range cutToolVersions(tag) {
			if release := (fact.Tool{Name: string(tool), Version: strings.TrimSpace(version)}); !slices.Contains(m.releases, release) {
				m.releases = append(m.releases, release)
			}
		}
		tag.DelAttr("exclude_versions")
	}
	dropLayout(file)
	m.rest = strings.Fields(string(build.FormatWithoutRewriting(file)))
	return m
}

// downloadTags returns the calls of tf.download, under any name of the proxy. Other extensions have download tags too.
func downloadTags(file *build.File) (tags []*build.Rule) {
	for _, statement := range file.Stmt {
		if proxy, ok := statement.(*build.AssignExpr); ok && strings.Contains(build.FormatString(proxy.RHS), "tf_repositories") {
			tags = append(tags, file.Rules(build.FormatString(proxy.LHS)+".download")...)
		}
	}
	return tags
}

// dropLayout removes all comments from file, and puts each element of a call or collection on its own line. Two files then format alike
// even if a comment or a removed attribute has split a line in one of them.
func dropLayout(file *build.File) {
	build.Walk(file, func(e build.Expr, _ []build.Expr) {
		*e.Comment() = build.Comments{}
		switch e := e.(type) {
		case *build.CallExpr:
			e.End, e.ForceMultiLine, e.ForceCompact = build.End{}, true, false
		case *build.ListExpr:
			e.End, e.ForceMultiLine = build.End{}, true
		case *build.DictExpr:
			e.End, e.ForceMultiLine = build.End{}, true
		case *build.TupleExpr:
			e.End, e.ForceMultiLine, e.ForceCompact = build.End{}, true, false
		case *build.ParenExpr:
			e.End, e.ForceMultiLine = build.End{}, true
		case *build.Comprehension:
			e.End, e.ForceMultiLine = build.End{}, true
		}
	})
}

// cutToolVersions deletes the version attributes of all tools from a tf.download call, and returns the values of version and
// other_versions. If those are not plain strings, it deletes nothing and returns nil.
func cutToolVersions(tag *build.Rule) []string {
	version, others := tag.AttrString("version"), tag.AttrStrings("other_versions")
	if version == "" || others == nil && tag.Attr("other_versions") != nil { // computed
		return nil
	}
	for _, attribute := range []string{"version", "other_versions", "terragrunt_version", "tflint_version", "tfdoc_version"} {
		tag.DelAttr(attribute)
	}
	return append([]string{version}, others...)
}

// hasReleasesOf reports whether the parsed file has exactly the Terraform releases of the manifest, which Bazel has evaluated. Parsing can
// miss a release that comes from a variable, a second tag or an included file.
func (m moduleFile) hasReleasesOf(request *fact.Request) bool {
	isOther := func(tool fact.Tool) bool { return tool.Name != string(request.Tool) }
	return slices.Equal(m.releases, slices.DeleteFunc(slices.Clone(request.Tools), isOther))
}
