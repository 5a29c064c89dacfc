package source

import (
	"net/url"
	"testing"
)

func nexusBlock(t *testing.T) *HostBlock {
	t.Helper()
	base, err := url.Parse("https://nexus.example/repository/registry.acme.dev/v1/providers/s3cret%2Blogin%3D/")
	if err != nil {
		t.Fatal(err)
	}
	return newHostBlock("registry.acme.dev", base)
}

func TestSupplied(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		recorded, served string
		want             bool
	}{
		{"https://nexus.example/former-login/a.zip", "", true},
		{"http://NEXUS.example:8081/a.zip", "", true},
		{"http://[::1]:5758/a.zip", "", true},
		{"https://files.example/s3cret+login=/a.zip", "", true},
		{"https://files.example/s3cret%2blogin%3d/a.zip", "", true},
		{"https://files.example/former-login/a.zip", "files.example", true},
		{"https://files.example/registry.acme.dev/providers/a.zip", "nexus.example", false},
		{"https://github.com/acme/a.zip", "github.com", false},
	} {
		if got := nexusBlock(t).Supplied(test.recorded, test.served); got != test.want {
			t.Errorf("%s, now on %q: %v, want %v", test.recorded, test.served, got, test.want)
		}
	}
}

func TestHideEcho(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"acme/widget is quarantined":                            "acme/widget is quarantined",
		"cannot read 'git::https://u:p@git.example/x/a.git/'.":  "cannot read 'a URL on git.example'.",
		"GET /other-login/acme failed":                          "GET (path) failed",
		"denied: https%3A%2F%2Fnexus.example%2Fother-login%2Fa": "denied: (path)",
		"s3cret+login= or s3cret%2Blogin%3D has expired":        "(hidden) or (hidden) has expired",
	} {
		if got := nexusBlock(t).hideEcho(text); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
}
