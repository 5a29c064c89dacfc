package toolfile

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/textfile"
)

func repository(t *testing.T, files map[string]string) string {
	t.Helper()
	top, tree := t.TempDir(), fstest.MapFS{}
	for name, text := range files {
		tree[name] = &fstest.MapFile{Data: []byte(text)}
	}
	if err := os.CopyFS(top, tree); err != nil {
		t.Fatal(err)
	}
	return top
}

func TestVersionFiles(t *testing.T) {
	for _, c := range []struct {
		name, text string
		tool       provider.Tool
		constraint string
	}{
		{".terraform-version", "# for the state\n\nv1.5.7 # why\n", provider.Terraform, "1.5.7"},
		{".terraform-version", "1.10.0-rc1", provider.Terraform, "1.10.0-rc1"},
		{".tool-versions", "terraform latest:1.5\n", provider.Terraform, "~> 1.5.0"},
		{".tool-versions", "<<<<<<< a\nterraform 1.15.5\n=======\nterraform 1.5.7\n>>>>>>> b\n", provider.Terraform, ""},
		{".tool-versions", "terraform 1.5.7\n<<<<<<< a\nnodejs 22\n=======\nnodejs 24\n>>>>>>> b\n", provider.Terraform, "1.5.7"},
		{".terraform-version", "latest:^1.5\n", provider.Terraform, "~> 1.5.0"},
		{".terraform-version", `latest:^1\.1\.`, provider.Terraform, "~> 1.1.0"},
		{".terraform-version", "latest:^1.1\n", provider.Terraform, ""},
		{".opentofu-version", ">= 1.8, < 1.10\n", provider.OpenTofu, ">= 1.8, < 1.10"},
		{".tool-versions", "terraform-docs 0.20.0\n# opentofu 1.6.0\nterraform\t1.9.5  1.5.7\n", provider.Terraform, "1.9.5"},
		{".tfswitchrc", "1.5.7\n", provider.Terraform, "1.5.7"},
		{".config/mise.lock", "[tools.opentofu]\nversion = '1.9.1'\n", provider.OpenTofu, "1.9.1"},
		{".tool-versions", "opentofu system\n", provider.OpenTofu, ""},
		{"mise.toml", "[env]\nterraform = '1'\n[tools]\nopentofu = '1.9'\n", provider.OpenTofu, "~> 1.9.0"},
		{".mise.toml", "tools.terraform = ['prefix:1', '0.15']\n", provider.Terraform, "~> 1.0"},
		{"mise/config.toml", "[tools]\n'aqua:hashicorp/terraform' = {\n  version = '1.9.5',\n}\n", provider.Terraform, "1.9.5"},
		{".mise/config.toml", "[tools.'ubi:opentofu/opentofu[exe=tofu]']\nprefix = '1.10'\n", provider.OpenTofu, "~> 1.10.0"},
		{".config/mise.toml", "[[tools.terraform]]\nversion = '1.9.5'\n", provider.Terraform, "1.9.5"},
		{".config/mise/config.toml", "[tools]\nterraform = '{{ vars.tf }}'\n", provider.Terraform, ""},
		{".config/mise/conf.d/tf.toml", "[tools]\nterraform = []\n", provider.Terraform, ""},
	} {
		name := "live[1]/" + c.name
		for _, text := range []string{c.text, textfile.BOM + strings.ReplaceAll(c.text, "\n", "\r\n")} {
			dir, _ := DirOf(name)
			got, err := InDir(repository(t, map[string]string{name: text}), dir)
			if err != nil || len(got) != 1 || dir != "live[1]" {
				t.Fatalf("%s with %q: %v in %q, %v", name, text, got, dir, err)
			}
			if got[0].File != name || got[0].Tool != c.tool || got[0].Constraint() != c.constraint {
				t.Errorf("%s with %q: %v with the constraint %q, want %s %q", name, text, got[0], got[0].Constraint(), c.tool, c.constraint)
			}
		}
	}
}

func TestPrecedenceAndUnreadableFiles(t *testing.T) {
	got, err := InDir(repository(t, map[string]string{
		".tool-versions":     "terraform 1.5.7\nopentofu 1.8.0\n",
		"mise.toml":          "tools.terraform = '1.9.5'\n",
		"mise.local.toml":    "tools.terraform = '1.12.0'\n",
		".mise.toml":         "[env]\nTOKEN = secret\n",
		"mise/config.toml":   "a = " + strings.Repeat("[", 1<<20),
		".terraform-version": "\xff\xfe\x00\x001\x00\x00\x00",
	}), ".")
	want := []Choice{{"mise.toml", provider.Terraform, "1.9.5"}, {".tool-versions", provider.OpenTofu, "1.8.0"}}
	if !slices.Equal(got, want) {
		t.Errorf("choices %v, want %v", got, want)
	}
	if err == nil || strings.Count(err.Error(), "\n") != 2 || strings.Contains(err.Error(), "secret") {
		t.Errorf("want three errors that quote nothing, got: %v", err)
	}
}

func TestUTF16(t *testing.T) {
	for _, text := range []string{"\xff\xfe1\x00.\x005\x00\r\x00\n\x00", "\xfe\xff\x001\x00.\x005"} {
		if got, err := InDir(repository(t, map[string]string{".terraform-version": text}), "."); len(got) != 1 || got[0].Version != "1.5" {
			t.Errorf("%q gives %v, %v", text, got, err)
		}
	}
}

func TestLinksStayInTheCheckout(t *testing.T) {
	for _, c := range []struct{ link, target, want string }{
		{".terraform-version", "../shared", "1.5.7"},
		{".terraform-version", "../../above", "1.6.6"},
		{".terraform-version", "../../../outside", ""},
		{".terraform-version", "../../.git/version", ""},
		{".terraform-version", "../token", ""},
		{".terraform-version", "missing", ""},
		{".terraform-version", ".terraform-version", ""},
		{".terraform-version", ".", ""},
		{"mise", "../../..", ""},
	} {
		top := filepath.Join(repository(t, map[string]string{
			"outside": "1.2.3", "config.toml": "tools.terraform = '1.2.3'", "repo/.git/version": "1.2.3", "repo/above": "1.6.6",
			"repo/top/shared": "1.5.7", "repo/top/token": "secret", "repo/top/a/main.tf": "",
		}), "repo", "top")
		if err := os.Symlink(c.target, filepath.Join(top, "a", c.link)); err != nil {
			t.Fatal(err)
		}
		got, err := InDir(top, "a")
		isRefused := len(got) == 0 && err != nil && !strings.Contains(err.Error(), "secret")
		isRead := err == nil && slices.Equal(got, []Choice{{"a/" + c.link, provider.Terraform, c.want}})
		if c.want == "" && !isRefused || c.want != "" && !isRead {
			t.Errorf("a link to %s gives %v, %v; want %q", c.target, got, err, c.want)
		}
	}
}

func TestMiseLock(t *testing.T) {
	lock := "[[tools.opentofu]]\nversion = '1.8.2'\n[[tools.opentofu]]\nversion = '1.9.1'\n[[tools.terraform]]\nversion = '1.5.7'\n" +
		strings.Repeat("[[tools.other]]\nurl = \"https://files.acme.dev/v1.2.3/other-1.2.3.tar.gz\"\n", 600)
	for asked, want := range map[string]string{"latest": "1.8.2", "1.9": "1.9.1", "1.10": "1.10"} {
		got, err := InDir(repository(t, map[string]string{"mise.toml": "tools.opentofu = '" + asked + "'", "mise.lock": lock}), ".")
		if err != nil || len(got) != 1 || got[0].Version != want {
			t.Errorf("%s gives %v, %v; want only %s", asked, got, err, want)
		}
	}
}

func TestExcludes(t *testing.T) {
	for written, want := range map[string]bool{"1.9.5": false, "1.9": false, "1": false, "latest": false, "1.9.4": true, "1.1": true} {
		if got := (Choice{Version: written}).Excludes("1.9.5"); got != want {
			t.Errorf("%q excludes 1.9.5: %t", written, got)
		}
	}
}

func TestTerragruntFiles(t *testing.T) {
	for _, c := range []struct {
		name, text string
		want       provider.Tool
	}{
		{"root.hcl", "include \"a\" {}\nterraform_binary = \"/usr/bin/tofu\"\n", provider.OpenTofu},
		{"terragrunt.hcl.json", `{"terraform_binary": "terraform.exe"}`, provider.Terraform},
		{"root.hcl", "# terraform_binary = \"tofu\"\ninputs = { terraform_binary = \"tofu\" }\n", ""},
		{"root.hcl", `terraform_binary = get_env("TF", "tofu")`, ""},
		{"root.hcl", `terraform_binary = "./wrapper.sh"`, ""},
		{"root.hcl", `terraform_binary = "tofu`, ""},
	} {
		if got, _ := InTerragruntFile(repository(t, map[string]string{c.name: c.text}), c.name); got.Tool != c.want {
			t.Errorf("%q names %q, want %q", c.text, got.Tool, c.want)
		}
	}
}
