package main

import (
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
)

// These tests pass the name of a module where a flag takes a source.

func TestNameOfARegistryModule(t *testing.T) {
	w := newTrialTeam(t, "main.tf", needs("widget", "~> 1.0", "net", "~> 1.0")+localBackend)
	w.relock("--upgrade=net", "--root=dev")
	w.expect("dev", "net:1.1.0 widget:1.0.0")
	w.expect("prod", "net:1.0.0 widget:1.0.0")
	w.expectSame("--why", w.lock(0, "--why="+sourceNamed("net")), w.lock(0, "--why=net"))
	w.expectMentions(w.lock(codeInput, "--upgrade=acme/net"), map[string]int{"--upgrade=" + sourceNamed("net"): 1})
	w.relock("--upgrade=net:1.0.0")
	w.expect("dev", "net:1.0.0 widget:1.0.0")

	publish := func(name string) string {
		for _, version := range []string{"1.0.0", "1.1.0"} {
			w.reg.Host(host).Module(name).Version(version, "").Archive(registry.Files{"main.tf": "# " + version}.TarGz(), 0)
		}
		return host + "/" + name
	}
	otherNet, widget := publish("other/net/aws"), publish("acme/widget/aws")
	w.write("qa/main.tf", moduletest.Call("a", otherNet, "1.0.0")+moduletest.Call("b", widget, "1.0.0")+localBackend)
	w.relock()
	w.replace("qa/main.tf", `"1.0.0"`, `"~> 1.0"`)
	for _, flag := range []string{"--upgrade=", "--why="} {
		w.expectMentions(w.lock(codeInput, flag+"net"), map[string]int{flag + sourceNamed("net"): 1, flag + otherNet: 1})
	}
	w.expectMentions(w.relock("--upgrade=widget")+w.lock(0, "--why=widget"), map[string]int{widget: 0})
	w.expect("dev", "net:1.0.0 widget:1.1.0")
}

func TestNameOfARepository(t *testing.T) {
	w := newBranchTeam(t, "dev")
	w.callRef("qa", "v1.0.0")
	w.lockAndCommit()
	middle := w.advance("middle")
	w.advance("new")
	w.lock(0, "--upgrade=shared", "--root=dev")
	w.expectSame("the commit of dev", "new", w.inRuns("dev"))
	w.expectSame("the commit of prod", "old", w.inRuns("prod"))
	w.lock(0, "--upgrade=shared:"+middle[:12], "--root=prod")
	w.expectSame("the commit of prod", "middle", w.inRuns("prod"))
	w.expectMentions(w.lock(0, "--why=shared"), map[string]int{"used by": 3})

	w.callRef("qa", "v1")
	w.lock(0)
	w.expectMentions(w.lock(codeInput, "--upgrade=shared"), map[string]int{sourceAt("main"): 1, sourceAt("v1"): 1})
}

// The full source accepts the new commit of a tag. A name, which is typed without that in mind, must not.
func TestNameAcceptsNoMovedTag(t *testing.T) {
	w := newGitTeam(t)
	w.adopt("v1.0.0")
	w.repository.TagAnnotated("v1.0.0", w.push("second"))
	w.expectMentions(w.lock(codeInput, "--upgrade=shared"), map[string]int{"--why=" + sharedRepository: 1, "ref=": 0})
	w.expectSame("the commit", w.first, w.locked().Commit)
}
