package rollout

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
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

func TestSummaryOfRealPlan(t *testing.T) {
	dir := t.TempDir()
	must(t, os.WriteFile(dir+"/main.tf", []byte(`variable "secret" { sensitive = true }
variable "key" {}
resource "terraform_data" "a_changed" { input = var.secret }
resource "terraform_data" "replaced" { triggers_replace = var.secret }
resource "terraform_data" "same" {}
resource "terraform_data" "keyed" { for_each = toset([var.key]) }`), 0o600))
	terraform := func(args ...string) []byte {
		cmd := exec.CommandContext(t.Context(), testtools.Terraform(t), append([]string{"-chdir=" + dir}, args...)...)
		cmd.Env = append(os.Environ(), "CHECKPOINT_DISABLE=1")
		out, err := cmd.Output()
		must(t, err)
		return out
	}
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

func TestSavedPlans(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "plans")
	r := planned(t, step.Response{Changes: true, Plan: []byte("plan"), JSON: []byte(`{"format_version": "1.2"}`)})
	must(t, Reserve(dir, false), r.Save(dir))
	saved, err := Open(dir)
	must(t, err)
	must(t, r.Restore(saved), os.WriteFile(planPath(dir, "//live:tf", planSuffix), []byte("another plan"), 0o600))
	if r.Restore(saved) == nil {
		t.Error("an exchanged plan was accepted")
	}
	must(t, Reserve(dir, true))
	if left, _ := os.ReadDir(dir); len(left) != 1 {
		t.Errorf("want only .gitignore, got %v", left)
	}
}

func TestRemoteStateOfIndirectUpstream(t *testing.T) {
	const reader = `"configuration": {"root_module": {"resources": [{"mode": "data", "type": "terraform_remote_state"}]}}`
	r := &Rollout{Jobs: 1, Log: io.Discard}
	add := func(label, content string, after ...string) {
		text := `{"format_version": "1.2", ` + content + "}"
		root := planned(t, step.Response{Changes: true, Plan: []byte("plan"), JSON: []byte(text)}).Roots[0]
		root.Node = rootgraph.Node{Label: label, After: after, Watched: after}
		r.Roots = append(r.Roots, root)
	}
	add("net", `"output_changes": {"id": {"actions": ["update"]}}`)
	add("direct", reader, "net")
	add("indirect", reader, "direct")
	add("ordered", `"variables": {}`, "direct")
	r.markProvisional()
	dir := t.TempDir()
	must(t, r.Save(dir))
	saved, err := Open(dir)
	must(t, err)
	for _, label := range saved.Labels() { // each alone, as in a CI matrix
		root := &Root{Node: rootgraph.Node{Label: label}}
		r.Roots = []*Root{root}
		must(t, r.Restore(saved))
		_ = r.Apply(t.Context(), Approval{Confirm: func(bool) bool { return true }}) // fails, for lack of a launcher
		if discarded := len(root.plan.Plan) == 0; discarded != (label == "indirect") {
			t.Errorf("%s: plan discarded: %t", label, discarded)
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
