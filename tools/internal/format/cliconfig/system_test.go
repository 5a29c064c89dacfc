package cliconfig

import (
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
)

// TestFiles: which files count, in which order, by tool and system.
func TestFiles(t *testing.T) {
	t.Parallel()
	const terraform, tofu = provider.Terraform, provider.OpenTofu
	for _, test := range []struct {
		name    string
		tool    provider.Tool
		goos    string
		environ string // separated by spaces, as the paths
		there   string
		want    string
	}{
		{"nothing", terraform, "linux", "HOME=/h", "", ""},
		{"directory in byte order", terraform, "linux", "HOME=/h",
			"/h/.terraformrc /h/.tofurc /h/.terraform.d/b.tfrc /h/.terraform.d/a.tfrc.json /h/.terraform.d/Z.tfrc " +
				"/h/.terraform.d/x.json /h/.terraform.d/x.tfrc~ /h/.terraform.d/sub/c.tfrc",
			"/h/.terraformrc /h/.terraform.d/Z.tfrc /h/.terraform.d/a.tfrc.json /h/.terraform.d/b.tfrc"},
		{"macOS", terraform, "darwin", "HOME=/h", "/h/.terraformrc", "/h/.terraformrc"},
		{"without HOME the account counts", terraform, "linux", "", "/root/.terraformrc", "/root/.terraformrc"},
		{"HOME beats the account", terraform, "linux", "HOME=/h", "/root/.terraformrc", ""},

		{"Windows", terraform, "windows", `AppData=C:\A`, `C:\A\terraform.rc C:\A\terraform.d\a.tfrc C:\A\.terraformrc`,
			`C:\A\terraform.rc C:\A\terraform.d\a.tfrc`},
		{"Windows without APPDATA", terraform, "windows", `USERPROFILE=C:\u`, `C:\u\AppData\Roaming\terraform.rc`,
			`C:\u\AppData\Roaming\terraform.rc`},
		{"Windows, tofu", tofu, "windows", `APPDATA=C:\A XDG_CONFIG_HOME=C:\x`,
			`C:\A\tofu.rc C:\A\terraform.rc C:\x\opentofu\a.tfrc`, `C:\A\tofu.rc`},
		{"Windows, tofu, second choice", tofu, "windows", `APPDATA=C:\A`, `C:\A\terraform.rc`, `C:\A\terraform.rc`},

		{"tofu, first choice", tofu, "linux", "HOME=/h XDG_CONFIG_HOME=/x",
			"/h/.tofurc /h/.terraformrc /x/opentofu/tofurc", "/h/.tofurc"},
		{"tofu, second choice", tofu, "linux", "HOME=/h XDG_CONFIG_HOME=/x",
			"/h/.terraformrc /x/opentofu/tofurc", "/h/.terraformrc"},
		{"tofu, third choice", tofu, "linux", "HOME=/h XDG_CONFIG_HOME=/x",
			"/x/opentofu/tofurc /x/opentofu/a.tfrc", "/x/opentofu/tofurc /x/opentofu/a.tfrc"},
		{"~/.terraform.d hides XDG", tofu, "linux", "HOME=/h XDG_CONFIG_HOME=/x",
			"/h/.terraform.d/b.tfrc /x/opentofu/a.tfrc", "/h/.terraform.d/b.tfrc"},
		{"terraform knows no XDG", terraform, "linux", "HOME=/h XDG_CONFIG_HOME=/x", "/x/opentofu/a.tfrc", ""},

		{"a variable replaces all", terraform, "linux", "HOME=/h TF_CLI_CONFIG_FILE=/c TERRAFORM_CONFIG=/old",
			"/c /old /h/.terraformrc /h/.terraform.d/credentials.tfrc.json", "/c"},
		{"the old variable", terraform, "linux", "HOME=/h TF_CLI_CONFIG_FILE= TERRAFORM_CONFIG=/old",
			"/old /h/.terraformrc", "/old"},
		{"a variable that names nothing", terraform, "linux", "HOME=/h TF_CLI_CONFIG_FILE=/none",
			"/h/.terraformrc /h/.terraform.d/a.tfrc", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			files := map[string]string{}
			for path := range strings.FieldsSeq(test.there) {
				files[path] = ""
			}
			s := system(test.goos, files, strings.Fields(test.environ)...)
			s.Home = "/root"
			var got []string
			read := s.ReadFile
			s.ReadFile = func(path string) ([]byte, error) {
				text, err := read(path)
				if err == nil {
					got = append(got, path)
				}
				return text, err
			}
			c := Load(test.tool, s)
			if strings.Join(got, " ") != test.want || len(c.Errors) != 0 {
				t.Errorf("read %q, want %q; errors %v", got, test.want, c.Errors)
			}
			if warned := len(c.Warnings) > 0; warned != strings.Contains(test.environ, "/none") {
				t.Errorf("warnings %v", c.Warnings)
			}
		})
	}
}

// TestNoHome: without any home directory nothing is looked for below the root.
func TestNoHome(t *testing.T) {
	t.Parallel()
	for _, tool := range []provider.Tool{provider.Terraform, provider.OpenTofu} {
		c := Load(tool, system("linux", map[string]string{
			"/.terraformrc": `host "a" {}`, "/.terraform.d/a.tfrc": `host "b" {}`, "/.terraform.d/plugins/x": "",
		}))
		if len(c.Hosts)+len(c.ImpliedMirrors)+len(c.Errors)+len(c.Warnings) != 0 {
			t.Errorf("%s: found %+v", tool, c)
		}
	}
}

// TestImpliedMirrors: the directories that count without a provider_installation block.
func TestImpliedMirrors(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		tool    provider.Tool
		goos    string
		environ string
		want    []string
	}{
		{provider.Terraform, "linux", "HOME=/h", []string{"terraform.d/plugins", "/h/.terraform.d/plugins",
			"/h/.local/share/terraform/plugins", "/usr/local/share/terraform/plugins",
			"/usr/share/terraform/plugins"}},
		{provider.Terraform, "freebsd", "HOME=/h XDG_DATA_HOME=/d/ XDG_DATA_DIRS=/a::/b", []string{
			"terraform.d/plugins", "/h/.terraform.d/plugins", "/d/terraform/plugins", "/a/terraform/plugins",
			"/b/terraform/plugins"}},
		{provider.OpenTofu, "linux", "HOME=/h XDG_DATA_HOME=/d XDG_DATA_DIRS=/a", []string{"terraform.d/plugins",
			"/h/.terraform.d/plugins", "/d/opentofu/plugins", "/d/terraform/plugins", "/a/terraform/plugins"}},
		{provider.OpenTofu, "darwin", "HOME=/U", []string{"terraform.d/plugins", "/U/.terraform.d/plugins",
			"/U/Library/Application Support/io.terraform/plugins",
			"/Library/Application Support/io.terraform/plugins"}},
		{provider.Terraform, "windows", `APPDATA=R: PROGRAMDATA=M:`, []string{`terraform.d\plugins`,
			`R:\terraform.d\plugins`, `R:\HashiCorp\Terraform\plugins`, `M:\HashiCorp\Terraform\plugins`}},
		{provider.Terraform, "windows", `APPDATA=R:`, []string{`C:\ProgramData\HashiCorp\Terraform\plugins`}},
	} {
		files := map[string]string{}
		for _, dir := range test.want {
			files[dir+"/x"] = ""
		}
		c := Load(test.tool, system(test.goos, files, strings.Fields(test.environ)...))
		if !slices.Equal(c.ImpliedMirrors, test.want) {
			t.Errorf("%s, %s: found %q, want %q", test.goos, test.environ, c.ImpliedMirrors, test.want)
		}
	}
}
