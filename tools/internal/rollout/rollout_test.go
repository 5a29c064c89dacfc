package rollout

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/testtools"
	"rules_tf_mirror/tools/internal/rootgraph"
	"rules_tf_mirror/tools/internal/step"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func planned(t *testing.T, plan step.Response) *Rollout {
	root := &Root{Node: rootgraph.Node{Label: "//live:tf"}, plan: plan}
	must(t, root.summarize())
	return &Rollout{Roots: []*Root{root}, Jobs: 1, Log: io.Discard}
}

// runIn returns a function that runs a tool in a directory, and returns its output.
func runIn(t *testing.T, tool, dir string) func(args ...string) []byte {
	return func(args ...string) []byte {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), tool, append([]string{"-chdir=" + dir}, args...)...)
		cmd.Env, cmd.Stderr = append(os.Environ(), "CHECKPOINT_DISABLE=1", "TF_CLI_CONFIG_FILE="+os.DevNull), t.Output()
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
	if got := *r.Summary().Total; got != (Counts{1, 1, 1, 1}) {
		t.Errorf("counts: %+v", got)
	}
	text := r.Markdown()
	for _, unwanted := range []string{"hunter", "a|b", "<img>", "[x]", "@team", "`", "same"} {
		if strings.Contains(text, unwanted) {
			t.Errorf("%q is in:\n%s", unwanted, text)
		}
	}
	if !slices.IsSorted([]int{0, strings.Index(text, "| destroy"), strings.Index(text, "| replace"), strings.Index(text, "| change")}) {
		t.Errorf("destructive changes are not first:\n%s", text)
	}
	r.Roots[0].Changes = slices.Repeat(r.Roots[0].Changes, 1000)
	if n := len(r.Markdown()); n > 65536 {
		t.Errorf("%d bytes do not fit in a comment", n)
	}
}

func TestProvisionalPlans(t *testing.T) {
	const reader = `"configuration": {"root_module": {"resources": [{"mode": "data", "type": "terraform_remote_state"}]}}`
	r := &Rollout{Upstream: rootgraph.Upstream{}}
	add := func(label, content string, after ...string) {
		text := `{"format_version": "1.2", ` + content + "}"
		root := planned(t, step.Response{Changes: true, Plan: []byte("plan"), JSON: []byte(text)}).Roots[0]
		root.Label, r.Upstream[label], r.Roots = label, after, append(r.Roots, root)
	}
	add("net", `"output_changes": {"id": {"actions": ["update"]}}`)
	add("direct", `"variables": {}`, "net")
	add("indirect", reader, "direct")
	add("ordered", `"variables": {}`, "direct")
	r.markProvisional()
	for _, root := range r.Roots {
		if strings.Contains(root.Note, "net") != strings.HasSuffix(root.Label, "direct") {
			t.Errorf("%s has the note %q", root.Label, root.Note)
		}
	}
}

// Applying would make another plan than the one that was shown.
func TestSpeculativePlanIsNotApplied(t *testing.T) {
	r := planned(t, step.Response{Changes: true})
	err := r.Apply(t.Context(), Approval{Confirm: func(bool) bool { return true }})
	if !errors.Is(err, ErrIncomplete) || r.Roots[0].Status != Planned {
		t.Errorf("%v, status %s", err, r.Roots[0].Status)
	}
}
