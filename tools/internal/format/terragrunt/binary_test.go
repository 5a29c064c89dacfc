package terragrunt

import (
	"path/filepath"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
)

func TestOtherBinary(t *testing.T) {
	const includes = "include { path = find_in_parent_folders(\"root.hcl\") }\n"
	names := func(value string) string { return "terraform_binary = " + value + "\n" }
	for unit, want := range map[string]string{ // "?" stands for an unknown value
		"":                                           "",
		names(`"terraform"`):                         "",
		names(`"C:\\bin\\terraform.exe"`):            "",
		names(`"${run_cmd("a")}/terraform"`):         "",
		names(`get_env("UNSET", "terraform")`):       "",
		names(`get_env("TOOL", "terraform")`):        "tofu",
		names(`get_env("TOOL")`):                     "tofu",
		names(`"/terraform/tofu"`):                   "tofu",
		names(`"./tf.sh"`):                           "tf.sh",
		names(`run_cmd("a")`):                        "?",
		names(`"${run_cmd("a")}terraform"`):          "?",
		includes:                                     "tofu",
		includes + names("null"):                     "tofu",
		includes + names(`"terraform"`):              "",
		`include { path = "../${get_env("FILE")}" }`: "tofu",
		"include {\npath = \"../root.hcl\"\nmerge_strategy = \"no_merge\"\n}": "",
	} {
		files := map[string]string{"root.hcl": names(`"tofu"`), "a/terragrunt.hcl": unit}
		e, top := evaluatorOf(t, files, map[string]string{"TOOL": "tofu", "FILE": "root.hcl"})
		var got string
		if v, isOther := e.OtherBinary(filepath.Join(top, "a"), provider.Terraform); isOther && v.Unknown.IsSet() {
			got = "?"
		} else if isOther {
			got = v.Text
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", unit, got, want)
		}
	}
}
