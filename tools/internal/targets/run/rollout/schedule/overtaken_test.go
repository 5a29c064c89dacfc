//go:build unix

package schedule

import (
	"encoding/json"
	"fmt"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

// The launcher's first apply finds that someone else has changed the state.
func TestPlanAfterChangeBySomeoneElse(t *testing.T) {
	for _, c := range []struct {
		attended      bool
		flags         savedplan.Flags
		want          summary.Status
		confirmations int
	}{
		{true, nil, summary.Applied, 2},
		{true, savedplan.Flags{{Name: "var"}}, summary.Failed, 1},
		{false, nil, summary.Failed, 1},
	} {
		plan := step.Response{
			Changes: true, Plan: []byte("plan"), JSON: []byte(`{"format_version": "1.2"}`), Record: savedplan.Description{Flags: c.flags},
		}
		response, err := json.Marshal(plan)
		must(t, err)
		launcher := t.TempDir() + "/launcher"
		testtools.WriteScript(t, launcher, fmt.Sprintf(`#!/bin/sh
if mkdir "$0.ran" 2>/dev/null; then echo 'Error: Saved plan is stale' >&2; exit 1; fi
echo '%s'`, response))
		r := planned(t, plan)
		r.Launchers = map[string]string{"//live:tf": launcher}
		confirmations := 0
		err = r.Apply(t.Context(), Approval{Attended: c.attended, Confirm: func(bool) bool {
			confirmations++
			return true
		}})
		if got := r.Roots[0].Status; got != c.want || confirmations != c.confirmations {
			t.Errorf("%+v: got %s after %d confirmations, %v", c, got, confirmations, err)
		}
	}
}
