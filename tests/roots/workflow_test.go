//go:build unix

package roots

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"rules_tf_mirror/tests/testtools"
)

func TestWorkflowSyntax(t *testing.T) {
	workflows := exampleDir + "/.github/workflows/"
	cmd := exec.CommandContext(t.Context(), "go", "tool", "actionlint", workflows+"test.yaml", workflows+"deploy.yaml")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// testWorkflows runs the jobs of the example in one checkout, which keeps the local states between them.
func testWorkflows(m monorepo) {
	for _, tool := range []string{"gpg", "jq"} {
		if _, err := exec.LookPath(tool); err != nil || runtime.GOOS != "linux" {
			m.Skip("the workflows need Linux and " + tool)
		}
	}
	m.Cleanup(func() { m.sh(0, "gpgconf --kill all") })
	m.sh(0, "git init -q --bare ../origin; git remote add origin ../origin; git push -q origin HEAD:refs/heads/main")
	// As GitHub does once the workflows of all branches differ from those of the commit.
	testtools.WriteScript(m.TB, m.top+"/origin/hooks/update", "#!/bin/sh\n! git cat-file -e \"$3:.github/workflows\" 2>/dev/null\n")

	m.job("test", "test", "").want(succeeded)
	cached := regexp.MustCompile(`~/\.cache/bazel-downloads\S*`).FindString(m.read(".github/workflows/test.yaml"))
	m.equal(cached != "", true)
	m.sh(0, `find `+cached+` -type f -exec cmp -s {} ../random.zip \; -print | grep -q .`)
	m.sh(1, "find "+cached+" | grep terraform-provider")

	// The first run plans all roots. The app waits for the database, so its plans need a second review.
	m.job("deploy", "plan", "").want(succeeded, "db:dev</code> | planned", "app:prod</code> | waiting")
	m.write("checks/errored.tf.tfstate", "{}")
	m.job("deploy", "apply", "").want(failed)
	checkUnsavedState(m)
	m.job("deploy", "plan", "").want(succeeded, "db:dev</code> | unchanged", "app:prod</code> | planned")
	m.job("deploy", "apply", "").want(succeeded)

	// A push that affects no root needs no approval.
	m.sh(0, "git commit -q --allow-empty -m nothing")
	plan := m.job("deploy", "plan", "")
	plan.want(succeeded)
	m.equal(plan.outputs, "roots=0\n")

	checkPreview(m)
	checkOvertakenPlans(m)
	checkCancellation(m)
	checkIncompleteApplies(m)
}

// checkUnsavedState recovers a state on another runner, without the artifact. Nothing is planned until then.
func checkUnsavedState(m monorepo) {
	const decrypt = `gpg --batch --passphrase '${{ secrets.PLAN_KEY }}' --decrypt`
	m.sh(0, "rm checks/errored.tf.tfstate; "+decrypt+" unsaved.gpg | tar t | grep errored")
	m.job("deploy", "plan", "").want(failed)
	m.sh(0, "test ! -e plans; git fetch origin refs/unsaved/states; git show FETCH_HEAD:unsaved.gpg | "+decrypt+" | tar x")
	m.equal(m.read("checks/errored.tf.tfstate"), "{}")
	m.sh(0, "rm checks/errored.tf.tfstate; git push origin :refs/unsaved/states")
}

// checkOvertakenPlans runs the apply job of an earlier run after that of a later one, which has changed another root.
func checkOvertakenPlans(m monorepo) {
	m.root("early", `resource "terraform_data" "it" {}`, "", "")
	m.sh(0, "git add early; git commit -qm early")
	m.job("deploy", "plan", "").want(succeeded, "early:tf</code> | planned")
	m.root("late", `resource "terraform_data" "it" {}`, "", "")
	m.sh(0, "cp plans.gpg ..; git rm -rq early; git add late; git commit -qm late")
	m.job("deploy", "plan", "").want(succeeded, "late:tf</code> | planned")
	m.job("deploy", "apply", "").want(succeeded)

	m.sh(0, "git checkout -q HEAD^; mv ../plans.gpg .")
	m.job("deploy", "apply", "").want(failed)
	m.sh(0, "test ! -e early/terraform.tfstate; git checkout -q -")
	tag, _ := m.sh(0, "git -C ../origin tag --list applied --format='%(subject)'")
	head, _ := m.sh(0, "git rev-parse HEAD")
	m.equal(tag, head)
}

// checkPreview previews a deleted stack, an invalid variable, and a change to a state that an apply has locked.
func checkPreview(m monorepo) {
	state, err := os.OpenFile(m.Path("stacks/db/prod.tfstate"), os.O_RDWR, 0)
	m.must(err)
	defer state.Close()
	m.must(syscall.FcntlFlock(state.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_WRLCK}))
	m.sh(0, "git rm -rq stacks/app")
	m.replace("stacks/db/dev.tfvars", `"dev"`, `"staging"`)
	m.replace("stacks/db/prod.tfvars", "east", "west")
	m.job("deploy", "preview", "").want(failed, "app:prod</code> | deleted", "db:dev</code> | failed", "db:prod</code> | planned",
		"Invalid value for variable")
	m.write("stacks/db/BUILD.bazel", "invalid(")
	m.job("deploy", "preview", "").want(failed, "Planning failed")
	m.sh(0, "git reset -q --hard")
}

// checkCancellation cancels the apply of a new root, which is the only one that differs from the tag.
func checkCancellation(m monorepo) {
	// GitHub's runners have Bazelisk from npm, whose wrapper does not wait for its child after an interrupt.
	m.sh(0, "mv ../bin/bazel ../bin/bazelisk")
	testtools.WriteScript(m.TB, m.top+"/bin/bazel", "#!/bin/sh\ntrap exit INT\nbazelisk \"$@\" &\nwait $!\n")
	// The tag is that of an earlier version of the workflow, which listed no roots.
	m.sh(0, `git push -qf origin "$(git commit-tree -m "$(git rev-parse HEAD)" "$(git mktree </dev/null)"):refs/tags/applied"`)
	m.root("slow", provisioner("echo 1 > started; exec sleep 300"), "", "")
	m.sh(0, "git add slow; git rm -rq stacks/app; git commit -qm slow")
	plan := m.job("deploy", "plan", "")
	plan.want(succeeded, "slow:tf</code> | planned")
	m.equal(plan.outputs, "roots=1\n")
	m.equal(plan.deleted(), []string{"//stacks/app:dev", "//stacks/app:prod"})
	m.job("deploy", "apply", "slow/started").want(cancelled)
	m.sh(0, "grep tainted slow/terraform.tfstate; test ! -e slow/.terraform.tfstate.lock.info; test ! -e unsaved.gpg")
}

// checkIncompleteApplies follows the cancelled apply with one that fails, and then rolls that one back by a force push.
func checkIncompleteApplies(m monorepo) {
	m.sh(0, "git rm -rq slow; git commit -qm 'Delete slow'")
	m.root("broken", provisioner("false"), "", "")
	m.replace("stacks/db/dev.tfvars", "east", "west")
	m.sh(0, "git add broken; git commit -qam broken")
	plan := m.job("deploy", "plan", "")
	plan.want(succeeded, "broken:tf</code> | planned", "db:dev</code> | planned")
	m.equal(plan.deleted(), []string{"//slow:tf", "//stacks/app:dev", "//stacks/app:prod"})
	m.job("deploy", "apply", "").want(failed)

	// No commit of the branch has the root broken or the zone west, but the states do.
	m.sh(0, "git reset -q --hard HEAD^; grep tainted broken/terraform.tfstate; grep west stacks/db/dev.tfstate")
	plan = m.job("deploy", "plan", "")
	plan.want(succeeded, "db:dev</code> | planned")
	m.equal(plan.deleted(), []string{"//broken:tf", "//slow:tf", "//stacks/app:dev", "//stacks/app:prod"})
	m.job("deploy", "apply", "").want(succeeded)

	// A deletion that both the tag and the comparison show is reported once, and the earlier ones no longer.
	m.sh(0, "git rm -rq stacks/db; git commit -qm 'Delete db'")
	plan = m.job("deploy", "plan", "")
	plan.want(succeeded, "db:dev</code> | deleted")
	m.equal(plan.deleted(), []string{"//stacks/db:dev", "//stacks/db:prod"})
}

// The conclusions of a job.
const (
	succeeded = "success"
	failed    = "failure"
	cancelled = "cancelled"
)

// conditions has the conclusions so far with which a step runs.
var conditions = map[string]map[string]bool{
	"":                    {succeeded: true},
	"${{ !success() }}":   {failed: true, cancelled: true},
	"${{ failure() }}":    {failed: true},
	"${{ cancelled() }}":  {cancelled: true},
	"${{ !cancelled() }}": {succeeded: true, failed: true},

	"steps.cache.outputs.cache-hit != 'true'": {}, // TestInstall of tests/e2e fills a cache
	"steps.fill.outcome == 'success'":         {},
}

type workflow struct {
	Env  map[string]string
	Jobs map[string]struct {
		Env   map[string]string
		Steps []struct {
			If, Run string
			Env     map[string]string
		}
	}
}

type jobResult struct {
	testing.TB
	conclusion, summary, outputs, log string
}

func (r jobResult) want(conclusion string, summaryTexts ...string) {
	r.Helper()
	if r.conclusion != conclusion {
		r.Fatalf("the job ended with %s, want %s:\n%s", r.conclusion, conclusion, r.log)
	}
	for _, text := range summaryTexts {
		if !strings.Contains(r.summary, text) {
			r.Errorf("the job's summary lacks %q:\n%s\n%s", text, r.summary, r.log)
		}
	}
}

// deleted returns the roots that the job's summary reports as deleted, above its table or in it.
func (r jobResult) deleted() (labels []string) {
	report := regexp.MustCompile("Deleted:.* `` (//.+) ``|<code>(//.+)</code> \\| deleted")
	for _, match := range report.FindAllStringSubmatch(r.summary, -1) {
		labels = append(labels, match[1]+match[2])
	}
	return labels
}

// job runs the scripts of a job as a runner does. It is cancelled when the file cancelOn appears.
func (m monorepo) job(file, name, cancelOn string) jobResult {
	var w workflow
	m.must(yaml.Unmarshal([]byte(m.read(".github/workflows/"+file+".yaml")), &w))
	m.sh(0, "git fetch -q --force --prune --prune-tags origin; rm -rf plans unsaved.gpg")
	if name != "apply" { // which downloads it
		m.sh(0, "rm -f plans.gpg")
	}
	temp := m.TempDir()
	log, err := os.Create(filepath.Join(temp, "log"))
	m.must(err)
	defer log.Close()
	conclusion := succeeded
	for _, step := range w.Jobs[name].Steps {
		m.equal(conditions[step.If] != nil, true)
		if step.Run == "" || !conditions[step.If][conclusion] {
			continue
		}
		env := map[string]string{
			"RUNNER_TEMP": temp, "GITHUB_STEP_SUMMARY": temp + "/summary", "GITHUB_OUTPUT": temp + "/outputs", "GITHUB_BASE_REF": "main",
		}
		for _, level := range []map[string]string{w.Env, w.Jobs[name].Env, step.Env} {
			maps.Copy(env, level) // the expression of a secret serves as its value
		}
		cmd := exec.Command("bash", "--noprofile", "--norc", "-eo", "pipefail", "-c", step.Run)
		cmd.Dir = m.Dir
		cmd.Env = append(cmd.Env, m.Env...)
		for key, value := range env {
			cmd.Env = append(cmd.Env, key+"="+value)
		}
		cmd.Stdout, cmd.Stderr = log, log
		cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // a runner has no terminal
		if outcome := m.step(cmd, cancelOn); conclusion == succeeded {
			conclusion = outcome
		}
		if conclusion == cancelled {
			cancelOn = ""
		}
	}
	summary, _ := os.ReadFile(temp + "/summary") // not every job has these
	outputs, _ := os.ReadFile(temp + "/outputs")
	return jobResult{TB: m.TB, conclusion: conclusion, summary: string(summary), outputs: string(outputs), log: m.readSource(log.Name())}
}

// step runs a script. A cancellation interrupts only its shell.
func (m monorepo) step(cmd *exec.Cmd, cancelOn string) (conclusion string) {
	m.must(cmd.Start())
	done := make(chan error, 1)
	go func() { done <- cmd.Wait() }()
	for len(done) == 0 {
		if cancelOn != "" && m.read(cancelOn) != "" {
			m.must(cmd.Process.Signal(os.Interrupt))
			<-done
			return cancelled
		}
		time.Sleep(10 * time.Millisecond)
	}
	if <-done != nil {
		return failed
	}
	return succeeded
}
