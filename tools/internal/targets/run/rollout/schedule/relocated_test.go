package schedule

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

func TestHazardOfNewAddress(t *testing.T) {
	for name, c := range map[string]struct {
		takenFrom string
		prior     tfcli.Prior
		counts    tfcli.Counts
		want      hazard
	}{
		"empty":               {"", tfcli.Prior{Empty: true}, tfcli.Counts{Import: 1}, emptyState},
		"unreadable":          {"", tfcli.Prior{}, tfcli.Counts{Add: 1}, emptyState},
		"migrated and edited": {"", tfcli.Prior{Objects: 2}, tfcli.Counts{Add: 1, Destroy: 1}, noHazard},
		"another root's":      {"//b:tf", tfcli.Prior{Objects: 2}, tfcli.Counts{Replace: 1}, foreignState},
		"exchanged with it":   {"//b:tf", tfcli.Prior{Objects: 2}, tfcli.Counts{Change: 1}, noHazard},
	} {
		if got := hazardOf(deployment.Relocation{TakenFrom: c.takenFrom}, c.prior, c.counts); got != c.want {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestAdvisedMigration(t *testing.T) {
	byFile := []string{"state pull > moved.tfstate", "init -reconfigure", "state push moved.tfstate"}
	for name, c := range map[string]struct {
		backend, location, holder string
		want                      []string
	}{
		"remote":                    {"s3", "b/env=prod", "", []string{"init -migrate-state -from=s3:b/env=prod"}},
		"local":                     {"local", "db/prod.tfstate", "", []string{"init -migrate-state -from=local:db/prod.tfstate"}},
		"bucket from the shell":     {"s3", "key=db/prod", "", byFile},
		"organization in the shell": {"cloud", stateaddr.ShellOrganization + "/db", "", byFile},
		"only a workspace":          {"kubernetes", "workspace=prod", "", byFile},
		"unknown":                   {"oss", "", "", byFile},
		"another root's now":        {"s3", "b/old", "//other:tf", nil},
	} {
		former := deployment.Former{Label: "//old:tf", State: stateaddr.Address{Backend: c.backend, Location: c.location}}
		r := planned(t, step.Response{})
		r.Roots[0].Former = &deployment.Relocation{Former: former, Holder: c.holder}
		var got []string
		for _, command := range regexp.MustCompile(`bazel run \S+ -- (.*)`).FindAllStringSubmatch(r.explainRelocation(r.Roots[0]), -1) {
			got = append(got, command[1])
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestFailedPlanExplainsANewAddressOnce(t *testing.T) {
	former := deployment.Former{Label: "//old:tf", State: stateaddr.Address{Backend: "s3", Location: "b/old"}}
	for explained, isAdded := range map[string]bool{"b/old": false, "b/other": true} {
		response, err := json.Marshal(step.Response{Failed: true, Explained: []string{explained}})
		must(t, err)
		launcher := t.TempDir() + "/launcher"
		testtools.WriteScript(t, launcher, fmt.Sprintf("#!/bin/sh\necho '%s'\nexit 1\n", response))
		r := planned(t, step.Response{})
		root := r.Roots[0]
		root.Former = &deployment.Relocation{Former: former}
		r.Launchers = map[string]string{root.Label: launcher}
		log := (&round{Rollout: r, states: &stateCache{}}).plan(t.Context(), root)
		if root.Status != summary.Failed || (log != "") != isAdded {
			t.Errorf("%s: got %s, and the log %q", explained, root.Status, log)
		}
	}
}

// An apply of the directory plans a failed root again, and has no base of its own.
func TestRefusalIsSaved(t *testing.T) {
	record := savedplan.Description{Prior: tfcli.Prior{Empty: true}}
	r := planned(t, step.Response{Changes: true, Plan: []byte("plan"), JSON: []byte(emptyPlanJSON), Record: record})
	root := r.Roots[0]
	if !root.StartsEmpty {
		t.Error("the result is not marked")
	}
	old := stateaddr.Address{Backend: "s3", Location: "b/old"}
	root.Former = &deployment.Relocation{Label: "//old:tf", State: old, Holder: "//other:tf"}
	root.Left = []inventory.Left{{Label: "//old:tf", State: old}}
	r.checkRelocation(root)
	dir := t.TempDir()
	must(t, r.Save(dir))
	saved, err := Open(dir)
	must(t, err)
	later := planned(t, step.Response{})
	must(t, later.Restore(saved))
	if got := later.Roots[0]; got.Status != summary.Failed || len(got.plan.Plan) > 0 || *got.Former != *root.Former || len(got.Left) != 1 {
		t.Errorf("restored: %+v", got)
	}
}

func TestStateSharedWithUnselectedRoot(t *testing.T) {
	state := stateaddr.Address{Backend: "s3", Location: "b/db"}
	for location, isRefused := range map[string]bool{"b/db": true, "b/set-by-the-shell": false} {
		r := planned(t, step.Response{})
		r.Roots[0].State = stateaddr.Address{Backend: "s3", Server: "set-by-the-shell", Location: location}
		r.SharedStates = []deployment.Shared{{State: state, Labels: []string{r.Roots[0].Label, "//db:tf"}}}
		if err := r.CheckDistinct(); errors.Is(err, ErrSharedState) != isRefused {
			t.Errorf("%s: %v", location, err)
		}
	}
}

func TestOwnerRunsWithoutTheRootThatHasJoinedItsState(t *testing.T) {
	state := stateaddr.Address{Backend: "s3", Location: "b/db"}
	r := planned(t, step.Response{})
	r.Roots[0].State = state
	r.SharedStates = []deployment.Shared{{State: state, Labels: []string{r.Roots[0].Label, "//copy:tf"}, Owners: []string{r.Roots[0].Label}}}
	must(t, r.CheckDistinct())
}
