package resolve_test

import (
	"net/http"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/resolve"
)

// A colleague has locked four platforms from the registry. Here it refuses to answer, and the mirror has only one of them.
func TestBlockedRegistryWithdrawsNoPlatform(t *testing.T) {
	t.Parallel()
	for want, fault := range map[fact.Kind]registry.Fault{
		fact.Unreachable: {Status: http.StatusNotFound, Header: http.Header{"X-Amzn-Waf-Reason": {"geo"}}},
		fact.NotFound:    {Status: http.StatusNotFound},
	} {
		reg := registry.Start(t)
		public := reg.Host("registry.terraform.io")
		public.Provider("acme/widget").Version("1.0.0", four)
		r := request(t, "acme/widget:1.0.0")
		r.Facts = run(t, reg, resolve.Options{Request: r}).Facts

		copied := reg.Host(acme).Provider("acme/widget")
		copied.Version("1.0.0", four[:1])
		mirror := reg.Host("regional.example").MirrorAs("/m/", "registry.terraform.io", copied)
		r.Sources = []fact.Source{{Kind: "direct"}, {Kind: "network_mirror", URL: mirror.URL()}}
		public.Fail("", fault)
		failed := run(t, reg, resolve.Options{Request: r, IsTrusted: func(string) bool { return false }}).Entries[0].Release.Failed
		for _, platform := range r.Platforms[1:] {
			if err := failed[platform]; err == nil || fact.KindOf(err) != want {
				t.Errorf("%s: error %v, want kind %s", platform, err, want)
			}
		}
	}
}
