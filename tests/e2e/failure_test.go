package e2e

import (
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/workspace"
)

// A registry that fails spoils only what uses it, and is asked again by the next command. One that does not answer
// delays builds by two attempts, of ten seconds at most.
func TestFailures(t *testing.T) {
	t.Parallel()
	p := newProject(t, workspace.Module{Mirror: []string{"acme/null:3.2.1"}, Register: true})
	p.writeHello()
	p.pass("build", "//hello") // starts the server and builds the helper

	host := p.reg.Host(acmeHost).Fail("", registry.Fault{Hang: true})
	p.replace("MODULE.bazel", `"acme/null:3.2.1",`, `"acme/null:3.2.1", "registry.acme.dev/acme/widget:~> 1.4",`)
	p.reg.Reset()
	result := p.pass("build", "//hello")
	// TestSilence in support/client checks the duration of these attempts, with a fake clock.
	attempts := p.reg.Select(registry.Filter{Host: acmeHost, NotEndpoint: registry.EndpointConnect})
	if len(attempts) != 2 {
		t.Errorf("a silent registry delays a build that does not need it: got %+v, want two attempts", attempts)
	}
	if n := strings.Count(result.Stderr, "WARNING: "); n != 1 {
		t.Errorf("%d warnings, want one: %s", n, result)
	}

	host.Recover().Fail("", registry.Fault{Status: 403})
	p.pass("build", "@tf_toolchains//:registry.terraform.io/acme/null/3.2.1")
	p.fail([]string{"registry.acme.dev/acme/widget:~> 1.4"}, "build", mirror)
	p.fail([]string{"widget:~> 1.4 failed to resolve earlier", "MODULE.bazel.lock is no longer"},
		"build", "--lockfile_mode=error", "//hello")
	for key := range p.facts() {
		if strings.Contains(key, "acme/widget") && !strings.HasPrefix(key, "retry/") {
			t.Errorf("a failed entry has the fact %s", key)
		}
	}

	host.Recover()
	p.reg.Reset()
	p.pass("build", mirror)
	p.wantRequests(map[string]int{
		registry.EndpointDiscovery: 1, registry.EndpointVersions: 1, registry.EndpointDownload: 5,
		registry.EndpointSums: 1, registry.EndpointSignature: 1, registry.EndpointZip: 1,
	})
	p.pass("build", "--lockfile_mode=error", mirror)
	if strings.Contains(p.lockfile(), "retry/") {
		t.Errorf("the lockfile still has a failure:\n%s", p.lockfile())
	}

	// A version without a package for a platform fails the mirror of that platform, unless the platform is optional.
	old := host.Provider("acme/old")
	old.Version("2.0.0", defaultPlatforms)
	old.Version("2.1.0", registry.Platforms("linux_amd64", "linux_arm64", "darwin_amd64", "windows_amd64"))
	p.replace("MODULE.bazel", `"acme/null:3.2.1",`, `"acme/null:3.2.1", "registry.acme.dev/acme/old:~> 2.0",`)
	result = p.pass("build", "@tf_toolchains//:mirror_windows_amd64")
	if !strings.Contains(result.Stderr, "no package for darwin_arm64; the newest version that has one is 2.0.0") {
		t.Errorf("want a warning about the missing package: %s", result)
	}
	const target = "@tf_toolchains//:mirror_darwin_arm64"
	p.fail([]string{"registry.acme.dev/acme/old 2.1.0 for darwin_arm64"}, "build", target)
	p.setAttribute(`optional_platforms = ["darwin_arm64"]`)
	p.pass("build", target)
	p.pass("build", "--nobuild", "@tf_toolchains//:all") // targets that cannot be built are not among all
}
