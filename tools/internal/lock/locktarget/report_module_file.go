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

// readModuleFile gives the same result for any line endings and comments.
func readModuleFile(name string, tool provider.Tool) moduleFile {
	return parseModuleFile(fsutil.Load(name), tool)
}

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

// dropLayout removes the comments, and gives each element its own line, since a comment or a removed attribute may have split one.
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

// cutToolVersions removes the versions of all tools from tf.download, and returns its version and other_versions.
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

// hasReleasesOf reports whether parsing has found what Bazel has evaluated. It misses a variable, a second tag and an included file.
func (m moduleFile) hasReleasesOf(request *fact.Request) bool {
	isOther := func(tool fact.Tool) bool { return tool.Name != string(request.Tool) }
	return slices.Equal(m.releases, slices.DeleteFunc(slices.Clone(request.Tools), isOther))
}
