package e2e

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tests/harness/workspace"
)

// One lockfile goes from one release of Bazel to another, which has its own lockfile format, and back. Selections and
// signers survive, and the registry is not queried again.
func TestLockfileAcrossReleases(t *testing.T) {
	t.Parallel()
	otherBazel := testtools.Optional(t, "OTHER_BAZEL")
	p := newProject(t, workspace.Module{Mirror: []string{"acme/null:3.2.1", acmeHost + "/acme/widget:~> 1.4"}})
	p.lock(0, nil)
	p.pass("build", mirror)
	p.pass("build", syncTarget)
	base := p.commitAbove()
	facts, firstLockfile := p.facts(), p.lockfile()

	// A selection that started anew would take this release, and trust its key.
	otherKey := registry.NewKey(registry.KeyOptions{Name: "Another Publisher", Created: time.Now().Add(-time.Hour)})
	p.reg.Host(acmeHost).Provider("acme/widget").Version("1.5.0", defaultPlatforms).Key(otherKey)

	var lockfiles []string
	for _, release := range []struct{ name, bazel string }{{"there", otherBazel}, {"back", p.ws.Bazel}} {
		p.newOutputBase(release.name)
		p.ws.Bazel = release.bazel
		p.reg.Reset()
		p.pass("build", syncTarget)
		p.pass("run", "--lockfile_mode=off", "//:providers_lock", "--", "--check", "--base="+base)
		p.pass("build", "--lockfile_mode=error", mirror)
		p.selected(acmeHost+"/acme/widget", "1.4.0")
		p.wantSilence()
		if diff := cmp.Diff(facts, p.facts()); diff != "" {
			t.Errorf("%s: the facts changed (-before +after):\n%s", release.name, diff)
		}
		lockfiles = append(lockfiles, p.lockfile())
	}
	if slices.Index(lockfiles, firstLockfile) != 1 {
		t.Errorf("want another format there, and the first lockfile back:\n%s\nthere and back:\n%s", firstLockfile, lockfiles)
	}
	p.lock(4, []string{otherKey.Fingerprint()}, "--upgrade")
}
