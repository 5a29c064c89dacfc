package cliconfig

import (
	"fmt"
	"io/fs"
	"maps"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
)

// TestCredentials reads credentials blocks in HCL 1 and JSON. No message holds a token.
func TestCredentials(t *testing.T) {
	t.Parallel()
	type m = map[string]string
	for _, test := range []struct {
		text   string
		want   m
		defect string // in the only error or warning
	}{
		{"", nil, ""},
		{`credentials "a.example" { token = "s1" }`, m{"a.example": "s1"}, ""},
		{`credentials { "a.example" = { token = "s1" } }`, m{"a.example": "s1"}, ""},
		{`Credentials "a.example" { Token = "s1" }`, m{"a.example": ""}, ""},
		{`credentials "Bücher.Example:0443" { token = "s1" }`, m{"xn--bcher-kva.example": "s1"}, ""},
		{`credentials "localhost:8443" { token = "s1" }`, m{"localhost:8443": "s1"}, ""},
		{`credentials "a.example" { username = "x" }`, m{"a.example": ""}, ""},
		{`credentials "a.example" { token = 12345 }`, m{"a.example": ""}, ""},
		{"unknown \"x\" { y = 1 }\nother = [1]\n" + block("s1"), m{"a.example": "s1"}, ""},
		{block("s1") + block("s2"), m{"a.example": "s2"}, ""},
		{block("s1") + "credentials \"a.example\" { x = 1 }", m{"a.example": "s1"}, ""},

		{`{"credentials": {"a.example": {"token": "s1"}, "b": {"token": "s2"}}}`, m{"a.example": "s1", "b": "s2"}, ""},
		{"\n \t{\"credentials\": [{\"a.example\": {\"token\": \"s1\"}}]}", m{"a.example": "s1"}, ""},
		{`{"credentials": {}}`, nil, ""},

		{"\ncredentials \"https://a\" { token = \"s3cret\" }", nil, rc + `: "https://a" is not a valid host name`},
		{`credentials "xn--bcher-kva.example" { token = "s3cret" }`, nil, "is not a valid host name"},
		{`credentials "a.example." { token = "s3cret" }`, nil, "is not a valid host name"},
		{"x = 1\ncredentials = \"s3cret\"", nil, rc + ":2: this credentials block cannot be read"},
		{`{"credentials": {"a.example": "s3cret"}}`, nil, rc + ": this credentials block cannot be read"},
		{"\ncredentials \"a.example\" {\n token s3cret\n}", nil, rc + ":4: syntax error"},
		{`{"credentials": {"a.example": {"token": "s3cret" = "x"}}}`, nil, rc + ": syntax error"},
	} {
		c := load(test.text)
		got := m{}
		for host, token := range c.tokens {
			got[host] = token.Reveal()
		}
		if !maps.Equal(got, test.want) {
			t.Errorf("%.99s\nfound %v, want %v", test.text, got, test.want)
		}
		defects := append(c.Errors, c.Warnings...)
		if test.defect != "" {
			wantProblems(t, test.text, defects, test.defect)
		} else {
			wantProblems(t, test.text, defects)
		}
		if all := fmt.Sprint(defects, c.Err(true)); strings.Contains(all, "s3cret") {
			t.Errorf("a message holds the token: %s", all)
		}
	}
}

// TestMerge: a later file wins for each label.
func TestMerge(t *testing.T) {
	t.Parallel()
	const dir = "/home/u/.terraform.d/"
	c := Load(provider.OpenTofu, linux(map[string]string{
		"/home/u/.tofurc": `
			credentials "a.example" { token = "main" }
			credentials "b.example" { token = "main" }
			host "h.example" { services = { "providers.v1" = "https://main/" } }
			credentials_helper "x" { args = ["main"] }
			registry_protocols { retry_count = 3 }`,
		dir + "a.tfrc": `credentials "b.example" {}
			host "H.example" { services = { "providers.v1" = "/p" } }`,
		dir + "b.tfrc": `credentials_helper "x" {}
			registry_protocols { request_timeout_seconds = 7 }`,
		dir + "credentials.tfrc.json":           `{"credentials": {"A.example": {"token": "login"}}}`,
		dir + "plugins/terraform-credentials-x": "",
	}))
	wantProblems(t, "defects", append(c.Errors, c.Warnings...))
	if a, b := c.tokens["a.example"].Reveal(), c.tokens["b.example"].Reveal(); a != "login" || b != "" {
		t.Errorf("tokens %q, %q", a, b)
	}
	if h := c.Hosts["h.example"]; h.Services["providers.v1"] != "/p" || h.File != dir+"a.tfrc" {
		t.Errorf("host %+v", h)
	}
	if h := c.helper; len(h.args) != 0 {
		t.Errorf("helper %+v", h)
	}
	if c.RetryCount == nil || *c.RetryCount != 3 || c.TimeoutSeconds == nil || *c.TimeoutSeconds != 7 {
		t.Errorf("registry_protocols %v, %v", c.RetryCount, c.TimeoutSeconds)
	}
	if load(`registry_protocols { retry_count = 3 }`).RetryCount != nil {
		t.Error("terraform knows registry_protocols")
	}
	c = loadTofu(`registry_protocols { retry_count = "many" }`)
	wantProblems(t, "tofu", c.Errors, ".tofurc:1: this registry_protocols block cannot be read")
}

// TestErr: what cannot be read is an error for all questions.
func TestErr(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]bool{
		`host "h.example" { services = { "providers.v1" = "/p" } }`: false,
		`host "h.example" { services = [1] }`:                       true,
		`host = 1`:                                                  true,
		`host "a..b" { services = {} }`:                             true,
		`credentials_helper "h.example" { args = "x" }`:             true,
		"credentials_helper \"x\" {}\ncredentials_helper \"y\" {}":  true,
	} {
		if err := load(text).Err(false); (err != nil) != want || err != nil && fact.KindOf(err) != fact.BadConfig {
			t.Errorf("%s: Err = %v, want an error: %t", text, err, want)
		}
	}
}

// TestUnreadable: a file that may hold credentials and cannot be read is an error.
func TestUnreadable(t *testing.T) {
	t.Parallel()
	const dir = "/home/u/.terraform.d"
	s := linux(map[string]string{rc: "", dir + "/a.tfrc": "", dir + "/d.tfrc/x": ""})
	read := s.ReadFile
	s.ReadFile = func(path string) ([]byte, error) {
		switch path {
		case rc:
			return nil, &fs.PathError{Op: "open", Path: path, Err: fs.ErrPermission}
		}
		return read(path)
	}
	wantProblems(t, "files", Load(provider.Terraform, s).Errors, rc+": the file cannot be read (permission denied)",
		dir+"/d.tfrc: the file cannot be read")
	s.ReadDir = func(string) ([]fs.DirEntry, error) { return nil, fs.ErrPermission }
	wantProblems(t, "directory", Load(provider.Terraform, s).Errors, rc, dir+": the directory cannot be read")
}
