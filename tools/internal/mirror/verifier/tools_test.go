package verifier_test

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/verifier"
)

const (
	toolKey     = "tool/terraform/1.9.5/linux_amd64"
	selectedKey = "resolve/tool/terraform/~> 1.9"
)

// newToolWorkspace makes a workspace that wants terraform ~> 1.9, which is 1.9.5, and records it.
func newToolWorkspace(t *testing.T) *workspace {
	t.Helper()
	w := newWorkspace(t)
	w.manifest.Tools = []fact.Tool{{Name: "terraform", Version: "~> 1.9"}}
	w.terraform().Version("1.9.5", four)
	w.wantRows(w.run(withToolKey), "terraform 1.9.5 recorded")
	w.wantRequests(map[string]int{
		registry.EndpointIndex: 1, registry.EndpointSums: 1, registry.EndpointSignature: 1,
	})
	return w
}

// Whatever is edited in the facts about a tool is found, with a base and without.
func TestEditedToolFacts(t *testing.T) {
	t.Parallel()
	w := newToolWorkspace(t)
	base, good := w.commit(), w.facts()
	w.wantDifferences(w.run(withToolKey, check))
	w.reg.Reset()
	w.wantRows(w.run(withToolKey, checkSince(base)), "terraform 1.9.5 verified")
	w.wantRequests(map[string]int{})

	release := w.terraform().Version("1.9.5", nil)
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
			report := w.run(withToolKey, check)
			w.wantRows(report, "terraform 1.9.5 "+test.status)
			want := []string{test.key}
			if !test.differs {
				want = nil
			}
			w.wantDifferences(report, want...)
			w.wantDifferences(w.run(withToolKey, checkSince(base)), test.key)

			// Without --check it is repaired, unless that would take other content than recorded.
			w.run(withToolKey)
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
	w := newToolWorkspace(t)
	base, before := w.commit(), w.facts()
	release := w.terraform().Version("1.9.5", nil)
	release.Files("darwin_arm64", registry.File{Name: "terraform", Content: []byte("signed anew")})

	report := w.run(withToolKey, refresh)
	w.wantRows(report, "terraform 1.9.5 refused: content_changed")
	wantText(t, describe(report), "macOS", "2023", "bazel run //:providers_lock -- --upgrade=terraform")
	w.wantRows(w.run(withToolKey, upgrade), "terraform 1.9.5 refused: content_changed")
	if !maps.EqualFunc(w.facts(), before, fact.Same) {
		t.Error("the recorded hash is gone")
	}
	w.wantRows(w.run(withToolKey, upgradeOf("terraform")), "terraform 1.9.5 recorded")
	wantText(t, string(w.facts()["tool/terraform/1.9.5/darwin_arm64"]), release.SHA256("darwin_arm64"))
	w.wantDifferences(w.run(withToolKey, check))
	report = w.run(withToolKey, checkSince(base))
	w.wantDifferences(report)
	w.wantRows(report, "terraform 1.9.5 verified")
}

// What is recorded stays if the publisher does not answer. Without an own key, the fixture's is refused.
func TestToolFailure(t *testing.T) {
	t.Parallel()
	w := newToolWorkspace(t)
	before := w.facts()
	w.wantRows(w.run(), "terraform 1.9.5 refused: signer")
	w.reg.Host("releases.hashicorp.com").Fail("", registry.Fault{Status: 403})
	w.wantRows(w.run(withToolKey), "terraform 1.9.5 unavailable: unauthorized")
	if !maps.EqualFunc(w.facts(), before, fact.Same) {
		t.Error("facts are gone")
	}
}

func TestRowsOfTools(t *testing.T) {
	t.Parallel()
	stories{
		"a row has the checksums of the platforms with a package": func(w *workspace) {
			w.platforms(append([]string{"freebsd_amd64"}, four...)...)
			var sums []string
			for _, platform := range four {
				sums = append(sums, w.terraform().Version("1.9.5", nil).SHA256(platform))
			}
			slices.Sort(sums)
			var steps []string
			report := w.run(withToolKey, reportingSteps(func(text string) { steps = append(steps, text) }))
			w.wantWholeRows(report, verifier.Row{
				Source: "terraform", Version: "1.9.5", ZH: sums, Signer: publisher.Fingerprint(), Tier: fact.Community,
				Status: verifier.Recorded,
			})
			w.wantAsked(report, 1)
			w.wantMessages("steps", steps, []string{"terraform"})
			w.wantAsked(w.run(withToolKey, checkSince(w.commit())), 0)
		},
		"a failure names the constraint and the version": func(w *workspace) {
			w.manifest.Tools[0].Version = " ~> 1.9 "
			w.wantFailures(w.run(), "terraform (~> 1.9) 1.9.5: signer")
			w.manifest.Tools[0].Version = "~> 3.0"
			w.wantRows(w.run(withToolKey), "terraform  unavailable: no_matching_version")
		},
		"the URL of a tool is no secret": func(w *workspace) {
			address := w.terraform().Version("1.9.5", nil).URL("linux_amd64")
			w.replace(toolKey, address, "https://evil.example/a.zip")
			w.wantLines(w.run(withToolKey, check), `- download_url: "https://evil.example/a.zip"`, `+ download_url: "`+address+`"`)
		},
		"the next choice of a command repeats no request": func(w *workspace) {
			w.inOneCommand()
			w.run(withToolKey)
			w.reg.Reset()
			w.run(withToolKey)
			w.wantRequests(nil)
		},
		"the warnings about a signature are passed on": func(w *workspace) {
			expired := registry.NewKey(registry.KeyOptions{Created: time.Now().Add(-72 * time.Hour), Lifetime: 24 * time.Hour})
			w.terraform().Version("1.9.5", nil).Key(expired)
			w.wantWarnings(w.run(withOtherToolKey(expired)), expired.Fingerprint())
		},
	}.run(t, newToolWorkspace)
}
