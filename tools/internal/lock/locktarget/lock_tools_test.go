package locktarget_test

import (
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
)

const (
	toolKey     = "tool/terraform/1.9.5/linux_amd64"
	selectedKey = "resolve/tool/terraform/~> 1.9"
)

// newToolWorkspace makes a workspace that wants terraform ~> 1.9, which is 1.9.5, and records it.
func newToolWorkspace(t *testing.T) (*workspace, option) {
	t.Helper()
	w := newWorkspace(t)
	w.manifest.Tools = []fact.Tool{{Name: "terraform", Version: "~> 1.9"}}
	w.reg.Tool("terraform").Version("1.9.5", four)
	key := w.reg.DefaultKey().Armored()
	signed := func(o *options) { o.ToolKey = key }
	w.wantRows(w.run(signed), "terraform 1.9.5 recorded")
	w.wantRequests(map[string]int{
		registry.EndpointIndex: 1, registry.EndpointSums: 1, registry.EndpointSignature: 1,
	})
	return w, signed
}

func upgradeTool(o *options) { o.upgrades = []string{"terraform"} }

// An upgrade selects the newest version that the constraint allows, and removes what is recorded about the old one.
func TestUpgradeTool(t *testing.T) {
	t.Parallel()
	for name, how := range map[string]option{"all": upgrade, "by name": upgradeTool} {
		w, signed := newToolWorkspace(t)
		base := w.commit()
		w.reg.Tool("terraform").Version("1.10.0", four)
		w.reg.Tool("terraform").Version("2.0.0", four)
		w.wantRows(w.run(signed), "terraform 1.9.5 verified")
		report := w.run(signed, how)
		w.wantRows(report, "terraform 1.10.0 recorded")
		const upgraded = "MODULE.bazel terraform 1.9.5 1.10.0"
		w.wantMoves(report, upgraded)
		facts := w.facts()
		if facts[toolKey] != nil || string(facts[selectedKey]) != `{"version":"1.10.0"}` || len(facts) != 5 {
			t.Errorf("%s: facts %s", name, fact.Encode(facts))
		}
		report = w.run(signed, checkSince(base))
		w.wantDifferences(report)
		w.wantMoves(report, upgraded) // a reviewer sees it
	}
}
