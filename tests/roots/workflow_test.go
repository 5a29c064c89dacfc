//go:build unix

package roots

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
	"syscall"

	"rules_tf_mirror/tests/fakes/forges"
	"rules_tf_mirror/tests/harness/testtools"
)

const (
	testWorkflow   = exampleDir + "/.github/workflows/test.yaml"
	deployWorkflow = exampleDir + "/.github/workflows/deploy.yaml"
	gitLabPipeline = exampleDir + "/.gitlab-ci.yml"

	// Users have copies of these. tagWorkflow is the last one that kept its record in a tag.
	tagWorkflow    = "testdata/deploy-with-tag.yaml"
	copiedWorkflow = "testdata/deploy-b245ccdd.yaml"
	copiedPipeline = "testdata/gitlab-ci-b245ccdd.yml"
)

const (
	succeeded = forges.Succeeded
	failed    = forges.Failed
	cancelled = forges.Cancelled
	skipped   = forges.Skipped
)

var push, pullRequest = forges.Push, forges.PullRequest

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
	checkFailedPlan(r)
	checkCycle(r)
	checkSwitchBack(r)
}

// checkMergeQueue runs the tests on a merge commit that no branch of the checkout has.
func checkMergeQueue(r runner) {
	r.sh(0, `git checkout -q "$(git commit-tree -m queued -p HEAD -p "$(git commit-tree -m change -p HEAD HEAD^{tree})" HEAD^{tree})"`)
	r.gitHub(testWorkflow, "test", forges.Trigger{Event: "merge_group"}).Want(succeeded)
	r.sh(0, "git checkout -q -")
	cached := regexp.MustCompile(`~/\.cache/bazel-downloads\S*`).FindString(r.readSource(deployWorkflow)) // the setup action saves the same
	r.equal(cached != "", true)
	r.sh(0, `find `+cached+` -type f -exec cmp -s {} ../random.zip \; -print | grep -q .`)
	r.sh(1, "find "+cached+" | grep terraform-provider")
}

// checkSwitchDuringApply leaves an incomplete apply and an unsaved state of the earlier workflow to today's.
func checkSwitchDuringApply(r runner) {
	// The first run plans all roots. The app waits for the database, so its plans need a second review.
	plan := r.gitHub(tagWorkflow, "plan", push).Want(succeeded, "db:dev</code> | planned", "app:prod</code> | waiting")
	r.write("rejected/errored.tf.tfstate", `{"version": 4, "serial": 3, "lineage": "only-on-the-runner", "resources": [],
		"outputs": {"id": {"type": "string", "value": "recovered"}}}`)
	r.gitHub(tagWorkflow, "apply", plan.Next()).Want(failed)
	r.sh(0, "rm -r rejected")

	r.gitHub(deployWorkflow, "plan", push).Want(failed, "ci recover")
	r.sh(0, "test ! -e plans")
	r.root("rejected", "", "", "")
	commands, _ := r.sh(0, "PLAN_KEY="+forges.PlanKey+" bazel run "+target+" -- ci recover")
	r.sh(0, commands)
	r.sh(0, "grep recovered rejected/terraform.tfstate; test ! -e rejected/errored.tf.tfstate; rm -r rejected")
}

// checkMissingApproval deploys in a repository whose environment is missing.
func checkMissingApproval(r runner) {
	plan := r.gitHub(deployWorkflow, "plan", push).Want(succeeded, "db:dev</code> | unchanged", "app:prod</code> | planned", "-f plans=")
	r.gitHub(deployWorkflow, "apply", plan.Next()).Want(skipped)
	r.gitHub(deployWorkflow, "apply", forced(plan.Next())).Want(failed)
	r.sh(1, "cat stacks/app/*.tfstate | grep terraform_data")

	r.sh(0, "git commit -q --allow-empty -m 'Release [skip ci]'")
	r.gitHub(deployWorkflow, "apply", plan.Approval()).Want(failed, "another commit")
	plan = r.gitHub(deployWorkflow, "plan", forges.Manual).Want(succeeded, "app:prod</code> | planned")
	r.gitHub(deployWorkflow, "plan", plan.Approval()).Want(skipped)
	r.gitHub(deployWorkflow, "apply", plan.Approval()).Want(succeeded)
	r.sh(0, "grep terraform_data stacks/app/prod.tfstate; git -C ../origin.git show refs/applied/default:record.json | grep app/prod.tfstate")

	// A manual start plans every root only on request. Neither no plan nor empty plans need an approval.
	r.api.Set(forges.Approved)
	r.sh(0, "git commit -q --allow-empty -m nothing")
	plan = r.gitHub(deployWorkflow, "plan", forges.Manual).Want(succeeded, "--all")
	r.wantPlanned("")
	r.gitHub(deployWorkflow, "apply", plan.Next()).Want(skipped)
	plan = r.gitHub(deployWorkflow, "plan", forges.ManualForAll).Want(succeeded, "db:dev</code> | unchanged", "app:prod</code> | unchanged")
	r.gitHub(deployWorkflow, "apply", plan.Next()).Want(skipped)
}

// checkPreview previews a deleted stack, an invalid variable, and a change to a state that an apply has locked.
func checkPreview(r runner) {
	state, err := os.OpenFile(r.Path("stacks/db/prod.tfstate"), os.O_RDWR, 0)
	r.must(err)
	defer state.Close()
	r.must(syscall.FcntlFlock(state.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_WRLCK}))
	preview := func(texts ...string) {
		job := r.gitHub(deployWorkflow, "plan", pullRequest).Want(failed, texts...)
		r.equal(len(r.api.Comments()), 1)
		r.equal(strings.Contains(r.api.Comments()[0].Body, strings.TrimSpace(job.Summary)), true)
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
	r.sh(1, "grep -e "+forges.PlanKey+" -e "+forges.Token+" "+dir+"/started")
}

// checkCancellation cancels the apply of a new root, which is the only one that differs from the record.
func checkCancellation(r runner) {
	r.root("slow", slowRoot, "", "")
	r.write("slow/backend.tf", localBackend("first.tfstate")) // as with a remote one, terraform will not find this state after a change
	r.sh(0, "git add slow; git rm -rq stacks/app stacks/db; git commit -qm slow")
	plan := r.gitHub(deployWorkflow, "plan", push).Want(succeeded, "slow:tf</code> | planned")
	r.equal(len(deleted(plan)), 4)
	r.gitHub(deployWorkflow, "apply", r.cancelledOn("slow/started", plan.Next())).Want(cancelled)
	r.wantInterrupted("slow")

	// A re-run of the apply job alone has the plans of before.
	r.gitHub(deployWorkflow, "apply", plan.Next()).Want(failed, "an apply has started since")
}

// checkRerun follows the cancelled apply. No base is left to compare with, and a force push removes its commit too.
func checkRerun(r runner) {
	r.write("slow/backend.tf", localBackend("elsewhere.tfstate"))
	r.sh(0, "rm -rf .bazel-tf slow/.terraform; git add slow/backend.tf; git commit -q --amend -m 'Move the state'")
	plan := r.gitHub(deployWorkflow, "plan", push).
		Want(failed, "first.tfstate (workspace default)</code> | <code>//slow:tf</code> | <code>//slow:tf")
	r.equal(deleted(plan), []string{"//stacks/app:dev", "//stacks/app:prod", "//stacks/db:dev", "//stacks/db:prod"})
	r.gitHub(deployWorkflow, "apply", plan.Next()).Want(skipped)
}

// checkGitLab previews, refuses a job that is not manual or lacks the ID, cancels an apply, and completes it in another pipeline.
func checkGitLab(r runner) {
	r.api.Set(forges.State{})
	r.sh(0, "git rm -rq slow; git commit -qm 'Delete slow'")
	r.root("late", slowRoot, "", `abandoned_states = ["slow/first.tfstate"]`) // or the record makes it a renamed slow
	r.sh(0, "git add late; git commit -qm late")
	r.gitLab(gitLabPipeline, "preview", pullRequest).Want(succeeded, "late:tf</code> | planned")
	r.equal(len(r.api.Comments()), 1)

	plan := r.gitLab(gitLabPipeline, "plan", push).Want(succeeded, "late:tf</code> | planned", "slow:tf</code> | deleted")
	r.gitLab(gitLabPipeline, "apply", forced(plan.Approval())).Want(failed)
	r.gitLab(gitLabPipeline, "apply", plan.Next()).Want(failed)
	r.sh(0, "test ! -e late/started")
	r.gitLab(gitLabPipeline, "apply", r.cancelledOn("late/started", plan.Approval())).Want(cancelled)
	r.wantInterrupted("late")

	plan = r.gitLab(gitLabPipeline, "plan", push).Want(succeeded, "late:tf</code> | planned")
	r.equal(len(deleted(plan)), 5)
	r.gitLab(gitLabPipeline, "apply", plan.Approval()).Want(succeeded)
	r.sh(1, "grep tainted late/terraform.tfstate")
	r.sh(1, "git -C ../origin.git show refs/applied/default:record.json | grep //slow")

	r.sh(0, "rm late/started") // an untracked file affects its root
	r.gitLab(gitLabPipeline, "plan", forges.Manual).Want(succeeded)
	r.wantPlanned("")
	plan = r.gitLab(gitLabPipeline, "plan", forges.ManualForAll).Want(succeeded)
	r.wantPlanned("late=unchanged")
	r.gitLab(gitLabPipeline, "all-planned", plan.Next()).Want(succeeded)
}

// checkFailedPlan applies two new roots although a third cannot be planned. Copies of the earlier workflows apply none.
func checkFailedPlan(r runner) {
	r.api.Set(forges.Approved)
	r.root("broken", `variable "missing" {}`, "", "")
	r.root("ping", localBackend("ping.tfstate")+output("id", `"first"`), "", "")
	r.root("pong", localBackend("pong.tfstate")+output("id", `"first"`), "", "")
	r.sh(0, "git add broken ping pong; git commit -qm 'Add three roots'")

	plan := r.gitHub(copiedWorkflow, "plan", push).Want(failed)
	r.sh(0, "test ! -e "+plan.Artifacts+"/plans")
	r.gitHub(copiedWorkflow, "apply", plan.Next()).Want(skipped)
	r.gitLab(copiedPipeline, "apply", r.gitLab(copiedPipeline, "plan", push).Want(failed).Approval()).Want(skipped)

	plan = r.gitHub(deployWorkflow, "plan", push).Want(failed)
	r.wantPlanned("broken=failed ping=planned pong=planned")
	r.gitHub(deployWorkflow, "apply", plan.Approval()).Want(failed)
	r.sh(0, "grep first ping/ping.tfstate; grep first pong/pong.tfstate")
	r.wantPending("//broken:tf")
}

// checkCycle makes two roots read each other, and changes the output of one. Its reader gets the new value in the second round. No round
// plans the root late, which is neither changed nor pending.
func checkCycle(r runner) {
	for reader, read := range map[string]string{"ping": "pong", "pong": "ping"} {
		r.write(reader+"/read.tf", fmt.Sprintf("data \"terraform_remote_state\" \"it\" {\nbackend = \"local\"\n"+
			"config = { path = \"../%s/%[1]s.tfstate\" }\n}\n", read)+output("seen", "data.terraform_remote_state.it.outputs.id"))
	}
	r.replace("ping/main.tf", "first", "second")
	r.sh(0, "git add ping pong; git commit -qm 'Read each other'")
	plan := r.gitLab(gitLabPipeline, "plan", push).Want(forges.Warned)
	r.wantPlanned("broken=failed ping=planned pong=planned")
	r.gitLab(gitLabPipeline, "all-planned", plan.Next()).Want(failed)
	r.gitLab(gitLabPipeline, "apply", plan.Approval()).Want(failed)
	r.wantPending("//broken:tf", "//pong:tf")

	r.sh(0, "echo >broken/main.tf; git commit -qm Repair broken")
	plan = r.gitHub(deployWorkflow, "plan", forges.Manual).Want(succeeded)
	r.wantPlanned("broken=unchanged ping=unchanged pong=planned")
	r.gitHub(deployWorkflow, "apply", plan.Approval()).Want(succeeded)
	r.sh(0, "test $(jq -r .outputs.seen.value pong/pong.tfstate) = second")
	r.wantPending()
}

// checkSwitchBack runs the earlier workflow again. The tag is gone, so it plans every root.
func checkSwitchBack(r runner) {
	plan := r.gitHub(tagWorkflow, "plan", push).Want(succeeded, "late:tf</code> | unchanged")
	r.gitHub(tagWorkflow, "apply", plan.Next()).Want(succeeded)
	tag, _ := r.sh(0, "git -C ../origin.git tag --list applied --format='%(subject)'")
	head, _ := r.sh(0, "git rev-parse HEAD")
	r.equal(tag, head)
}
