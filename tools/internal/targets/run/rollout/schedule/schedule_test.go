package schedule

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/terminal"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func planned(t *testing.T, plan step.Response) *Rollout {
	root := &Root{Label: "//live:tf", plan: plan}
	r := &Rollout{Roots: []*Root{root}, Advice: ForTargets, Jobs: 1, Log: terminal.New(io.Discard)}
	must(t, r.summarize(root))
	return r
}

func withBoth(t *testing.T, test func(t *testing.T, tool string)) {
	t.Run("terraform", func(t *testing.T) { test(t, testtools.Terraform(t)) })
	t.Run("tofu", func(t *testing.T) { test(t, testtools.Tofu(t)) })
}

func command(t *testing.T, tool, dir string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), tool, append([]string{"-chdir=" + dir}, args...)...)
	cmd.Env = append(os.Environ(), "CHECKPOINT_DISABLE=1", "TF_CLI_CONFIG_FILE="+os.DevNull)
	return cmd
}

// runIn returns a function that runs a tool in a directory, and returns its output.
func runIn(t *testing.T, tool, dir string) func(args ...string) []byte {
	return func(args ...string) []byte {
		t.Helper()
		cmd := command(t, tool, dir, args...)
		cmd.Stderr = t.Output()
		out, err := cmd.Output()
		must(t, err)
		return out
	}
}

func TestSummaryOfRealPlan(t *testing.T) {
	dir := t.TempDir()
	must(t, os.WriteFile(dir+"/main.tf", []byte(`variable "secret" { sensitive = true }
variable "key" {}
resource "terraform_data" "a_changed" { input = var.secret }
resource "terraform_data" "replaced" { triggers_replace = var.secret }
resource "terraform_data" "same" {}
resource "terraform_data" "keyed" { for_each = toset([var.key]) }`), 0o600))
	terraform := runIn(t, testtools.Terraform(t), dir)
	terraform("apply", "-auto-approve", "-var=secret=hunter1", "-var=key=a|b\n</code><img>[x](y) @team `")
	terraform("plan", "-out=plan", "-var=secret=hunter2", "-var=key=new")
	r := planned(t, step.Response{Changes: true, Plan: []byte("plan"), JSON: terraform("show", "-json", "plan")})
	if got := *r.Summary().Total; got != (tfcli.Counts{Add: 1, Change: 1, Replace: 1, Destroy: 1}) {
		t.Errorf("counts: %+v", got)
	}
	text := r.Summary().Markdown()
	for _, unwanted := range []string{"hunter", "a|b", "<img>", "[x]", "@team", "`", "same"} {
		if strings.Contains(text, unwanted) {
			t.Errorf("%q is in:\n%s", unwanted, text)
		}
	}
	if !slices.IsSorted([]int{0, strings.Index(text, "| destroy"), strings.Index(text, "| replace"), strings.Index(text, "| change")}) {
		t.Errorf("destructive changes are not first:\n%s", text)
	}
	r.Roots[0].Changes = slices.Repeat(r.Roots[0].Changes, 1000)
	if n := len(r.Summary().Markdown()); n > 65536 {
		t.Errorf("%d bytes do not fit in a comment", n)
	}
}

func TestProvisionalPlans(t *testing.T) {
	const reader = `"configuration": {"root_module": {"resources": [{"mode": "data", "type": "terraform_remote_state"}]}}`
	r := &Rollout{Upstream: graph.Upstream{}, Advice: ForTargets}
	add := func(label, content string, after ...string) {
		text := `{"format_version": "1.2", ` + content + "}"
		root := planned(t, step.Response{Changes: true, Plan: []byte("plan"), JSON: []byte(text)}).Roots[0]
		root.Label, r.Upstream[label], r.Roots = label, after, append(r.Roots, root)
	}
	add("net", `"output_changes": {"id": {"actions": ["update"]}}`)
	add("direct", `"variables": {}`, "net")
	add("indirect", reader, "direct")
	add("unordered", reader)
	add("independent", `"variables": {}`)
	r.markProvisional()
	want := map[string]string{"direct": "provisional", "indirect": "provisional", "unordered": "unordered"}
	for _, root := range r.Roots {
		if kind, _, _ := strings.Cut(root.Note, ":"); kind != want[root.Label] {
			t.Errorf("%s has the note %q", root.Label, root.Note)
		}
	}
}

func TestWaitingForRemoteState(t *testing.T) {
	withBoth(t, func(t *testing.T, tool string) {
		dir := t.TempDir()
		must(t, os.WriteFile(dir+"/main.tf", []byte(`data "terraform_remote_state" "net" {
  backend = "local"
  config  = { path = "net.tfstate" }
}
output "id" { value = data.terraform_remote_state.net.outputs.id }`), 0o600))
		const other = `{"version": 4, "outputs": {"other": {"value": 1, "type": "number"}}}`
		for _, c := range []struct {
			state, added string
			want         summary.Status
		}{
			{"", "id", summary.Waiting}, {`{"version": 4}`, "id", summary.Waiting}, {other, "id", summary.Waiting}, {other, "name", summary.Failed}, {"damaged", "id", summary.Failed},
		} {
			must(t, os.WriteFile(dir+"/net.tfstate", []byte(c.state), 0o600))
			log, _ := command(t, tool, dir, "plan", "-no-color").CombinedOutput()
			net := &Root{Label: "net", Status: summary.Planned, Changes: []tfcli.Change{{Action: "output", Address: c.added}}}
			app := &Root{Label: "app", Status: summary.Failed}
			r := &round{Rollout: &Rollout{Roots: []*Root{net, app}, Upstream: graph.Upstream{"app": {"net"}}}}
			if r.findAwaited(t.Context(), app, []string{"net"}, string(log)); app.Status != c.want {
				t.Errorf("%+v: got %s for\n%s", c, app.Status, log)
			}
		}
	})
}

// Without launchers, no state is readable at planning. It becomes readable before the apply.
func TestUnreadableUpstream(t *testing.T) {
	for _, selected := range []bool{false, true} {
		r := planned(t, step.Response{Changes: true, Plan: []byte("plan"), JSON: []byte(emptyPlanJSON)})
		app := r.Roots[0]
		r.Upstream = graph.Upstream{app.Label: {"middle"}, "middle": {"net"}}
		if selected {
			r.Roots = append(r.Roots, &Root{Label: "net"})
		}
		watched := r.Upstream.Transitive(app.Label)
		app.plan.Record.Earlier = (&round{Rollout: r, states: &stateCache{}}).versions(t.Context(), watched)
		applying := &round{Rollout: r, states: &stateCache{}}
		applying.states.offer(t.Context(), "net", &step.Reading{Version: "empty"})
		now := savedplan.Description{Earlier: applying.versions(t.Context(), watched)}
		if isStale := savedplan.Check(app.plan.Record, now) != savedplan.None; isStale != selected {
			t.Errorf("selected: %t, stale: %t", selected, isStale)
		}
	}
}

// Applying would make another plan than the one that was shown.
func TestSpeculativePlanIsNotApplied(t *testing.T) {
	r := planned(t, step.Response{Changes: true})
	err := r.Apply(t.Context(), Approval{Confirm: func(bool) bool { return true }})
	if !errors.Is(err, ErrIncomplete) || r.Roots[0].Status != summary.Planned {
		t.Errorf("%v, status %s", err, r.Roots[0].Status)
	}
}

// The line of progress must not call such a root unchanged either.
func TestEmptyPlanAwaitsChangingOutputs(t *testing.T) {
	for action, want := range map[string]bool{"output": true, "add": false} {
		net := &Root{Label: "net", Changes: []tfcli.Change{{Action: action}}}
		app := &Root{Label: "app", Status: summary.Unchanged}
		r := &round{Rollout: &Rollout{Roots: []*Root{net, app}, Upstream: graph.Upstream{"app": {"net"}}}}
		if r.awaitUpstreamPlans(app); (app.Shown() != summary.Unchanged) != want {
			t.Errorf("after an upstream %s, it is shown as %q", action, app.Shown())
		}
	}
}

func TestEmptyPlanThatEncryptsNeedsApproval(t *testing.T) {
	r := planned(t, step.Response{Plan: []byte("plan"), Record: savedplan.Description{Outcome: savedplan.Empty, Encrypts: true}})
	questions := 0
	err := r.Apply(t.Context(), Approval{Confirm: func(bool) bool { questions++; return false }})
	if got := r.Summary().Roots[0]; !errors.Is(err, ErrIncomplete) || questions != 1 || got.Status != summary.Unchanged || !got.Encrypts {
		t.Errorf("%v after %d questions: %+v", err, questions, got)
	}
}
