package verifier_test

import (
	"maps"
	"slices"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/module"
)

const baseModule = host + "/acme/base/aws"

// list makes the calls of the manifest exact entries.
func (w *workspace) list(calls ...string) {
	w.call(calls...)
	for i := range w.manifest.Modules {
		w.manifest.Modules[i].Gathered, w.manifest.Modules[i].IsExact = true, true
	}
}

// withRanges has locked and committed ranges of widget and of net, which calls a range of base. Then it lists their exact versions.
func withRanges(t *testing.T) *workspace {
	w := newWorkspace(t, widget+":~> 1.0")
	publishBase := func(version string) {
		address := w.reg.Host("files.acme.dev").File("/base-"+version+".tar.gz", registry.Files{"main.tf": ""}.TarGz())
		w.reg.Host(host).Module("acme/base/aws").Version(version, address)
	}
	publishBase("1.0.0")
	w.publishModule("1.4.0", "module \"base\" {\n  source = \""+baseModule+"\"\n  version = \"~> 1.0\"\n}\n")
	w.call(netModule + " ~> 1.0")
	w.lockAndCommit()
	publishBase("1.1.0")
	w.want(widget + ":1.4.0")
	w.list(netModule+" 1.4.0", baseModule+" 1.0.0")
	w.reg.Reset()
	return w
}

func TestExactEntries(t *testing.T) {
	t.Parallel()
	stories{
		"they replace the ranges without a request, and change only selections": func(w *workspace) {
			want := w.facts()
			for key := range want {
				if fact.ParseKey(key).Topic == fact.SelectionTopic {
					delete(want, key)
				}
			}
			want.Set(netSelectionKey, fact.Selection{Version: "1.4.0"})
			want.Set(fact.ResolveModuleKey(baseModule, "1.0.0"), fact.Selection{Version: "1.0.0"})
			for range 2 {
				w.wantFailures(w.run())
				w.wantFacts(want)
			}
			w.wantPass(w.run(checkSince("HEAD")))
			w.wantRequests(nil)
			w.wantPass(w.run(check))
		},
		"a selection cannot lead to another version": func(w *workspace) {
			w.lockAndCommit()
			want := w.facts()
			w.edit(map[string]string{fact.ResolveModuleKey(baseModule, "1.0.0"): `{"version": "1.1.0"}`})
			if report := w.run(checkSince("HEAD")); len(report.Differences) != 1 {
				w.t.Errorf("want one difference:\n%s", describe(report))
			}
			w.run()
			w.wantFacts(want)
			w.wantRequests(nil)
		},
		"a hand-written call of the same version still has its nested calls": func(w *workspace) {
			w.list(netModule + " 1.4.0")
			w.manifest.Modules = append(w.manifest.Modules, fact.Module{Source: netModule, Version: "1.4.0"})
			w.run()
			if got := w.facts().Decision(fact.ResolveModuleKey(baseModule, "~> 1.0")); got != "1.0.0" {
				w.t.Errorf("the nested range selects %q", got)
			}
		},
		"only their own facts answer and decide them": func(w *workspace) {
			net := w.manifest.Modules[0]
			want := []string{netKey, netCallsKey, netSelectionKey}
			if got := module.RecordedKeys(w.facts(), w.manifest.Tool, net); !slices.Equal(got, want) {
				w.t.Errorf("recorded keys %q, want %q", got, want)
			}
			got, isComplete := module.DecidingKeys(w.facts(), w.manifest.Tool, []fact.Module{net})
			if !isComplete || !maps.Equal(got, map[string]bool{netSelectionKey: true}) {
				w.t.Errorf("deciding keys %v, complete: %v", got, isComplete)
			}
		},
	}.run(t, withRanges)
}
