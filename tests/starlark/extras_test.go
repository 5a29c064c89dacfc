package starlark_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tests/starlark/fakebazel"
)

const tflintConfig = `config {
  call_module_type = "local"
}

# plugin "comment" {
plugin "terraform" {
  enabled = true
  preset  = "all"
}

/* plugin "old" {
  version = "1"
} */

plugin "aws" {
  enabled = true
  version = "0.30.0" # renovate
  source  = "github.com/terraform-linters/tflint-ruleset-aws"
  signing_key = <<-KEY
  -----BEGIN PGP PUBLIC KEY BLOCK-----
  KEY
}

rule "terraform_naming_convention" {
  enabled = false
  custom_formats {
    source = "x"
  }
}
`

// tflint with a ruleset, and terraform-docs. They need no terraform. A platform may lack one of them.
func TestExtras(t *testing.T) {
	t.Parallel()
	const ruleset = "tflint-ruleset/terraform-linters/tflint-ruleset-aws"
	versions := map[string]string{"tflint": "0.64.0", "terraform-docs": "0.20.0", ruleset: "0.30.0"}
	facts := m{}
	for name, version := range versions {
		for _, platform := range []string{"linux_amd64", "windows_amd64"} {
			facts["tool/"+name+"/"+version+"/"+platform] = m{
				"download_url": "https://github.com/" + name, "sha256": sha("c"), "tier": "checksum",
			}
		}
	}
	facts["tool/"+ruleset+"/0.30.0/windows_amd64"] = m{"unavailable": true}
	tag := m{
		"platforms": twoPlatforms, "tflint_version": "0.64.0", "tflint_config": fakebazel.Label("@@//:.tflint.hcl"),
		"tfdoc_version": "0.20.0",
	}
	e := &evaluation{
		t: t, tag: tag, facts: facts, parses: true, files: fakebazel.Files{"/ws/.tflint.hcl": tflintConfig},
		labels: map[string]string{"@@//:.tflint.hcl": "/ws/.tflint.hcl"},
	}
	e.run()
	same(t, "facts", facts, e.newFacts())
	same(t, "printed", 0, len(e.interpreter.Printed))
	same(t, "tools", any(l{
		m{"name": "tflint", "version": "0.64.0"}, m{"name": "terraform-docs", "version": "0.20.0"},
		m{"name": ruleset, "version": "0.30.0"},
	}), e.hub()["manifest"].(m)["tools"])
	watched := slices.Sorted(slices.Values(e.ctx.Watched))
	if !slices.Contains(watched, "/ws/.terraform-docs.yml") || !slices.Contains(watched, "/ws/.tflint.hcl") {
		t.Errorf("watched %v", watched)
	}

	repo := e.interpreter.Declared[len(e.interpreter.Declared)-1]
	ctx := fakebazel.NewRepositoryContext(repo, linux, nil)
	if _, err := e.interpreter.Call(repo.Implementation, ctx); err != nil {
		t.Fatal(err)
	}
	same(t, "configuration", tflintConfig, ctx.Files[ctx.Dir+"/tflint.hcl"])
	same(t, "default", "formatter: markdown table\n", ctx.Files[ctx.Dir+"/terraform-docs.yml"])
	for _, line := range []string{"docs = True", "lint = True"} {
		if text := ctx.Files[ctx.Dir+"/config.bzl"]; !strings.Contains(text, line) {
			t.Errorf("config.bzl lacks %s:\n%s", line, text)
		}
	}
	rules := targets(t, ctx.Files[ctx.Dir+"/BUILD.bazel"])
	text := build.FormatString(rules["tflint/linux_amd64"].Call)
	if !strings.Contains(text, `//:program": "github.com/terraform-linters/tflint-ruleset-aws/0.30.0/"`) {
		t.Errorf("no ruleset:\n%s", text)
	}
	missing := rules["tflint/windows_amd64"].AttrString("missing")
	if !strings.HasPrefix(missing, ruleset+" 0.30.0 has no package for windows_amd64") {
		t.Errorf("missing %q", missing)
	}
	same(t, "documentation", ":terraform-docs", rules["docs"].AttrString("tool"))

	// What is wrong is said with the line to write.
	for want, change := range map[string]m{
		`tflint_version is "~> 0.6". Write an exact version: tflint_version = "0.64.0"`: {"tflint_version": "~> 0.6"},
		`Write an exact version: tfdoc_version = "0.20.0"`:                              {"tfdoc_version": "0.20"},
		`such as tflint_version = "0.64.0"`:                                             {"tflint_version": ""},
	} {
		wrong := maps.Clone(tag)
		maps.Copy(wrong, change)
		fails(t, (&evaluation{t: t, tag: wrong, facts: facts, files: e.files, labels: e.labels}).try(), want)
	}
}

// Gruntwork's signature counts with and without tool_key, and that key's only while it is set.
func TestTerragruntTiers(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		tier         string
		hasKey, asks bool
	}{
		{"official", false, false}, {"official", true, false}, {"community", true, false}, {"community", false, true}, {"checksum", true, true},
	} {
		facts := m{}
		for _, platform := range []string{"linux_amd64", "windows_amd64"} {
			facts["tool/terragrunt/1.0.6/"+platform] = m{"download_url": "https://github.com/a.zip", "sha256": sha("c"), "tier": c.tier}
		}
		tag := m{"platforms": twoPlatforms, "terragrunt_version": "1.0.6"}
		if c.hasKey {
			tag["tool_key"] = fakebazel.Label("@@//:acme.asc")
		}
		tools := answerTools(map[string]string{"1.0.6": "refused"})
		e := (&evaluation{t: t, tag: tag, facts: facts, tools: tools, serve: func(string) (string, bool) { return "list", true }}).run()
		found := e.hub()["further_programs"].(l)[0].(m)["programs"].(m)["windows_amd64"].(m)
		if c.asks {
			same(t, "missing", any("refused"), found["missing"])
		} else {
			same(t, "file", any("terragrunt_windows_amd64.exe"), found["file"])
		}
	}
}
