package schedule

import (
	"slices"
	"testing"

	"rules_tf_mirror/tools/internal/support/terminal"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
	"rules_tf_mirror/tools/internal/targets/run/usercheck"
)

func TestOverrideScope(t *testing.T) {
	for _, c := range []struct {
		override string
		reviewed usercheck.Status
		want     bool
	}{
		{"policy", usercheck.Failed, true},
		{"policy", usercheck.Passed, false},
		{"//a:tf=policy", usercheck.Passed, true},
		{"//b:tf=policy", usercheck.Failed, false},
	} {
		root := &Root{reviewed: usercheck.Results{{Name: "policy", Status: c.reviewed}}}
		root.Label = "//a:tf"
		r := &Rollout{Overrides: []string{c.override}}
		if got := slices.Contains(r.overridesOf(root), "policy"); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

func TestUnusedOverrides(t *testing.T) {
	root := &Root{Checks: usercheck.Results{{Name: "policy", Status: usercheck.Failed}}}
	root.Label = "//a:tf"
	r := &Rollout{Roots: []*Root{root}, Overrides: []string{"policy", "polcy", "//a:tf=policy", "//b:tf=policy"}}
	if got := r.UnusedOverrides(); !slices.Equal(got, []string{"polcy", "//b:tf=policy"}) {
		t.Errorf("got %q", got)
	}
}

func TestBlockedDestroyStartsNoRoot(t *testing.T) {
	app := &Root{Status: summary.Planned}
	database := &Root{Status: summary.Failed, Checks: usercheck.Results{{Name: "policy", Status: usercheck.Failed}}}
	r := &Rollout{Roots: []*Root{app, database}, Destroys: true, Jobs: 1, Quiet: true, Log: terminal.New(t.Output())}
	if err := r.Apply(t.Context(), Approval{Unreviewed: true}); err == nil || app.approved {
		t.Errorf("got %v, approved: %t", err, app.approved)
	}
}
