// Package bots tests what the manual tells people to copy for bots and CI, as far as that needs no Bazel.
package bots

import (
	"encoding/json"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tests/harness/testtools"
)

// Files of an example, with all spellings. The page's expressions must find `want` in them, and nothing else.
var files = map[string]string{
	"MODULE.bazel": `module(name = "example", version = "0.0.1")

bazel_dep(name = "rules_go", version = "0.60.0")
tf = use_extension("@rules_tf_mirror//tf:extensions.bzl", "tf_repositories")
tf.download(mirror_json = "//:providers.json")
tf.download(
    # The tool (of all modules). Once it was version = "1.8.0".
    exceptions = {"acme/gadget:1.2.3": ["sha1", "changed"], "registry.acme.dev/acme/widget:1.4.0": ["changed"]},
    version = "1.9.5",
    other_versions = [
        "1.10.4",  # for live
        "~> 1.11.0",
    ],
    terragrunt_version = "1.0.5",
    tflint_version = "0.63.0",
    tfdoc_version = "0.19.0",
    mirror = [
        "hashicorp/random:3.1.3",
        "hashicorp/null: ~> 3.2",
        "acme/my_own-one:>= 1.0, < 2.0",
        "acme/newest",
        "registry.acme.dev/acme/widget:1.4.0",
        "registry.acme.dev:8443/acme/gadget:~> 1.4",
    ],
)
register_toolchains("@tf_toolchains//:all", "//tools/x:1")
oci.pull(image = "library/ubuntu:22.04")
`,
	"live/BUILD.bazel": `tf_module(
    name = "live",
    srcs = glob(["*.tf"]),
    version = "1.10.4",
)

tf_root_module(name = "prod", module = ":live", version = "1.10.4")

py_wheel(name = "other", version = "1.10.4")
`,
}

// dependency is what Renovate finds.
type dependency struct {
	File, Name, Value, Datasource string
	Package                       string // empty: the name
	Registry                      string // empty: that of the datasource
}

var want = []dependency{
	{File: "MODULE.bazel", Name: "hashicorp/random", Value: "3.1.3", Datasource: "terraform-provider"},
	{File: "MODULE.bazel", Name: "hashicorp/null", Value: "~> 3.2", Datasource: "terraform-provider"},
	{File: "MODULE.bazel", Name: "acme/my_own-one", Value: ">= 1.0, < 2.0", Datasource: "terraform-provider"},
	{"MODULE.bazel", "registry.acme.dev/acme/widget", "1.4.0", "terraform-provider", "acme/widget", "https://registry.acme.dev"},
	{
		"MODULE.bazel", "registry.acme.dev:8443/acme/gadget", "~> 1.4", "terraform-provider", "acme/gadget",
		"https://registry.acme.dev:8443",
	},
	{File: "MODULE.bazel", Name: "hashicorp/terraform", Value: "1.9.5", Datasource: "github-releases"},
	{File: "MODULE.bazel", Name: "gruntwork-io/terragrunt", Value: "1.0.5", Datasource: "github-releases"},
	{File: "MODULE.bazel", Name: "terraform-linters/tflint", Value: "0.63.0", Datasource: "github-releases"},
	{File: "MODULE.bazel", Name: "terraform-docs/terraform-docs", Value: "0.19.0", Datasource: "github-releases"},
	{"MODULE.bazel", "terraform of single modules", "1.10.4", "github-releases", "hashicorp/terraform", ""},
	{"live/BUILD.bazel", "terraform of single modules", "1.10.4", "github-releases", "hashicorp/terraform", ""},
	{"live/BUILD.bazel", "terraform of single modules", "1.10.4", "github-releases", "hashicorp/terraform", ""},
}

// blocks returns the examples of the page in a language.
func blocks(t *testing.T, language string) []string {
	t.Helper()
	page, err := os.ReadFile("../../docs/integrations/bots.md")
	if err != nil {
		t.Fatal(err)
	}
	var found []string
	for _, match := range regexp.MustCompile("(?ms)^```(\\w+)\n(.*?)^```$").FindAllStringSubmatch(string(page), -1) {
		if match[1] == language {
			found = append(found, match[2])
		}
	}
	if len(found) == 0 {
		t.Fatalf("the page has no example in %s", language)
	}
	return found
}

// renovateConfig returns the file that the page tells people to copy.
func renovateConfig(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile("../../docs/integrations/renovate.json")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// manager is one of customManagers, with what the page uses of it.
type manager struct {
	Patterns   []string `json:"managerFilePatterns"`
	Matches    []string `json:"matchStrings"`
	Name       string   `json:"depNameTemplate"`
	Package    string   `json:"packageNameTemplate"`
	Datasource string   `json:"datasourceTemplate"`
	Registry   string   `json:"registryUrlTemplate"`
}

// The expressions find what they should. Go's regular expressions are those of RE2, which Renovate uses too.
func TestExpressions(t *testing.T) {
	t.Parallel()
	var config struct{ CustomManagers []manager }
	if err := json.Unmarshal([]byte(renovateConfig(t)), &config); err != nil {
		t.Fatal(err)
	}
	var got []dependency
	for _, m := range config.CustomManagers {
		for _, file := range []string{"MODULE.bazel", "live/BUILD.bazel"} {
			for _, pattern := range m.Patterns {
				if regexp.MustCompile(strings.Trim(pattern, "/")).MatchString(file) {
					got = append(got, m.find(file, files[file])...)
				}
			}
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("dependencies (-want +got):\n%s", diff)
	}
}

// find does what Renovate does with a file. With the strategy "recursive" each expression searches in what the one
// before has found. No manager has several expressions and another strategy.
func (m manager) find(file, text string) []dependency {
	texts, groups := []string{text}, []map[string]string{nil}
	for _, match := range m.Matches {
		expression := regexp.MustCompile(match)
		var next []string
		groups = nil
		for _, text := range texts {
			for _, found := range expression.FindAllStringSubmatch(text, -1) {
				named := map[string]string{}
				for i, name := range expression.SubexpNames() {
					named[name] = found[i]
				}
				next, groups = append(next, found[0]), append(groups, named)
			}
		}
		texts = next
	}
	var found []dependency
	for _, named := range groups {
		d := dependency{
			File: file, Name: m.Name + named["depName"], Value: named["currentValue"], Datasource: m.Datasource,
			Package:  m.Package + named["packageName"],
			Registry: strings.ReplaceAll(m.Registry, "{{{host}}}", named["host"]),
		}
		found = append(found, d)
	}
	return found
}

// The workflow of the page has no mistake that actionlint knows.
func TestWorkflow(t *testing.T) {
	t.Parallel()
	testtools.DependOn(t, "tests/cmd/actionlint")
	cmd := exec.CommandContext(t.Context(), "go", "run", "-modfile=../cmd/actionlint/go.mod", "github.com/rhysd/actionlint/cmd/actionlint", "-")
	cmd.Env = isolate.UserEnviron()
	cmd.Stdin = strings.NewReader(blocks(t, "yaml")[0])
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
