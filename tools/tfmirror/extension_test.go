package main

import (
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/registry"
)

// The extension retries one stalled request, wherever it is, and waits longer on request.
func TestStalledRequest(t *testing.T) {
	s := newSweeps(t)["resolve"]
	for _, request := range s.good.requests {
		for _, c := range []struct {
			timeout  string
			times    int
			resolves bool
		}{{"", 1, true}, {"", 100, false}, {"40", 100, true}} {
			t.Setenv("TF_REGISTRY_CLIENT_TIMEOUT", c.timeout)
			o := s.run(t, func(reg *registry.Registry) {
				reg.Host(request.Host).FailNext(request.Endpoint, c.times, registry.Fault{Delay: 30 * time.Second})
			})
			resolves := o.files["response.json"] == s.good.files["response.json"]
			if resolves != c.resolves || c.timeout == "" && o.took >= 20*time.Second {
				t.Errorf("%s %+v: after %v on the fake clock: %s", request.Endpoint, c, o.took, o.files["response.json"])
			}
		}
	}
}
