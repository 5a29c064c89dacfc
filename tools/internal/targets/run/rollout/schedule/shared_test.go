package schedule

import (
	"errors"
	"testing"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

func TestStillShares(t *testing.T) {
	at := func(location, workspace string) stateaddr.Address {
		return stateaddr.Address{Backend: "s3", Location: location, Workspace: workspace}
	}
	written, prod, unknown := at("b/db", "default"), at("b/env:/prod/db", "prod"), stateaddr.Address{}
	for name, c := range map[string]struct {
		isDefault  bool
		own, other stateaddr.Address
		want       bool
	}{
		"as written":                      {false, written, written, true},
		"the other has selected":          {false, written, prod, true},
		"TF_WORKSPACE":                    {false, prod, prod, true},
		"only this one has selected":      {false, prod, written, false},
		"the other cannot be located":     {false, prod, unknown, true},
		"bucket from the shell":           {false, at("c/db", "default"), at("c/db", "default"), true},
		"key from the shell":              {false, at("b/app", "default"), at("b/app", "default"), false},
		"one module, as written":          {true, written, written, true},
		"one module, TF_WORKSPACE":        {true, prod, prod, false},
		"one module, the other elsewhere": {true, written, prod, false},
	} {
		if got := stillShares(deployment.Shared{State: written, IsDefault: c.isDefault}, c.own, c.other); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestCopiedStateStopsItsRoots(t *testing.T) {
	r := planned(t, step.Response{})
	r.CopiedStates = []deployment.Copied{{{Label: "//x:tf"}, {Label: "//y:tf"}}}
	must(t, r.CheckDistinct())
	r.CopiedStates[0][1].Label = r.Roots[0].Label
	if err := r.CheckDistinct(); !errors.Is(err, ErrSharedState) || r.Roots[0].Status != summary.Failed {
		t.Errorf("%s: %v", r.Roots[0].Status, err)
	}
}

func TestUnreadBase(t *testing.T) {
	for prior, want := range map[tfcli.Prior]summary.Status{{Empty: true}: summary.Failed, {Objects: 1}: summary.Planned} {
		r := planned(t, step.Response{
			Changes: true, Plan: []byte("plan"), JSON: []byte(emptyPlanJSON), Record: savedplan.Description{Prior: prior},
		})
		r.Roots[0].FormerUnknown = true
		r.checkUnread(r.Roots[0])
		dir := t.TempDir()
		must(t, r.Save(dir))
		saved, err := Open(dir)
		must(t, err)
		later := planned(t, step.Response{})
		must(t, later.Restore(saved))
		if got := later.Roots[0]; got.Status != want || !got.FormerUnknown {
			t.Errorf("%+v: restored %+v", prior, got)
		}
	}
}
