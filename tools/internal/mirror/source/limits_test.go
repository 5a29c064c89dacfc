package source

import (
	"strings"
	"testing"

	fixture "rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
)

// A list at the limit is large enough to pass through a temporary file.
func TestLargeVersionList(t *testing.T) {
	t.Parallel()
	for count, limit := range map[int]string{maxVersions: "", maxVersions + 1: "100000", 5 * maxVersions: "8 MiB"} {
		w := newWorld(t)
		body := `{"versions":[` + strings.Repeat(`{"version":"1.0.0"},`, count-1) + `{"version":"2.0.0"}]}`
		w.Host("big.acme.dev").Fail(fixture.EndpointVersions, fixture.Fault{Body: []byte(body)}).Provider("acme/big")
		listing, err := w.set(request()).Versions(t.Context(), address(t, "big.acme.dev/acme/big"))
		switch {
		case len(body) > maxList:
			wantError(t, err, fact.Unreachable, limit)
		case limit != "":
			wantError(t, err, fact.BadResponse, limit)
		case err != nil || len(listing.Versions) != count || listing.Versions[count-1] != "2.0.0":
			t.Errorf("the list is incomplete: %v", err)
		}
	}
}
