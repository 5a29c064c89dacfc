package provider

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	tfaddr "github.com/hashicorp/terraform-registry-address"
	otaddr "github.com/opentofu/registry-address/v2"
)

// acceptedAddresses have the form that fact keys and dependency locks use. Only terraform, from 1.16, allows an underscore.
var acceptedAddresses = []struct {
	rule   string
	source string
	tool   Tool
	want   string
}{
	{"parts", "random", Terraform, "registry.terraform.io/hashicorp/random"},
	{"parts", "hashicorp/random", Terraform, "registry.terraform.io/hashicorp/random"},
	{"parts", "registry.acme.dev/acme/widget", Terraform, "registry.acme.dev/acme/widget"},
	{"defaults", "random", OpenTofu, "registry.opentofu.org/hashicorp/random"},
	{"defaults", "registry.terraform.io/acme/widget", OpenTofu, "registry.terraform.io/acme/widget"},
	{"not built in", "terraform", Terraform, "registry.terraform.io/hashicorp/terraform"},
	{"normalization", "Foo/BAR", Terraform, "registry.terraform.io/foo/bar"},
	{"normalization", "ｆｕｌｌ/ｆｕｌｌ", Terraform, "registry.terraform.io/full/full"},
	{"normalization", "straße/ß", Terraform, "registry.terraform.io/straße/ß"},
	{"underscore", "my__team/x", Terraform, "registry.terraform.io/my__team/x"},
	{"port", "localhost:8443/a/b", Terraform, "localhost:8443/a/b"},
	{"port", "acme.dev:0443/a/b", Terraform, "acme.dev/a/b"},
	{"port", "acme.dev:080/a/b", Terraform, "acme.dev:80/a/b"},
	{"punycode", "XN--BCHER-KVA.example/a/b", Terraform, "bücher.example/a/b"},
	{"host", "127.0.0.1:8080/a/b", Terraform, "127.0.0.1:8080/a/b"},
	{"Unicode host", "BÜCHER.example:8443/Plain/Thing", Terraform, "bücher.example:8443/plain/thing"},
	{"prefix terraform-", "hashicorp/provider-x", Terraform, "registry.terraform.io/hashicorp/provider-x"},
	{"prefix opentofu-", "a/opentofu-x", Terraform, "registry.terraform.io/a/opentofu-x"},
	{"prefix opentofu-", "a/opentofu", OpenTofu, "registry.opentofu.org/a/opentofu"},
	{"built in", "opentofu.org/builtin/terraform", Terraform, "opentofu.org/builtin/terraform"},
}

// refusedAddresses have the part of the message that helps.
var refusedAddresses = []struct {
	rule   string
	source string
	tool   Tool
	text   string
}{
	{"parts", "", Terraform, "must be in the format"},
	{"parts", "a/b/c/d", Terraform, "must be in the format"},
	{"parts", "a//b", Terraform, "must be in the format"},
	{"parts", "https://acme.dev/a/b", Terraform, "must be in the format"},
	{"characters", "a/b.c", Terraform, "dots are not allowed"},
	{"characters", "a/b--c", Terraform, "consecutive dashes"},
	{"characters", "a/-b", Terraform, "leading or trailing dashes"},
	{"characters", "a/b\n", Terraform, "letters, digits"},
	{"underscore", "a/my_type", Terraform, "letters, digits"},
	{"underscore", "_team/x", Terraform, "underscores"},
	{"underscore", "my_team/x", OpenTofu, "provider namespace"},
	{"normalized to an invalid name", "a/b。c", Terraform, "which is not allowed"},
	{"normalized to an invalid name", "a。b/c", OpenTofu, "which is not allowed"},
	{"normalized to an invalid name", "a/\u00ad", Terraform, "which is not allowed"},
	{"wildcard", "a/*", Terraform, "provider type"},
	{"port", "acme.dev:x/a/b", Terraform, "port"},
	{"port", "acme.dev:65536/a/b", Terraform, "65535"},
	{"punycode", "xn--bcher-kva.example/a/b", Terraform, "punycode"},
	{"host", "a..b/a/b", Terraform, "empty label"},
	{"host", "a_b.dev/a/b", Terraform, "hostname"},
	{"host", "[::1]/a/b", Terraform, "hostname"},
	{"host", "Xn--/a/b", Terraform, "hostname"},
	{"final dot", "registry.terraform.io./hashicorp/random", Terraform, `write "registry.terraform.io"`},
	{"final dot", "acme.dev.:8443/a/b", Terraform, "ends with a dot"},
	{"prefix terraform-", "hashicorp/terraform-provider-random", Terraform, `Did you mean "hashicorp/random"?`},
	{"prefix terraform-", "Acme.dev:80/acme/Terraform-Provider-X", Terraform, `Did you mean "acme.dev:80/acme/x"?`},
	{"prefix terraform-", "hashicorp/terraform-x", Terraform, `the prefix "terraform-"`},
	{"prefix opentofu-", "a/opentofu-provider-x", OpenTofu, `Did you mean "a/x"?`},
	{"legacy namespace", "-/aws", Terraform, `write the publisher's, for example "hashicorp/aws"`},
	{"legacy namespace", "acme.dev/-/aws", OpenTofu, "legacy"},
	{"built in", "terraform.io/builtin/terraform", Terraform, "built into terraform: there is no package to install"},
	{"built in", "opentofu.org/builtin/terraform", OpenTofu, "built into tofu"},
	{"UTF-8", "hashicorp/rand\x80om", Terraform, "not UTF-8"},
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func mustAddress(t testing.TB, source string) Address {
	t.Helper()
	a, err := ParseAddress(source, Terraform)
	must(t, err)
	return a
}

func TestParseAddress(t *testing.T) {
	t.Parallel()
	for _, test := range acceptedAddresses {
		if a, err := ParseAddress(test.source, test.tool); err != nil || a.String() != test.want {
			t.Errorf("%s: %q for %s: %s, %v; want %s", test.rule, test.source, test.tool, a, err, test.want)
		}
	}
	for _, test := range refusedAddresses {
		a, err := ParseAddress(test.source, test.tool)
		if err == nil || !strings.Contains(err.Error(), test.text) {
			t.Errorf("%s: %q for %s: %s, %v; want %q", test.rule, test.source, test.tool, a, err, test.text)
		}
	}
}

// URLs take the host in punycode, people and paths the one in Unicode. All spellings are one map key.
func TestAddressForms(t *testing.T) {
	t.Parallel()
	a := mustAddress(t, "Bücher.Example:8443/plain/thing")
	if a.Host != "xn--bcher-kva.example:8443" || a.DisplayHost() != "bücher.example:8443" {
		t.Errorf("%q is shown as %q", a.Host, a.DisplayHost())
	}
	for _, source := range []string{"HashiCorp/Random", "Registry.Terraform.io:0443/hashicorp/ｒandom"} {
		if a := mustAddress(t, source); a != mustAddress(t, "random") || a.Short(Terraform) != "hashicorp/random" ||
			a.Short(OpenTofu) != "registry.terraform.io/hashicorp/random" {
			t.Errorf("%s is another provider: %s", source, a)
		}
	}
	if got := (Address{}).String(); got != "" {
		t.Errorf("the zero value prints as %q", got)
	}
}

// The host sorts in punycode, in which bücher comes after cedar.
func TestAddressOrder(t *testing.T) {
	t.Parallel()
	want := []string{
		"acme.dev/a/b", "acme.dev/a/c", "acme.dev/b/a", "acme.dev:8443/a/a", "cedar.example/a/a",
		"registry.terraform.io/hashicorp/random", "bücher.example/a/a", "bücher.example/ä/a",
	}
	var got []Address
	for _, source := range slices.Backward(want) {
		got = append(got, mustAddress(t, source))
	}
	slices.SortFunc(got, Address.Compare)
	for i, a := range got {
		if a.String() != want[i] {
			t.Errorf("position %d: %s, want %s", i, a, want[i])
		}
	}
}

// Only the implied name terraform is the built-in provider.
func TestImpliedAddress(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name    string
		tool    Tool
		want    string
		builtIn bool
		fails   bool
	}{
		{"aws", Terraform, "registry.terraform.io/hashicorp/aws", false, false},
		{"aws", OpenTofu, "registry.opentofu.org/hashicorp/aws", false, false},
		{"terraform", OpenTofu, "", true, false},
		{"a_b", Terraform, "", false, true},
		{"a/b", Terraform, "", false, true},
	} {
		a, builtIn, err := ImpliedAddress(test.name, test.tool)
		if a.String() != test.want || builtIn != test.builtIn || (err != nil) != test.fails {
			t.Errorf("%q for %s: %q, %t, %v", test.name, test.tool, a, builtIn, err)
		}
	}
}

func TestParseTool(t *testing.T) {
	t.Parallel()
	for name, host := range map[string]string{"terraform": "registry.terraform.io", "tofu": "registry.opentofu.org"} {
		if tool, err := ParseTool(name); err != nil || tool.DefaultHost() != host {
			t.Errorf("%q: %q, %v", name, tool.DefaultHost(), err)
		}
	}
	for _, name := range []string{"", "opentofu", "Terraform"} {
		if tool, err := ParseTool(name); err == nil || !strings.Contains(err.Error(), `"tofu"`) {
			t.Errorf("%q: %q, %v; want an error that names the tools", name, tool, err)
		}
	}
}

// FuzzParseAddress compares with the library of the tool. What is read is read again from its printed form, which fact
// keys need.
func FuzzParseAddress(f *testing.F) {
	for _, test := range acceptedAddresses {
		f.Add(test.source, test.tool == OpenTofu)
	}
	for _, test := range refusedAddresses {
		f.Add(test.source, test.tool == OpenTofu)
	}
	f.Fuzz(func(t *testing.T, source string, tofu bool) {
		tool := map[bool]Tool{false: Terraform, true: OpenTofu}[tofu]
		a, err := ParseAddress(source, tool)
		if err != nil {
			return
		}
		var byLibrary fmt.Stringer
		if tofu {
			byLibrary, err = otaddr.ParseProviderSource(source)
		} else {
			byLibrary, err = tfaddr.ParseProviderSource(source)
		}
		if want := strings.Replace(byLibrary.String(), "/?/", "/hashicorp/", 1); err != nil || a.String() != want {
			t.Fatalf("%q for %s is %q, the library has %q, %v", source, tool, a, want, err)
		}
		if again, err := ParseAddress(a.String(), tool); err != nil || again != a {
			t.Fatalf("%q for %s prints as %q, which is read as %#v, %v", source, tool, a, again, err)
		}
	})
}
