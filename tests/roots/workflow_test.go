//go:build unix

package roots

import (
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"go.yaml.in/yaml/v4"

	"rules_tf_mirror/tests/fakes/forges"
	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tests/harness/testtools"
)

const (
	testWorkflow   = exampleDir + "/.github/workflows/test.yaml"
	deployWorkflow = exampleDir + "/.github/workflows/deploy.yaml"
	// tagWorkflow is the last deployment workflow that kept its record in a tag. Users have copies of it.
	tagWorkflow = "testdata/deploy-with-tag.yaml"
)

var (
	push          = trigger{event: "push"}
	pullRequest   = trigger{event: "pull_request"}
	emptyDispatch = trigger{event: "workflow_dispatch"}

	approved = forges.State{
		Rules: []string{"required_reviewers"}, Reviews: []forges.Review{{State: "approved", Environment: "production", User: forges.Reviewer}},
	}
)

func TestWorkflowSyntax(t *testing.T) {
	testtools.DependOn(t, "tests/cmd/actionlint", "e2e/example/.github")
	cmd := exec.CommandContext(t.Context(), "go", "run", "-modfile=../cmd/actionlint/go.mod", "github.com/rhysd/actionlint/cmd/actionlint",
		testWorkflow, deployWorkflow)
	cmd.Env = isolate.UserEnviron()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	m := monorepo{TB: t}
	if lines := strings.Count(m.readSource(deployWorkflow), "\n"); lines > 80 {
		t.Errorf("deploy.yaml has %d lines. Move logic into `roots ci`, where users need not maintain it", lines)
	}
}

// A commit that a workflow has pushed starts no run, so a person has to be able to start one.
func TestDispatchWithoutInputsPlans(t *testing.T) {
	r := runner{TB: t}
	var w struct {
		On struct {
			Dispatch struct {
				Inputs map[string]struct{ Required bool }
			} `yaml:"workflow_dispatch"`
		}
		Jobs map[string]struct{ If string }
	}
	r.must(yaml.Unmarshal([]byte(r.readSource(deployWorkflow)), &w))
	r.equal(w.On.Dispatch.Inputs, map[string]struct{ Required bool }{"run": {}, "plans": {}})
	r.equal(r.holds(w.Jobs["plan"].If, emptyDispatch, succeeded), true)
	r.equal(r.holds(w.Jobs["apply"].If, emptyDispatch, succeeded), false)
}

// testWorkflows follows a team from the workflow with the tag to today's, to GitLab, and back.
func testWorkflows(m monorepo) {
	for _, tool := range []string{"gpg", "jq"} {
		if _, err := exec.LookPath(tool); err != nil || runtime.GOOS != "linux" {
			m.Skip("the workflows need Linux and " + tool)
		}
	}
	m.Cleanup(func() { m.sh(0, "gpgconf --kill all") })
	m.sh(0, "git init -q --bare ../origin.git; git remote add origin ../origin.git; git push -q origin HEAD:refs/heads/main")
	// As GitHub does once the workflows of all branches differ from those of the commit.
	testtools.WriteScript(m.TB, m.top+"/origin.git/hooks/update", "#!/bin/sh\n! git cat-file -e \"$3:.github/workflows\" 2>/dev/null\n")
	testtools.WriteScript(m.TB, m.top+"/bin/sudo", "#!/bin/sh\n") // a test must not change the kernel's settings
	r := runner{m, forges.Start(m.TB, forges.State{})}

	checkMergeQueue(r)
	checkSwitchDuringApply(r)
	checkMissingApproval(r)
	checkPreview(r)
	checkCancellation(r)
	checkRerun(r)
	checkGitLab(r)
	checkSwitchBack(r)
}

// checkMergeQueue runs the tests on a merge commit that no branch of the checkout has.
func checkMergeQueue(r runner) {
	r.sh(0, `git checkout -q "$(git commit-tree -m queued -p HEAD -p "$(git commit-tree -m change -p HEAD HEAD^{tree})" HEAD^{tree})"`)
	r.gitHub(testWorkflow, "test", trigger{event: "merge_group"}).want(succeeded)
	r.sh(0, "git checkout -q -")
	cached := regexp.MustCompile(`~/\.cache/bazel-downloads\S*`).FindString(r.readSource(deployWorkflow)) // the setup action saves the same
	r.equal(cached != "", true)
	r.sh(0, `find `+cached+` -type f -exec cmp -s {} ../random.zip \; -print | grep -q .`)
	r.sh(1, "find "+cached+" | grep terraform-provider")
}

// checkSwitchDuringApply leaves an incomplete apply and an unsaved state of the earlier workflow to today's.
func checkSwitchDuringApply(r runner) {
	// The first run plans all roots. The app waits for the database, so its plans need a second review.
	r.gitHub(tagWorkflow, "plan", push).want(succeeded, "db:dev</code> | planned", "app:prod</code> | waiting")
	r.write("rejected/errored.tf.tfstate", `{"version": 4, "serial": 3, "lineage": "only-on-the-runner", "resources": [],
		"outputs": {"id": {"type": "string", "value": "recovered"}}}`)
	r.gitHub(tagWorkflow, "apply", push).want(failed)
	r.sh(0, "rm -r rejected")

	r.gitHub(deployWorkflow, "plan", push).want(failed, "ci recover")
	r.sh(0, "test ! -e plans")
	r.root("rejected", "", "", "")
	commands, _ := r.sh(0, "PLAN_KEY="+planKey+" bazel run "+target+" -- ci recover")
	r.sh(0, commands)
	r.sh(0, "grep recovered rejected/terraform.tfstate; test ! -e rejected/errored.tf.tfstate; rm -r rejected")
}

// checkMissingApproval deploys in a repository whose environment is missing.
func checkMissingApproval(r runner) {
	plan := r.gitHub(deployWorkflow, "plan", push).want(succeeded, "db:dev</code> | unchanged", "app:prod</code> | planned", "-f plans=")
	r.gitHub(deployWorkflow, "apply", trigger{event: "push", outputs: plan.outputs}).want(skipped)
	r.gitHub(deployWorkflow, "apply", trigger{event: "push", isForced: true}).want(failed)
	r.sh(1, "cat stacks/app/*.tfstate | grep terraform_data")

	approval := func(plan jobResult) trigger {
		return trigger{event: "workflow_dispatch", plans: regexp.MustCompile(`-f plans=(\w+)`).FindStringSubmatch(plan.summary)[1]}
	}
	r.sh(0, "git commit -q --allow-empty -m 'Release [skip ci]'")
	r.gitHub(deployWorkflow, "apply", approval(plan)).want(failed, "another commit")
	plan = r.gitHub(deployWorkflow, "plan", emptyDispatch).want(succeeded, "app:prod</code> | planned")
	r.gitHub(deployWorkflow, "plan", approval(plan)).want(skipped)
	r.gitHub(deployWorkflow, "apply", approval(plan)).want(succeeded)
	r.sh(0, "grep terraform_data stacks/app/prod.tfstate; git -C ../origin.git show refs/applied/default:record.json | grep app/prod.tfstate")

	// A push that affects no root needs no approval.
	r.api.Set(approved)
	r.sh(0, "git commit -q --allow-empty -m nothing")
	r.equal(r.gitHub(deployWorkflow, "plan", push).want(succeeded, "--all").outputs, "")
	r.gitHub(deployWorkflow, "plan", emptyDispatch).want(succeeded, "db:dev</code> | unchanged", "app:prod</code> | unchanged")
}

// checkPreview previews a deleted stack, an invalid variable, and a change to a state that an apply has locked.
func checkPreview(r runner) {
	state, err := os.OpenFile(r.Path("stacks/db/prod.tfstate"), os.O_RDWR, 0)
	r.must(err)
	defer state.Close()
	r.must(syscall.FcntlFlock(state.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_WRLCK}))
	preview := func(texts ...string) {
		job := r.gitHub(deployWorkflow, "plan", pullRequest).want(failed, texts...)
		r.equal(len(r.api.Comments()), 1)
		r.equal(strings.Contains(r.api.Comments()[0].Body, strings.TrimSpace(job.summary)), true)
	}
	r.sh(0, "git rm -rq stacks/app")
	r.replace("stacks/db/dev.tfvars", `"dev"`, `"staging"`)
	r.replace("stacks/db/prod.tfvars", "east", "west")
	preview("app:prod</code> | deleted", "db:dev</code> | plan failed", "db:prod</code> | planned", "Invalid value for variable")
	r.write("stacks/db/BUILD.bazel", "invalid(")
	preview("Planning failed")
	r.sh(0, "git reset -q --hard")
}

// slowRoot has a provisioner that hangs the first time. It writes its environment.
var slowRoot = provisioner("test -e started || { env > env; mv env started; exec sleep 300; }")

func localBackend(path string) string {
	return "terraform {\n  backend \"local\" { path = \"" + path + "\" }\n}\n"
}

func (r runner) wantInterrupted(dir string) {
	r.sh(0, "cd "+dir+"; grep tainted *.tfstate; test ! -e .*.lock.info; test ! -e ../unsaved.gpg")
	r.sh(1, "grep -e "+planKey+" -e "+forges.Token+" "+dir+"/started")
}

// checkCancellation cancels the apply of a new root, which is the only one that differs from the record.
func checkCancellation(r runner) {
	r.root("slow", slowRoot, "", "")
	r.write("slow/backend.tf", localBackend("first.tfstate")) // as with a remote one, terraform will not find this state after a change
	r.sh(0, "git add slow; git rm -rq stacks/app stacks/db; git commit -qm slow")
	plan := r.gitHub(deployWorkflow, "plan", push).want(succeeded, "slow:tf</code> | planned")
	r.equal(len(plan.deleted()), 4)
	r.gitHub(deployWorkflow, "apply", trigger{event: "push", outputs: plan.outputs, cancelOn: "slow/started"}).want(cancelled)
	r.wantInterrupted("slow")

	// A re-run of the apply job alone has the plans of before.
	r.gitHub(deployWorkflow, "apply", trigger{event: "push", outputs: plan.outputs}).want(failed, "an apply has started since")
}

// checkRerun follows the cancelled apply. No base is left to compare with, and a force push removes its commit too.
func checkRerun(r runner) {
	r.write("slow/backend.tf", localBackend("elsewhere.tfstate"))
	r.sh(0, "rm -rf .bazel-tf slow/.terraform; git add slow/backend.tf; git commit -q --amend -m 'Move the state'")
	plan := r.gitHub(deployWorkflow, "plan", push).
		want(failed, "first.tfstate (workspace default)</code> | <code>//slow:tf</code> | <code>//slow:tf")
	r.equal(plan.deleted(), []string{"//stacks/app:dev", "//stacks/app:prod", "//stacks/db:dev", "//stacks/db:prod"})
	r.sh(0, "test ! -e plans.gpg")
}

// checkGitLab previews, refuses a job that is not manual or lacks the ID, cancels an apply, and completes it in another pipeline.
func checkGitLab(r runner) {
	r.api.Set(forges.State{})
	r.sh(0, "git rm -rq slow; git commit -qm 'Delete slow'")
	r.root("late", slowRoot, "", `abandoned_states = ["slow/first.tfstate"]`) // or the record makes it a renamed slow
	r.sh(0, "git add late; git commit -qm late")
	r.gitLab("preview", pullRequest).want(succeeded, "late:tf</code> | planned")
	r.equal(len(r.api.Comments()), 1)

	approval := func(plan jobResult) trigger {
		return trigger{event: "push", plans: regexp.MustCompile(`PLANS_ID=(\w+)`).FindStringSubmatch(plan.log)[1]}
	}
	plan := r.gitLab("plan", push).want(succeeded, "late:tf</code> | planned", "slow:tf</code> | deleted")
	r.gitLab("apply", trigger{event: "push", plans: approval(plan).plans, isForced: true}).want(failed)
	r.gitLab("apply", push).want(failed)
	r.sh(0, "test ! -e late/started")
	r.gitLab("apply", trigger{event: "push", plans: approval(plan).plans, cancelOn: "late/started"}).want(cancelled)
	r.wantInterrupted("late")

	plan = r.gitLab("plan", push).want(succeeded, "late:tf</code> | planned")
	r.equal(len(plan.deleted()), 5)
	r.gitLab("apply", approval(plan)).want(succeeded)
	r.sh(1, "grep tainted late/terraform.tfstate")
	r.sh(1, "git -C ../origin.git show refs/applied/default:record.json | grep //slow")

	r.sh(0, "rm late/started") // an untracked file affects its root
	r.equal(strings.Contains(r.gitLab("plan", push).want(succeeded).summary, "late:tf"), false)
	r.gitLab("plan", emptyDispatch).want(succeeded, "late:tf</code> | unchanged")
}

// checkSwitchBack runs the earlier workflow again. The tag is gone, so it plans every root.
func checkSwitchBack(r runner) {
	plan := r.gitHub(tagWorkflow, "plan", push).want(succeeded, "late:tf</code> | unchanged")
	r.gitHub(tagWorkflow, "apply", trigger{event: "push", outputs: plan.outputs}).want(succeeded)
	tag, _ := r.sh(0, "git -C ../origin.git tag --list applied --format='%(subject)'")
	head, _ := r.sh(0, "git rev-parse HEAD")
	r.equal(tag, head)
}
