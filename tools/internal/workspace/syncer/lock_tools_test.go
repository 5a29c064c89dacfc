package syncer_test

import (
	"maps"
	"strings"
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

// Whatever is edited in the facts about a tool is found, with a base and without.
func TestEditedToolFacts(t *testing.T) {
	t.Parallel()
	w, signed := newToolWorkspace(t)
	base, good := w.commit(), w.facts()
	w.wantDifferences(w.run(signed, check))
	w.reg.Reset()
	w.wantRows(w.run(signed, checkSince(base)), "terraform 1.9.5 verified")
	w.wantRequests(map[string]int{})

	release := w.reg.Tool("terraform").Version("1.9.5", nil)
	recorded, sha := string(good[toolKey]), release.SHA256("linux_amd64")
	forged := strings.Repeat("e", 64)
	replaced := func(old, new string) string { return strings.ReplaceAll(recorded, old, new) }
	for name, test := range map[string]struct {
		key, value string
		status     string // without a base
		differs    bool   // without a base
	}{
		"hash":        {toolKey, replaced(sha, forged), "refused: content_changed", false},
		"other file":  {toolKey, replaced(sha, release.SHA256("linux_arm64")), "refused: content_changed", false},
		"address":     {toolKey, replaced("releases.hashicorp.com", "evil.example"), "recorded", true},
		"tier":        {toolKey, replaced("community", "official"), "recorded", true},
		"hash, tier":  {toolKey, strings.ReplaceAll(replaced("community", "official"), sha, forged), "recorded", true},
		"unavailable": {toolKey, `{"unavailable":true}`, "recorded", true},
		"malformed":   {toolKey, `{"sha256":"x"}`, "unavailable: response", false},
		"for later":   {"tool/terraform/1.9.6/linux_amd64", recorded, "verified", true},
	} {
		t.Run(name, func(t *testing.T) {
			w.record(maps.Clone(good))
			w.edit(map[string]string{test.key: test.value})
			report := w.run(signed, check)
			w.wantRows(report, "terraform 1.9.5 "+test.status)
			want := []string{test.key}
			if !test.differs {
				want = nil
			}
			w.wantDifferences(report, want...)
			w.wantDifferences(w.run(signed, checkSince(base)), test.key)

			// Without --check it is repaired, unless that would take other content than recorded.
			w.run(signed)
			if repaired := maps.EqualFunc(w.facts(), good, fact.Same); repaired != test.differs {
				t.Errorf("repaired: %t", repaired)
			}
		})
	}
}

// HashiCorp has replaced packages for macOS. The recorded hash stays until somebody asks for an upgrade of terraform by
// name. A check of that change believes the publisher.
func TestReplacedTool(t *testing.T) {
	t.Parallel()
	w, signed := newToolWorkspace(t)
	base, before := w.commit(), w.facts()
	release := w.reg.Tool("terraform").Version("1.9.5", nil)
	release.Files("darwin_arm64", registry.File{Name: "terraform", Content: []byte("signed anew")})

	report := w.run(signed)
	w.wantRows(report, "terraform 1.9.5 refused: content_changed")
	wantText(t, describe(report), "macOS", "2023", "bazel run //:providers_lock -- --upgrade=terraform")
	w.wantRows(w.run(signed, upgrade), "terraform 1.9.5 refused: content_changed")
	if !maps.EqualFunc(w.facts(), before, fact.Same) {
		t.Error("the recorded hash is gone")
	}
	w.wantRows(w.run(signed, upgradeTool), "terraform 1.9.5 recorded")
	wantText(t, string(w.facts()["tool/terraform/1.9.5/darwin_arm64"]), release.SHA256("darwin_arm64"))
	w.wantDifferences(w.run(signed, check))
	report = w.run(signed, checkSince(base))
	w.wantDifferences(report)
	w.wantRows(report, "terraform 1.9.5 verified")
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

// What is recorded stays if the publisher does not answer. Without an own key, the fixture's is refused.
func TestToolFailure(t *testing.T) {
	t.Parallel()
	w, signed := newToolWorkspace(t)
	before := w.facts()
	w.wantRows(w.run(), "terraform 1.9.5 refused: signer")
	w.reg.Host("releases.hashicorp.com").Fail("", registry.Fault{Status: 403})
	w.wantRows(w.run(signed), "terraform 1.9.5 unavailable: unauthorized")
	if !maps.EqualFunc(w.facts(), before, fact.Same) {
		t.Error("facts are gone")
	}
}
