package source

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
)

// TestRequest: sources and hosts that cannot be followed are wrong input, with the place and what to write.
func TestRequest(t *testing.T) {
	t.Parallel()
	sources := func(list ...fact.Source) func(*fact.Request) { return func(r *fact.Request) { r.Sources = list } }
	hosts := func(pairs ...string) func(*fact.Request) {
		return func(r *fact.Request) {
			r.Hosts = map[string]fact.Host{}
			for i := 0; i < len(pairs); i += 2 {
				r.Hosts[pairs[i]] = fact.Host{ProvidersV1: pairs[i+1]}
			}
		}
	}
	oci := fact.Source{Kind: "oci_mirror", RepositoryTemplate: "r.example/${hostname}/${namespace}/${type}"}
	for _, test := range []struct {
		name   string
		change func(*fact.Request)
		wanted string // part of the error; empty: accepted
	}{
		{"direct", sources(fact.Source{Kind: "direct", Include: []string{"a/b", "*/*/*"}}), ""},
		{"all kinds", func(r *fact.Request) {
			r.Tool, r.Sources = "tofu", []fact.Source{direct(), network("https://m.example/p"), filesystem("mirror"),
				oci}
		}, ""},
		{"installation and sources", func(r *fact.Request) {
			r.Installation, r.Sources = "config",
				[]fact.Source{direct()}
		}, "mutually exclusive"},
		{"no kind", sources(fact.Source{URL: "https://m.example/"}), `sources[0]: terraform does not support the kind ""`},
		{"unknown kind", sources(direct(), fact.Source{Kind: "mirror"}), `sources[1]: terraform does not support the kind`},
		{"no url", sources(fact.Source{Kind: "network_mirror"}), "it needs an https address"},
		{"R-NET-1 http", sources(network("http://m.example/")), "http"},
		{"password", sources(network("https://u:s3cret@m.example/")), "m.example"},
		{"no path", sources(fact.Source{Kind: "filesystem_mirror"}), "path is required"},
		{"pattern", sources(fact.Source{Kind: "direct", Exclude: []string{"aws*/x"}}),
			`pattern "aws*/x"`},
		{"oci with terraform", sources(oci), "does not support the kind"},
		{"host", hosts("x.dev", "https://x.dev/v1"), ""},
		{"bad host", hosts("https://x/", "https://x/"), "invalid hostname"},
		{"relative service", hosts("x.dev", "/v1/"), ""},
		{"no service", hosts("x.dev", ""), "missing or empty"},
		{"ftp service", hosts("x.dev", "ftp://x.dev/v1/"), "not an http or https URL"},
		{"service with password", hosts("x.dev", "https://u:s3cret@x.dev/v1/"), "user name or password"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			r := request()
			test.change(r)
			_, err := New(Options{Request: r})
			if (err == nil) != (test.wanted == "") || err != nil && (!strings.Contains(err.Error(), test.wanted) ||
				strings.Contains(err.Error(), "s3cret")) {
				t.Errorf("error %v, want %q", err, test.wanted)
			}
		})
	}
}
