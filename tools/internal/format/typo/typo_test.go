package typo

import (
	"strings"
	"testing"

	"github.com/bazelbuild/buildtools/build"
)

func TestFind(t *testing.T) {
	for meant, texts := range map[string][]string{
		"environments": {
			"# tf:enviroments envs=a", "# gazelle:tf_enviroments envs=a", "# tf:environment", "# tf:envs", "# tf:stages envs=a",
			"# gazelle:environments var_files={env}.tfvars", "# tf: environments envs=a", "# TF:environments", "# tf_environments envs=a",
			"# gazelle:tf:environments", "# gazele:tf_environments", "# gazelle: tf_environments", "# gazelle:tf-environments",
			"# gazelle tf_environments envs=a", "# tf environments envs=a", "# terraform:environments envs=a", "# environments envs=a",
			"# gazelle:terraform_environments envs=a", "# tofu envs var_files={env}.tfvars", "# tfmirror:enviroments tfvars=key=hush",
			"# tf::environments", "# tf:environments: envs=a", "# tf:enviornments tfvars=key=hush\r\n",
			"a(\n    # tf:environments envs=a\n    name = \"a\",\n)", "a(\n    name = \"a\",\n    # tf:environments envs=a\n)",
			"# tf:environments envs=a\n#   tfvars=key=hush",
			"a()  # gazelle:tf_environments envs=a",
			"#\u00a0tf:environments envs=a", "# \u200btf:environments", "# tf:environments\u200b envs=a", "# tf:\u00a0environments envs=a",
			"#\u00a0tf:enviroments envs=a", "#\u202fgazelle:tf_environments\u00a0envs=a",
		},
		"root": {
			"# tf:roots envs/*", "# tf:roto", "# tf:root=envs/*", "# tf: root envs/*", "# tf:Root", "# terraform:root a/*",
			"# gazelle tf_root a/*",
		},
		"infer_order": {"# tf:infer-order", "# tf:inferorder", "# gazelle:infer_order", "# tf: infer_order", "# tf infer_order"},
		"checks":      {"# tf:check //a:b", "# tf: checks //a:b //a:c"},
		"plan_checks": {"# tf:plan_check //a:b"},
		"exclude":     {"# tf:exlude a", "# tf:exclude: a", "# gazelle:tf_exclude a", "# gazelle:exclude\u00a0a"},
		"": {
			"# tf:environments envs=a", "#gazelle:tf_root", "# tf:tf_root a", "# tf:checks:own", "# tf:ignore\r\n", "# tf:resolve_regexp a b",
			"# gazelle:exclude a/b", "# gazelle:exlude a/b", "# gazelle:python_root", "# gazelle:root", "# gazelle:tf_enabled true",
			"# gazelle:prefix a/b", "# tfsec:ignore:a", "# tflint-ignore: a", "# buildifier: disable=a", "# go:root a/b", "# tf:include a",
			"# tf: a comment", "# tf: root modules are below", "# TF: environments", "# tf_check(", "# tf_root_module(", "# root a/b",
			"## tf:environments envs=a", "# # tf:environments envs=a", "##gazelle:tf_root a/b", "### tf:enviroments", "a()  ## tf:ignore",
			"# Terraform root envs/prod", "# Terraform environments", "# terraform environments are below", "# Terragrunt",
			"# tf:environments envs=a\n## tfvars=a=b", "## tf:environments envs=a\n#   tfvars=a=b",
			"#\u00a0a comment", "# tf:environments\u00a0envs=a", "# tf:exclude a\u3000b", "##\u00a0tf:root",
			"# Environment dev of tf:environments.", "# tf_check //a:b scans all", "a(\n    # gazelle:ignore\n)",
		},
	} {
		for _, text := range texts {
			f, err := build.ParseBuild("BUILD", []byte(text+"\n"))
			if err != nil {
				t.Fatal(err)
			}
			var got string
			for _, m := range Find(f) {
				got += m.Meant
				if !strings.Contains(m.String(), m.Meant) || strings.Contains(m.String(), "hush") {
					t.Errorf("%q: %s", text, m)
				}
			}
			if got != meant {
				t.Errorf("%q: got %q, want %q", text, got, meant)
			}
		}
	}
}
