//go:build unix

package roots

import (
	"regexp"
	"strings"

	"rules_tf_mirror/tests/fakes/forges"
)

// deployed is the branch that follows the checkout. Pull requests are for main, which stays at the first commit.
const deployed = "deployed"

// runner runs GitHub's and GitLab's jobs in one checkout, which keeps the local states between them.
type runner struct {
	monorepo
	api *forges.Server
}

func (r runner) service(setup string) forges.Runner {
	return forges.Runner{
		TB: r.TB, API: r.api, Dir: r.Dir, Env: r.Env, Branch: deployed, Cache: r.TempDir(), Checkout: r.checkout,
		// TestInstall and TestPipeline of tests/e2e fill a cache.
		Actions: map[string]string{forges.SetupAction: setup, "actions/cache/restore": `echo cache-hit=true >>"$GITHUB_OUTPUT"`},
	}
}

func (r runner) checkout() {
	r.sh(0, "git fetch -q --force --prune --prune-tags origin; rm -rf plans plans.gpg unsaved.gpg")
	r.sh(0, `git -C ../origin.git fetch -q --no-tags "$PWD" +HEAD:refs/heads/`+deployed) // its hook would refuse a push
}

// gitHub runs a job of the workflow in a file.
func (r runner) gitHub(file, name string, t forges.Trigger) forges.Result {
	setup := forges.ActionStep("choose_cache", nil) // the deployments add and delete roots without locking
	if file == testWorkflow {
		setup = forges.CheckSteps(nil)
	}
	return r.service(setup).GitHub(r.readSource(file), name, t)
}

// gitLab runs a job of the pipeline in a file.
func (r runner) gitLab(file, name string, t forges.Trigger) forges.Result {
	return r.service("").GitLab(r.readSource(file), name, t)
}

// cancelledOn returns a trigger whose job is cancelled when a file of the checkout appears.
func (r runner) cancelledOn(file string, t forges.Trigger) forges.Trigger {
	t.CancelOn = r.Path(file)
	return t
}

func forced(t forges.Trigger) forges.Trigger {
	t.IsForced = true
	return t
}

// wantPlanned compares the roots of the last plan job, as in "net=planned app=waiting".
func (r runner) wantPlanned(statuses string) {
	r.Helper()
	r.equal(r.decode(r.read("plans/summary.json")).statuses(), statuses)
}

// wantPending compares the pending roots of the record.
func (r runner) wantPending(labels ...string) {
	r.Helper()
	pending, _ := r.sh(0, "git -C ../origin.git show refs/applied/default:record.json | jq -r '.pending[]?'")
	r.equal(strings.Join(strings.Fields(pending), " "), strings.Join(labels, " "))
}

// deleted returns the roots that a job's summary reports as deleted.
func deleted(job forges.Result) (labels []string) {
	for _, match := range regexp.MustCompile(`<code>(//.+)</code> \| deleted`).FindAllStringSubmatch(job.Summary, -1) {
		labels = append(labels, match[1])
	}
	return labels
}
