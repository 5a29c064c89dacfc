package schedule

import (
	"io"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/terminal"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

// Without launchers, no reader can show that it is still current.
func TestRemainder(t *testing.T) {
	r := &Rollout{
		Jobs: 1, Log: terminal.New(io.Discard), Upstream: graph.Upstream{"follower": {"net"}},
		Unordered: map[string][]string{"cyclic": {"net"}, "unselected": {"net"}, "follower": {"net"}, "bystander": {"quiet", "failed"}},
		Roots: []*Root{
			{Label: "net", Status: summary.Applied, settled: true, Changes: []tfcli.Change{{Action: "output"}}},
			{Label: "quiet", Status: summary.Applied, settled: true, Changes: []tfcli.Change{{Action: "add"}}},
			{Label: "failed", Status: summary.Failed},
			{Label: "frozen", Status: summary.Excluded},
			{Label: "targeted", Status: summary.Applied, settled: true, Partial: true},
			{Label: "cyclic", Status: summary.Unchanged, settled: true},
			{Label: "follower", Status: summary.Unchanged, settled: true},
			{Label: "bystander", Status: summary.Unchanged, settled: true},
		},
	}
	r.applied.Store("net", true)
	r.applied.Store("quiet", true)
	want := summary.Remainder{Unfinished: []string{"failed", "cyclic", "unselected"}, Postponed: []string{"frozen", "targeted"}}
	if diff := cmp.Diff(want, r.Remainder(t.Context())); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}
