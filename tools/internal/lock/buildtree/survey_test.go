package buildtree_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

// newMonorepo has Terraform in each kind of place. Only src/java and docs have nothing to do with it.
func newMonorepo(t *testing.T) *Checkout {
	c := NewCheckout(t, Files{
		".gitignore": "node_modules/\n*_override.tf\n*.class\n", ".bazelignore": "hidden\n", "BUILD.bazel": "# tf:exclude old\n",
		"infra/app/main.tf": "", "infra/app/BUILD.bazel": "", "hidden/app/main.tf": "", "old/main.tf": "", "docs/a.md": "",
		"src/java/a/A.java": "", "src/java/a/BUILD.bazel": `java_library(name = "a")`, "src/java/a/b/values.json": "",
		"src/go/main.go": "", "src/go/BUILD": "# tf:fixture testdata\n", "src/go/testdata/main.tf": "", "src/web/index.js": "",
		"src/py/main.py": "", "src/py/deploy/run.sh": "", "src/py-2/main.tf": "",
	})
	c.Commit()
	c.Write(Files{
		"src/py/deploy/main.tf": "", "src/web/new/deep/main.tf": "", "src/web/node_modules/x/main.tf": "", "infra/new/main.tf": "",
		"infra/app/my_override.tf": "", "src/java/a/A.class": "", "src/java/node_modules/main.tf": "", "src/java/only/B.class": "",
	})
	return c
}

func load(c *Checkout, only *buildtree.Requirements) *buildtree.Tree {
	t, err := buildtree.Load(c.Context(), buildtree.Options{Dir: c.Dir, Tool: provider.Terraform, OnlyFor: only}, &buildtree.Findings{})
	Check(c.T, err)
	return t
}

// lockedFiles returns the files of each directory that some requirements stand for.
func lockedFiles(t *buildtree.Tree, r buildtree.Requirements) map[string][]string {
	locked, warnings := t.ForLocking(r)
	files := map[string][]string{"warnings": warnings}
	for _, d := range locked.Configured {
		if r.Patterns.Match(d.Path) {
			files[d.Path] = d.Files
		}
	}
	return files
}

func expectEqual(t *testing.T, what string, want, got any) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s: -want +got:\n%s", what, diff)
	}
}

func TestSurveyFindsWhatTheWholeWalkFinds(t *testing.T) {
	all, infra := buildtree.Patterns{"."}, buildtree.Patterns{"infra"}
	manyIgnored := Files{}
	for i := range 60 {
		manyIgnored[fmt.Sprintf("src/java/a/b/%d.class", i)] = ""
	}
	for name, row := range map[string]struct {
		patterns buildtree.Patterns
		added    Files
		isSeen   bool // src/web/new/deep, which is untracked
	}{
		"all":                       {all, nil, true},
		"many ignored files":        {all, manyIgnored, true},
		"nested repository":         {all, Files{"src/web/lib/.git/HEAD": "", "src/web/lib/app/main.tf": ""}, true},
		"only updates":              {all, Files{"src/BUILD.bazel": "# gazelle:generation_mode update_only\n"}, true},
		"TensorFlow's rules":        {all, Files{"src/java/a/BUILD.bazel": `tf_cc_test(name = "a", deps = ["//core:tf_ops"])`}, true},
		"narrow":                    {infra, nil, false},
		"narrow with a unit":        {infra, Files{"infra/unit/terragrunt.hcl": "", "infra/unit/files/a.txt": ""}, false},
		"narrow with a stack":       {infra, Files{"infra/stack/terragrunt.stack.hcl": ""}, true},
		"narrow with the directive": {infra, Files{"src/BUILD.bazel": "# tf:terragrunt\n"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			c := newMonorepo(t)
			c.Write(row.added)
			r := buildtree.Requirements{Patterns: row.patterns}
			whole, part := load(c, nil), load(c, &r)
			expectEqual(t, "locked files", lockedFiles(whole, r), lockedFiles(part, r))
			expectEqual(t, "walks src/java", false, part.Dirs["src/java"] != nil)
			expectEqual(t, "walks src/web/new/deep", row.isSeen, part.Dirs["src/web/new/deep"] != nil)
			if row.isSeen {
				expectEqual(t, "ignored", whole.Ignored, part.Ignored)
			}
			for _, d := range whole.All {
				files, dirs := whole.List(d.Path)
				gotFiles, gotDirs := part.List(d.Path)
				expectEqual(t, d.Path, slices.Concat(files, dirs), slices.Concat(gotFiles, gotDirs))
				expectEqual(t, "owner of "+d.Path, whole.Owner(d.Path).Path, part.Owner(d.Path).Path)
			}
		})
	}
}

func TestSurveyWithAUnitFindsAllThatGitIgnores(t *testing.T) {
	c := newMonorepo(t)
	c.Write(Files{"infra/unit/terragrunt.hcl": "", "docs/.terraform/tracked": ""})
	c.Commit()
	c.Write(Files{"docs/.terraform/A.class": "", "docs/new/B.class": "", "docs/new/b.md": "", "hidden/app/C.class": ""})
	want, err := buildtree.GitFiles(c.Context(), c.Dir, "--others", "--ignored", "--exclude-standard", "--directory", ":/")
	Check(t, err)
	expectEqual(t, "Git ignores a file in .terraform", true, want["docs/.terraform/A.class"])
	for _, only := range []*buildtree.Requirements{nil, {Patterns: buildtree.Patterns{"."}}, {Patterns: buildtree.Patterns{"infra"}}} {
		tree := load(c, only)
		got, unlisted, err := tree.IgnoredInRepository(c.Context())
		Check(t, err)
		isNarrow := only != nil && !only.Patterns.Match(".")
		expectEqual(t, "docs is unlisted", isNarrow, unlisted["docs"])
		if isNarrow {
			got, err = tree.SearchIgnored(c.Context())
			Check(t, err)
		}
		expectEqual(t, fmt.Sprint(only), want, got)
	}
}

func TestMayAddressUs(t *testing.T) {
	for kind := range buildtree.Kinds {
		expectEqual(t, kind, kind != buildtree.GroupKind, buildtree.MayAddressUs([]byte(kind+"()")))
	}
	for text, want := range map[string]bool{
		"tf_cc_test()\ntf_provider()":                     true,
		"acme_tf_module()":                                true,
		`deploy(module = "//app")`:                        true,
		`filegroup(srcs = ["//app:tf_data"])`:             true,
		`load("@rules_tf_mirror//tf:defs.bzl", "a")`:      true,
		"# gazelle:tf_terragrunt":                         true,
		"a()\n# tf_enviroments envs=dev":                  true,
		"# A test.\ntf_cc_test()":                         false,
		`load("//tensorflow:tensorflow.bzl", "tf_copts")`: false,
	} {
		expectEqual(t, text, want, buildtree.MayAddressUs([]byte(text)))
	}
}

// In a workspace without our rules, stacks or tf:terragrunt, the survey can miss the first tf_provider outside the requirements, until sync
// has run.
func TestSurveyFindsRulesOutsideTheRequirements(t *testing.T) {
	c := NewCheckout(t, Files{
		"infra/main.tf": "", "infra/BUILD.bazel": `tf_module(name = "infra")`, "go/widget/main.go": "", "java/A.java": "",
		"go/widget/BUILD.bazel": `tf_provider(name = "widget", source = "acme/widget", version = "1.0.0")`,
	})
	c.Commit()
	part := load(c, &buildtree.Requirements{Patterns: buildtree.Patterns{"infra"}})
	expectEqual(t, "built providers", 1, len(part.Built.Versions))
	expectEqual(t, "directories", []string{".", "go", "go/widget", "infra"}, slices.Sorted(maps.Keys(part.Dirs)))
}

func TestSurveyFindsAProviderOfAnotherKind(t *testing.T) {
	c := NewCheckout(t, Files{
		"BUILD.bazel": "# tf:alias_kind acme_provider tf_provider\n", "infra/main.tf": "",
		"go/widget/BUILD.bazel": `acme_provider(name = "widget", source = "acme/widget", version = "1.0.0")`,
	})
	c.Commit()
	expectEqual(t, "built providers", 1, len(load(c, &buildtree.Requirements{Patterns: buildtree.Patterns{"."}}).Built.Versions))
}

// The module gets no target, because its BUILD file would break the label.
func TestSurveyKeepsLabelsIntoModules(t *testing.T) {
	c := NewCheckout(t, Files{
		"BUILD.bazel": "", "a/main.tf": "", "a/BUILD.bazel": `tf_module(name = "a")`, "b/main.tf": "", "b/values.json": "",
		"java/BUILD.bazel": `java_library(name = "java", data = ["//:b/values.json"])`,
	})
	c.Commit()
	expectEqual(t, "modules", 1, len(load(c, &buildtree.Requirements{Patterns: buildtree.Patterns{"."}}).Modules))
}

func TestSurveyKeepsFollowedLinks(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("needs symbolic links")
	}
	c := NewCheckout(t, Files{"BUILD.bazel": "# gazelle:follow src/link\n", "src/A.java": "", "infra/main.tf": ""})
	Check(t, os.Symlink("../infra", filepath.Join(c.Dir, "src/link")))
	c.Commit()
	expectEqual(t, "modules", 2, len(load(c, &buildtree.Requirements{Patterns: buildtree.Patterns{"."}}).Configured))
}
