package locktarget_test

import (
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
)

const (
	netModule = host + "/acme/net/aws"
	tagged    = "git::https://github.com/acme/base.git?ref=v1"
)

// withModules gives a workspace two remote modules.
func withModules(t *testing.T) (*workspace, *registry.Repository) {
	w := newWorkspace(t)
	for _, assignment := range w.reg.Env() { // for git
		name, value, _ := strings.Cut(assignment, "=")
		t.Setenv(name, value)
	}
	base := w.reg.Host("github.com").Repository("acme/base")
	base.Tag("v1", base.Commit(registry.Files{"main.tf": ""}))
	w.publishModule("1.4.0", registry.Files{"main.tf": ""})
	w.manifest.Modules = []fact.Module{{Source: netModule, Version: "~> 1.0"}, {Source: tagged}}
	return w, base
}

func (w *workspace) publishModule(version string, files registry.Files) {
	w.reg.Host(host).Module("acme/net/aws").Version(version, "").Archive(files.TarGz(), 0)
}

// Modules are recorded, compared and upgraded as providers are.
func TestModules(t *testing.T) {
	w, base := withModules(t)
	w.wantRows(w.run(), "aws 1.4.0 recorded", "base.git?ref=v1 "+commitOf(w, tagged)+" recorded")
	w.wantDifferences(w.run(check))
	w.commit()
	w.publishModule("1.5.0", registry.Files{"main.tf": ""})
	w.wantDifferences(w.run(check))
	w.reg.Reset()
	w.wantDifferences(w.run(checkSince("HEAD")))
	w.wantRequests(map[string]int{})

	w.wantMoves(w.run(upgradeOf(netModule)), "MODULE.bazel "+netModule+" 1.4.0 1.5.0")

	// A tag moves. Who wants the new commit names the module.
	old := commitOf(w, tagged)
	now := base.Commit(registry.Files{"main.tf": "# other"})
	base.Tag("v1", now)
	for _, o := range []option{check, func(o *options) { o.Refresh = true }} {
		report := w.run(o)
		w.wantRows(report, "aws 1.5.0 verified", "base.git?ref=v1  refused: content_changed")
		wantText(t, describe(report), "recorded: commit "+old, "now:      commit "+now)
	}
	w.wantMoves(w.run(upgradeOf(tagged)), tagged+" "+old+" "+now)

	// An archive that is only packed anew has another hash, which the lock target renews.
	base.Compression(1)
	w.wantDifferences(w.run(check), fact.ModulePackageKey(tagged))
	w.run()
	w.wantDifferences(w.run(check))

	// An edited fact, and one that nothing needs.
	w.edit(map[string]string{fact.ModulePackageKey(netModule + "/1.5.0"): ""})
	w.wantDifferences(w.run(check), fact.ModulePackageKey(netModule+"/1.5.0"))
	w.run()
	w.manifest.Modules = w.manifest.Modules[:1]
	w.wantDifferences(w.run(check), fact.ModuleCallsKey(tagged, ""), fact.ModulePackageKey(tagged))
	w.run()
	w.wantDifferences(w.run(check))
}

func commitOf(w *workspace, name string) string {
	w.t.Helper()
	p, _, err := w.facts().ModulePackage(name)
	w.must(err)
	return p.Commit
}
