package terragrunt

import (
	"os"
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

func TestOwnScriptIsAnotherBinaryWhateverItsName(t *testing.T) {
	const script = "#!/bin/sh\n"
	outside := filepath.Join(t.TempDir(), "terraform") // such as a version manager's shim
	if err := os.WriteFile(outside, []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	for program, want := range map[string]bool{
		"${get_terragrunt_dir()}/../scripts/terraform": true,
		"./terraform":                       true,
		"terraform":                         false,
		"../downloads/terraform":            false,
		"../.rules_tf_mirror/bin/terraform": false,
		filepath.ToSlash(outside):           false,
	} {
		e, top := evaluatorOf(t, map[string]string{
			"a/terragrunt.hcl": `terraform_binary = "` + program + `"`, "a/terraform": script, "scripts/terraform": script,
			"downloads/terraform": "\x7fELF", ".rules_tf_mirror/bin/terraform": script,
		}, nil)
		if _, got := e.OtherBinary(filepath.Join(top, "a"), provider.Terraform); got != want {
			t.Errorf("%s: got %t, want %t", program, got, want)
		}
	}
}
