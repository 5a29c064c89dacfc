package tgunits

import (
	"os"
	"path"
	"strings"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/bazelignore"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/xslices"
)

const (
	terragruntCache = ".terragrunt-cache"
	cachePattern    = "**/" + terragruntCache
	ignoreCall      = `ignore_directories(["` + cachePattern + `"])`
)

// RepoFile is the file that Separate changes.
const RepoFile = "REPO.bazel"

// Separate keeps Bazel and Terragrunt out of each other's directories. Terragrunt copies sources, with their BUILD files, into
// a cache beside each unit. The change is for REPO.bazel, which has ignore_directories since Bazel 8.
func Separate(t *buildtree.Tree, canIgnore bool, findings *buildtree.Findings) []buildtree.Change {
	units := xslices.Filter(t.All, func(d *buildtree.Directory) bool { return d.HasTerragruntFile() && !d.IsFixture() })
	old, _ := os.ReadFile(t.Abs(RepoFile)) // Bazel has reported one that exists and cannot be read
	exposed := exposedCaches(t, units)
	if len(exposed) == 0 || strings.Contains(string(old), cachePattern) {
		return nil
	}
	if !canIgnore {
		findings.Warn("Bazel treats the BUILD files that Terragrunt copies into %s as packages. With Bazel 8, add %s to %s. With Bazel 7, "+
			"list in .bazelignore: %s", terragruntCache, ignoreCall, RepoFile, findings.List(exposed))
		return nil
	}
	text, ok := withCachePattern(old)
	if !ok {
		findings.Warn("Bazel treats the BUILD files that Terragrunt copies into %s as packages. Add %q to ignore_directories in %s",
			terragruntCache, cachePattern, RepoFile)
		return nil
	}
	return []buildtree.Change{buildtree.Change{Path: RepoFile, Old: old, New: text}.WithOldNewlines()}
}

// exposedCaches returns the caches that .bazelignore does not list.
func exposedCaches(t *buildtree.Tree, units []*buildtree.Directory) (caches []string) {
	ignored := bazelignore.Read(t.Top)
	for _, d := range units {
		if cache := path.Join(d.Path, terragruntCache); isUnit(d) && !ignored.Covers(cache) {
			caches = append(caches, cache)
		}
	}
	return caches
}

// withCachePattern adds the pattern to the text of a REPO.bazel, which may call ignore_directories only once.
func withCachePattern(text []byte) (edited []byte, ok bool) {
	f, err := build.ParseDefault(RepoFile, text)
	if err != nil {
		return nil, false
	}
	calls := f.Rules("ignore_directories")
	if len(calls) == 0 {
		added := "# Terragrunt copies modules there, with their BUILD files.\n" + ignoreCall + "\n"
		return []byte(strings.TrimLeft(strings.TrimRight(string(text), "\r\n")+"\n\n"+added, "\n")), true
	}
	arguments := calls[0].Call.List
	if len(arguments) != 1 {
		return nil, false
	}
	patterns, isLiteral := arguments[0].(*build.ListExpr)
	if !isLiteral {
		return nil, false
	}
	patterns.List = append(patterns.List, &build.StringExpr{Value: cachePattern})
	return build.Format(f), true
}

var sourceAtTop = lazyregexp.New(`(?m)^\s*source\s*=\s*"\$\{get_(path_to_)?repo_root\(\)\}/?//`)

// warnOfCopiedLinks names the units that are in the top directory, or whose source is. Terragrunt copies a unit's directory and all of its
// source that comes before "//", and follows bazel-out and the other links there. That takes gigabytes, or fails on a dangling link.
func warnOfCopiedLinks(t *buildtree.Tree, findings *buildtree.Findings) {
	if !t.IsLink("bazel-out") {
		return
	}
	var copying []string
	for _, d := range t.All {
		file, hasFile := t.TerragruntFiles[d.UnitFile()]
		if !hasFile || file.Err != nil { // an invalid file copies nothing
			continue
		}
		copied, _, _ := strings.Cut(file.Source.Text, "//")
		isTop := copied != "" && path.Join(d.Path, copied) == "."
		isUnitAtTop := d.Path == "." && isDeployed(d, file) && (file.Source.Line == 0 || isUnit(d))
		if isTop || isUnitAtTop || sourceAtTop.MatchString(fsutil.Load(t.Abs(d.UnitFile()))) {
			copying = append(copying, d.Path)
		}
	}
	if len(copying) > 0 {
		findings.Warn("Terragrunt copies the whole workspace for %s, and follows the links to Bazel's outputs. "+
			"Delete those links, and add to .bazelrc:\n"+
			"    build --experimental_convenience_symlinks=clean", findings.List(copying))
	}
}
