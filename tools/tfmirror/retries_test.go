package main

import (
	"cmp"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
)

// One failed request fails a whole lock or check, so those persist. Every build waits for the extension, so it does not.
func TestRetries(t *testing.T) {
	s := newSweeps(t)["lock"]
	lock, extension := sweptCommands["lock"], sweptCommands["resolve"]
	check := strings.Replace(lock, "--upgrade", "--check", 1)
	for _, test := range []struct {
		name, command, fault, setting string
		wantAttempts                  int
	}{
		{"lock", lock, "503", "", 5},
		{"check", check, "503", "", 5},
		{"timeout", check, "hang", "", 2},
		{"after a timeout", check, "hang 503", "", 2},
		{"extension", extension, "503", "", 2},
		{"fetch", sweptCommands["mirror"], "503", "", 2},
		{"own setting", check, "503", "1", 2},
		{"own setting after a timeout", check, "hang", "3", 4},
		{"own setting in the extension", extension, "503", "2", 3},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Setenv("TF_REGISTRY_DISCOVERY_RETRY", test.setting)
			s.command = test.command
			got := s.run(t, func(reg *registry.Registry) {
				first, rest, isMixed := strings.Cut(test.fault, " ")
				if isMixed {
					reg.Host(host).FailNext(registry.EndpointDownload, 1, faults[first])
				}
				reg.Host(host).FailNext(registry.EndpointDownload, 100, faults[cmp.Or(rest, first)])
			})
			attempts, most := map[string]int{}, 0
			for _, request := range got.requests {
				attempts[request.Path]++
				most = max(most, attempts[request.Path])
			}
			if most != test.wantAttempts {
				t.Errorf("got the requests %v, want %d attempts\n%s", attempts, test.wantAttempts, got.output)
			}
		})
	}
}
