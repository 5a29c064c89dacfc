package cliconfig

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
)

// describe prints methods on one line.
func describe(methods []Method) string {
	var out []string
	for _, m := range methods {
		text := strings.TrimSpace(string(m.Kind) + " " + m.Path + m.RepositoryTemplate)
		if m.URL != nil {
			text += " " + m.URL.String()
		}
		for _, p := range m.Include {
			text += fmt.Sprintf(" +%s/%s/%s", p.Host, p.Namespace, p.Type)
		}
		for _, p := range m.Exclude {
			text += fmt.Sprintf(" -%s/%s/%s", p.Host, p.Namespace, p.Type)
		}
		out = append(out, text)
	}
	return strings.Join(out, "; ")
}

// TestInstallation: what is used, what is reported, and where.
func TestInstallation(t *testing.T) {
	t.Parallel()
	const none, folder = "(no block)", `filesystem_mirror { path = "/m" }`
	type errors = []string
	for _, test := range []struct {
		text, want string
		errors     errors
	}{
		{"", none, nil},
		{install(""), "", nil},
		{install("filesystem_mirror { path = \"~/m\" }\nnetwork_mirror { url = \"https://m.example/x\" }\ndirect {}"),
			"filesystem_mirror ~/m; network_mirror https://m.example/x; direct", nil},
		{install("direct {\n include = [\"acme/*\"]\n exclude = [\"h.example/acme/*\", \"*/*/*\"]\n}"),
			"direct +registry.terraform.io/acme/* -h.example/acme/* -*/*/*", nil},
		{install("direct {\n download_retry_count = 4\n}"), "direct", nil},

		{"provider_installation = {\n direct {}\n}", none, errors{":1: provider_installation is a block"}},
		{"provider_installation \"x\" {\n direct {}\n}", "direct", errors{":1: provider_installation must have no"}},
		{install("direct \"x\" {}"), "direct", errors{":2: direct: a method must have no label"}},
		{install("direct = {}\n" + folder), "filesystem_mirror /m", errors{":2: direct: a method is a block"}},
		{install("direct {}\n\"%d\" {}"), "direct", errors{`:3: terraform does not support the kind "%d"`}},
		{install(`oci_mirror { repository_template = "r" }`), "", errors{"terraform does not support the kind"}},
		{install("filesystem_mirror {}\ndirect {}"), "direct", errors{":2: filesystem_mirror: path is required"}},
		{install("network_mirror {}\ndirect {}"), "direct", errors{":2: network_mirror: it needs an https address"}},
		{install("direct { include = [\"aws\", \"acme/aws*\"] }\n" + folder), "filesystem_mirror /m",
			errors{`:2: direct: pattern "aws": it must have`}},
		{install(`direct { include = ["acme/aws*"] }`), "", errors{`:2: direct: pattern "acme/aws*": namespace`}},
		{install(`direct { include = "acme/*" }`), "", errors{":2: direct: a setting has a wrong type"}},
		{install("direct {}") + install(folder), "direct", errors{":4: there is another provider_installation"}},

		{`{"provider_installation": {"filesystem_mirror": [{"path": "/1"}, {"path": "/2"}], "direct": [{}]}}`,
			"filesystem_mirror /1; filesystem_mirror /2; direct", nil},
		{`{"provider_installation": {"direct": {}, "filesystem_mirror": [{"path": "/m"}]}}`,
			"direct; filesystem_mirror /m", nil},
		{`{"provider_installation": {}}`, "", nil},
		{`{"provider_installation": {"filesystem_mirror": {"path": "/m"}, "direct": {}}}`, "", errors{"no usable"}},
		{`{"provider_installation": {"direct": []}}`, "", errors{"direct: write each method as an array of objects"}},
		{`{"provider_installation": "direct"}`, none, errors{"provider_installation must be an object"}},
	} {
		c := load(test.text)
		got := none
		if c.Installation != nil {
			got = describe(c.Installation.Methods)
		}
		if got != test.want {
			t.Errorf("%s\nfound %q, want %q", test.text, got, test.want)
		}
		wantProblems(t, test.text, c.Errors, test.errors...)
		wantProblems(t, test.text, c.Warnings)
		// A block that nobody follows must not stop anybody.
		if err := c.Err(false); err != nil {
			t.Errorf("the error counts without the block: %v", err)
		}
		if err := c.Err(true); (err != nil) != (test.errors != nil) {
			t.Errorf("Err = %v, want an error: %t", err, test.errors != nil)
		}
	}
}

// TestTofuInstallation: tofu has one more method, and a default host of its own.
func TestTofuInstallation(t *testing.T) {
	t.Parallel()
	c := loadTofu(`provider_installation {
		direct { include = ["*/*"] }
		network_mirror {
			url = "https://m/"
			trust_all_hashes = true
		}
		oci_mirror { repository_template = "r/${type}" }
		oci_mirror {}
	}`)
	const want = "direct +registry.opentofu.org/*/*; network_mirror https://m/; oci_mirror r/${type}"
	if got := describe(c.Installation.Methods); got != want {
		t.Errorf("found %q, want %q", got, want)
	}
	wantProblems(t, "errors", c.Errors, ":8: oci_mirror: repository_template is required")
	wantProblems(t, "warnings", c.Warnings)
}

// TestDevOverrides: they are reported and not used.
func TestDevOverrides(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		"provider_installation {\n dev_overrides {\n \"acme/widget\" = \"/w\"\n }\n direct {}\n}",
		`{"provider_installation": {"dev_overrides": [{"acme/widget": "/w"}], "direct": [{}]}}`,
	} {
		c := load(text)
		wantProblems(t, text, c.Warnings, "dev_overrides is not used")
		if got := describe(c.Installation.Methods); got != "direct" || len(c.Errors) != 0 {
			t.Errorf("%s: methods %s, errors %v", text, got, c.Errors)
		}
	}
}

// TestPattern: the shapes that the tools accept, and what they match.
func TestPattern(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		pattern          string
		matches, differs []string
	}{
		{"acme/widget", []string{"acme/widget"}, []string{"acme/other", "h.example/acme/widget"}},
		{"*/*", []string{"acme/widget", "aws"}, []string{"h.example/acme/widget"}},
		{"Acme/*", []string{"acme/widget"}, []string{"acme2/widget"}},
		{"H.Example:0443/*/*", []string{"h.example/a/b"}, []string{"h.example:8443/a/b", "a/b"}},
		{"bücher.example/a/*", []string{"bücher.example/a/b"}, []string{"bücher.example/b/b"}},
		{"*/*/*", []string{"a/b", "h.example/a/b"}, nil},
		{"h.example/a/b", []string{"h.example/a/b"}, []string{"h.example/a/c", "h.example/b/b"}},
		{"terraform.io/builtin/*", nil, []string{"a/b"}},
	} {
		p, err := ParsePattern(test.pattern, provider.Terraform)
		if err != nil {
			t.Errorf("%s: %v", test.pattern, err)
		}
		for _, source := range slices.Concat(test.matches, test.differs) {
			want := slices.Contains(test.matches, source)
			if p.Matches(address(t, source, provider.Terraform)) != want {
				t.Errorf("%s matches %s: %t, want %t", test.pattern, source, !want, want)
			}
		}
	}
	for _, text := range []string{
		"aws", "*", "", "a/b/c/d", "a//b", "/b", "a/", "aws*/x", "a/aws*", "a/b?", "*/a", "*/a/*", "*/*/b", "*/a/b",
		"h.example/*/b", "*.example/a/b", "xn--bcher-kva.example/a/b", "h:x/a/b", "h.example./a/b",
	} {
		if p, err := ParsePattern(text, provider.Terraform); err == nil {
			t.Errorf("ParsePattern(%q) = %v, want an error", text, p)
		}
	}
}

// TestMirrorURL: what is refused, without showing a password.
func TestMirrorURL(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"https://m.example/x/": "", "https://m.example:8443": "",
		"": "https address", "http://u:s3cret@m.example/": "https address", "https:///x": "https address",
		"https://u:s3cret@[::1": "https address", "https://u:s3cret@m.example/": "credentials block for m.example",
		"https://u:s3cret@m.example/\u200b": "invisible", " https://m.example/": "whitespace",
		"https://m.example/?a=b": "query", "https://m.example/#a": "fragment",
	} {
		u, err := parseMirrorURL(text)
		switch {
		case want == "":
			if err != nil || u.String() != text {
				t.Errorf("parseMirrorURL(%q) = %v, %v", text, u, err)
			}
		case err == nil, !strings.Contains(err.Error(), want), strings.Contains(err.Error(), "s3cret"):
			t.Errorf("parseMirrorURL(%q) = %v, want %q", text, err, want)
		}
	}
}

// TestAdmits: exclude wins, and no include means all.
func TestAdmits(t *testing.T) {
	t.Parallel()
	acme, secret := Pattern{"*", "acme", "*"}, Pattern{"*", "acme", "secret"}
	for _, test := range []struct {
		method Method
		want   string
	}{
		{Method{}, "acme/widget acme/secret aws "},
		{Method{Include: []Pattern{acme}}, "acme/widget acme/secret "},
		{Method{Exclude: []Pattern{acme}}, "aws "},
		{Method{Include: []Pattern{acme}, Exclude: []Pattern{secret}}, "acme/widget "},
	} {
		got := ""
		for _, source := range []string{"acme/widget", "acme/secret", "aws"} {
			if test.method.Admits(address(t, source, provider.Terraform)) {
				got += source + " "
			}
		}
		if got != test.want {
			t.Errorf("%s admits %q, want %q", describe([]Method{test.method}), got, test.want)
		}
	}
}

// TestImplied: one old package hides the registry for its provider.
func TestImplied(t *testing.T) {
	t.Parallel()
	c := Load(provider.Terraform, linux(map[string]string{"terraform.d/plugins/x": ""}))
	got := describe(c.Implied([]provider.Address{address(t, "acme/widget", provider.Terraform)}))
	if want := "filesystem_mirror terraform.d/plugins; direct -registry.terraform.io/acme/widget"; got != want {
		t.Errorf("found %q, want %q", got, want)
	}
}
