//go:build unix

package roots

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"rules_tf_mirror/tests/fakes/forges"
	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tests/harness/testtools"
)

// deployments returns GitHub's deployment workflows, by what they deploy.
func deployments(m monorepo) map[string]string {
	return map[string]string{"targets": m.readSource(deployWorkflow), "directories": m.block("docs/integrations/deploying.md", "yaml")}
}

func TestWorkflowSyntax(t *testing.T) {
	testtools.DependOn(t, "tests/cmd/actionlint", "e2e/example/.github")
	m, printed := monorepo{TB: t}, t.TempDir()
	m.must(os.WriteFile(printed+"/deploy.yaml", []byte(deployments(m)["directories"]), 0o644),
		os.WriteFile(printed+"/plan.yaml", []byte(m.block("docs/integrations/github-actions.md", "yaml")), 0o644))
	cmd := exec.CommandContext(t.Context(), "go", "run", "-modfile=../cmd/actionlint/go.mod", "github.com/rhysd/actionlint/cmd/actionlint",
		testWorkflow, deployWorkflow, printed+"/deploy.yaml", printed+"/plan.yaml")
	cmd.Env = isolate.UserEnviron()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	if lines := strings.Count(m.readSource(deployWorkflow), "\n"); lines > 80 {
		t.Errorf("deploy.yaml has %d lines. Move logic into `roots ci`, where users need not maintain it", lines)
	}
}

func TestWhichJobsStart(t *testing.T) {
	after := func(conclusion forges.Conclusion, review string) forges.Trigger {
		return forges.Result{Conclusion: conclusion, Outputs: map[string]string{"review": review}}.Next()
	}
	approval := forges.Trigger{Event: forges.Manual.Event, Run: forges.RunOfPush, Plans: "id"}
	for kind, workflow := range deployments(monorepo{TB: t}) {
		for _, c := range []struct {
			name, job string
			trigger   forges.Trigger
			starts    bool
		}{
			{"a manual start, as after a commit that a workflow has pushed", "plan", forges.Manual, true},
			{"a manual start", "apply", forges.Manual, false},
			{"an approval", "plan", approval, false},
			{"an approval", "apply", approval, true},
			{"a pull request", "apply", pullRequest, false},
			{"a review", "apply", after(succeeded, "true"), true},
			{"some failed plans", "apply", after(failed, "true"), true},
			{"a failed upload", "apply", after(failed, "false"), false},
			{"empty plans", "apply", after(succeeded, ""), false},
			{"a cancellation", "apply", after(cancelled, "true"), false},
		} {
			if got := (forges.Runner{TB: t}).StartsOnGitHub(workflow, c.job, c.trigger); got != c.starts {
				t.Errorf("%s: after %s, %s starts: %t, want %t", kind, c.name, c.job, got, c.starts)
			}
		}
	}
}

// A restored cache can run code. Without the input repository-cache, the setup action restores one.
func TestJobsThatSignInOnMainRestoreNoCache(t *testing.T) {
	m := monorepo{TB: t}
	for kind, workflow := range deployments(m) {
		var w struct {
			Permissions map[string]string
			Jobs        map[string]struct {
				Permissions map[string]string
				Steps       []struct {
					If, Uses string
					With     map[string]string
				}
			}
		}
		m.must(yaml.Unmarshal([]byte(workflow), &w))
		m.equal(w.Permissions["id-token"], "")
		for name, job := range w.Jobs {
			runsOnMain := name == "apply" || forges.Runner{TB: t}.StartsOnGitHub(workflow, name, push)
			for _, step := range job.Steps {
				restores := step.Uses == forges.SetupAction && step.With["repository-cache"] == "" || strings.HasPrefix(step.Uses, "actions/cache")
				if restores && runsOnMain && job.Permissions["id-token"] != "" && step.If != "github.event_name == 'pull_request'" {
					t.Errorf("%s: the job %s can sign in on main, and restores a cache", kind, name)
				}
			}
		}
	}
}
