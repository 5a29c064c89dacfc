package main

import (
	"net/http"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
)

// newSplitBranchTeam has committed that dev is ahead of prod. The branch has moved on since.
func newSplitBranchTeam(t *testing.T) *branchTeam {
	w := newBranchTeam(t, "dev")
	w.advance("tried")
	w.lock(0, "--upgrade="+w.source, "--root=//dev")
	w.commit()
	w.advance("untried")
	return w
}

func (w *branchTeam) dropCall(dir string) {
	w.write(dir+"/main.tf", localBackend)
	w.lock(0)
	w.commit()
}

func TestRestoredCallOfABranchGetsTheTip(t *testing.T) {
	testtools.Long(t)
	t.Parallel()
	for name, away := range map[string][]string{"dev": {"dev"}, "prod": {"prod"}, "all callers": {"dev", "prod"}} {
		t.Run(name, func(t *testing.T) {
			w := newSplitBranchTeam(t)
			for _, dir := range away {
				w.dropCall(dir)
			}
			for _, dir := range away {
				w.callRef(dir, "main")
			}
			w.lock(0)
			w.gate(0)
			want := map[string]string{"dev": "dev:untried prod:old", "prod": "dev:tried prod:untried", "all callers": "dev:untried prod:untried"}
			w.expectCommits(want[name])
		})
	}
}

func TestRestoredCallWaitsForItsServer(t *testing.T) {
	testtools.Long(t)
	w := newSplitBranchTeam(t)
	w.dropCall("dev")
	w.callRef("dev", "main")
	w.reg.Host("github.com").FailNext(registry.EndpointGit, 1, registry.Fault{Status: http.StatusForbidden})
	w.lock(codeNetwork)
	w.lock(0)
	w.expectCommits("dev:untried prod:old")
}

func TestUndoneTrialCanGetItsCommitBack(t *testing.T) {
	testtools.Long(t)
	w := newBranchTeam(t, "dev")
	committed, old := w.stored(), w.locked().Commit
	w.repository.Branch("work", w.advance("untried"))
	w.callRef("prod", "work")
	w.lock(0)
	w.callRef("prod", "main")
	w.expectMentions(w.gate(codeDifference), map[string]int{"work → main": 1})
	w.lock(0)
	w.expectCommits("dev:old prod:untried")
	w.lock(0, "--upgrade="+w.source+":"+old, "--root=//prod")
	w.expectCommits("dev:old prod:old")
	w.lock(0, "--prune")
	w.expectSame("files", committed, w.stored())
}
