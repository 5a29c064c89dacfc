package record

import (
	"encoding/json"
	"maps"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

func at(location string) stateaddr.Address {
	return stateaddr.Address{Backend: "http", Location: location, Workspace: "default"}
}

// describe returns a text such as "app=old" for each root, and then the pending ones.
func describe(r LastApply) (words []string) {
	for _, label := range slices.Sorted(maps.Keys(r.Roots)) {
		words = append(words, label+"="+r.Roots[label].Located.Location)
	}
	return append(words, r.Pending...)
}

func TestLeaving(t *testing.T) {
	last := LastApply{Roots: map[string]Root{"gone": {Located: at("gone")}, "idle": {Located: at("idle")}, "moved": {Located: at("old")}}}
	p := Planning{
		Now: deployment.Snapshot{Addresses: map[string]stateaddr.Address{"idle": {}, "moved": {}, "new": {}, "good": {}}},
		Summary: summary.New([]summary.Result{
			{Label: "good", Status: summary.Planned, State: at("good")},
			{Label: "moved", Status: summary.Failed, State: at("unchecked")},
			{Label: "new", Status: summary.Failed},
		}, []string{"gone"}),
	}
	started, completed := last.Started(p), last.Completed(p)
	for name, c := range map[string]struct {
		record LastApply
		want   []string
	}{
		"started":  {started, []string{"gone=gone", "good=good", "idle=idle", "moved=old", "good", "moved", "new"}},
		"complete": {completed.Leaving(started, summary.Remainder{}), []string{"good=good", "idle=idle", "moved=unchecked", "new="}},
		"failed": {
			completed.Leaving(started, summary.Remainder{Unfinished: []string{"new", "moved"}}),
			[]string{"gone=gone", "good=good", "idle=idle", "moved=old", "moved", "new"},
		},
		"excluded": {
			completed.Leaving(started, summary.Remainder{Postponed: []string{"moved"}}),
			[]string{"good=good", "idle=idle", "moved=old", "new=", "moved"},
		},
	} {
		if diff := cmp.Diff(c.want, describe(c.record)); diff != "" {
			t.Errorf("%s: -want +got:\n%s", name, diff)
		}
		// A version that does not know the field pending reads only these, and plans every root unless the record is complete.
		var earlier struct {
			Schema   int
			Complete bool
		}
		if err := json.Unmarshal(fact.Encode(c.record), &earlier); err != nil || earlier.Schema != 1 || earlier.Complete != (name == "complete") {
			t.Errorf("%s: an earlier version reads %+v, %v", name, earlier, err)
		}
	}
}

func TestRecordWithoutPending(t *testing.T) {
	for text, want := range map[string]bool{`{"schema": 1, "complete": true}`: true, `{"schema": 1, "complete": false}`: false} {
		var r LastApply
		if err := json.Unmarshal([]byte(text), &r); err != nil || r.IsBase() != want {
			t.Errorf("%s is a base: %t, %v", text, r.IsBase(), err)
		}
	}
}
