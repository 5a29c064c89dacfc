package starlark_test

import (
	"encoding/json"
	"maps"
	"testing"

	fakes "rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/starlark/fakebazel"
)

const netLineKey = "module/resolve/" + netSource + "/5.8.1"

var netLine = m{"package": "acme/net/aws//sub", "version": "5.8.1"}

func withLines(lines ...any) fakebazel.Files {
	text, _ := json.Marshal(lines)
	return fakebazel.Files{"/ws/providers.json": string(text)}
}

// The module calls a Git source that has neither a line nor facts. Its selection is implied, whatever the lockfile says.
func TestGeneratedLinesAskNobody(t *testing.T) {
	t.Parallel()
	want := recorded("registry.terraform.io/hashicorp/random", "3.3.2")
	maps.Copy(want, moduleFacts())
	delete(want, "module/package/"+baseSource)
	want[netLineKey] = m{"version": "5.8.1"}
	for name, selection := range map[string]any{"recorded": want[netLineKey], "missing": nil, "edited": m{"version": "5.9.0"}} {
		facts := maps.Clone(want)
		if facts[netLineKey] = selection; selection == nil {
			delete(facts, netLineKey)
		}
		files := withLines(m{"provider": "hashicorp/random", "version": "3.3.2"}, netLine)
		e := (&evaluation{t: t, tag: m{"platforms": twoPlatforms}, facts: facts, files: files}).run()
		same(t, name+": processes and messages", 0, len(e.ctx.Executed)+len(e.interpreter.Printed))
		same(t, name+": facts", want, e.newFacts())
		same(t, name+": packages", 1, len(e.hub()["modules"].(l)))
		manifest := e.hub()["manifest"].(m)
		same(t, name+": modules", any(l{m{"exact": true, "gathered": true, "source": "acme/net/aws//sub", "version": "5.8.1"}}),
			manifest["modules"])
		same(t, name+": providers",
			any(l{m{"gathered": true, "selected": "3.3.2", "source": "registry.terraform.io/hashicorp/random", "version": "3.3.2"}}),
			manifest["providers"])
	}
}

func TestTagBesideItsLineKeepsItsNestedCalls(t *testing.T) {
	t.Parallel()
	facts, tag := moduleFacts(), m{"source": netLine["package"], "version": "5.8.1"}
	facts[netLineKey] = m{"version": "5.8.1"}
	e := (&evaluation{t: t, modules: withModule(tag), facts: facts, files: withLines(netLine)}).run()
	same(t, "packages", 2, len(e.hub()["modules"].(l)))
	same(t, "manifest", any(l{tag}), e.hub()["manifest"].(m)["modules"])
}

func TestLinesOfABranchGetTheirCommits(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	c.tags = map[string][]m{"download": {{"platforms": l{"linux_amd64"}}}}
	repository := c.reg.Host("git.acme.dev").Repository("acme/base")
	branch := "git::" + repository.URL() + "?ref=main"
	var commits l
	for _, text := range []string{"# 1", "# 2", "# 3"} {
		commits = append(commits, repository.Commit(fakes.Files{"main.tf": text + "\n" + `module "a" { source = "acme/unlisted/aws" }`}))
	}
	c.writeJSON("providers.json", l{
		m{"locked": "module/package/" + branch, "commit": commits[0]},
		m{"package": branch}, m{"package": branch + "&locked_commit=" + commits[1].(string)},
	})
	served := func(e *evaluation) (found l) {
		for _, module := range e.hub()["modules"].(l) {
			found = append(found, module.(m)["fact"].(m)["commit"])
		}
		return found
	}
	old := c.evaluation()
	old.noFacts = true
	same(t, "on a Bazel without facts", commits[:2], served(old.run()))
	e := c.evaluate()
	same(t, "without a lockfile", commits[:2], served(e))
	same(t, "facts", 4, len(e.newFacts()))
	c.record(e.newFacts())
	same(t, "processes with complete facts", 0, len(c.evaluateLocked().ctx.Executed))
}

// The lock target replaces generated entries with its own, so those of a dependency must not look generated.
func TestLinesOfADependencyAreHandWritten(t *testing.T) {
	t.Parallel()
	const label = "@@dep+//:providers.json"
	source := "git::https://github.com/acme/base.git//x?ref=v1"
	e := (&evaluation{
		t: t, facts: moduleFacts(), labels: map[string]string{label: "/dep/providers.json"},
		files: fakebazel.Files{"/dep/providers.json": `[{"package": "` + source + "&locked_commit=" + sha("a") + `"}]`},
		modules: []fakebazel.Module{
			{Name: "ws", Root: true}, {Name: "dep", Tags: map[string][]m{"download": {{"mirror_json": fakebazel.Label(label)}}}},
		},
	}).run()
	same(t, "manifest", any(l{m{"source": source}}), e.hub()["manifest"].(m)["modules"])
}
