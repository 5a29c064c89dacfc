package schedule

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
)

// A hosted backend gives colored text and no JSON, and terraform_remote_state drops the mark of a sensitive output.
func TestDiffMasksUpstreamOutputs(t *testing.T) {
	r := &round{Rollout: planned(t, step.Response{Changes: true}), states: &stateCache{}}
	root := r.Roots[0]
	r.Upstream = graph.Upstream{root.Label: {"//db:tf"}}
	r.states.offer(t.Context(), "//db:tf", &step.Reading{Outputs: tfcli.Outputs{
		"host": {Value: []byte(`"db.internal"`)}, "password": {Value: []byte(`"hunter2"`), Sensitive: true},
	}})
	root.log = "Running plan.\r\n\x1b[0mChanges to Outputs:\r\n  \x1b[32m+\x1b[0m url = \"hunter2@db.internal\"\r\n"
	r.addDiff(t.Context(), root)
	if want := "Changes to Outputs:\n  + url = \"(sensitive value)@db.internal\""; root.Diff != want {
		t.Errorf("got %q, want %q", root.Diff, want)
	}
}

func TestDiffNeedsUpstreamOutputs(t *testing.T) {
	r := &round{Rollout: planned(t, step.Response{Changes: true}), states: &stateCache{}}
	root := r.Roots[0]
	r.Upstream = graph.Upstream{root.Label: {"//unbuilt:tf"}}
	root.log = "Changes to Outputs:\n  + password = \"hunter2\"\n"
	r.addDiff(t.Context(), root)
	if strings.Contains(root.Diff, "hunter2") || !strings.Contains(root.Diff, "//unbuilt:tf") {
		t.Errorf("want no value, and the root that cannot be read: %q", root.Diff)
	}
}
