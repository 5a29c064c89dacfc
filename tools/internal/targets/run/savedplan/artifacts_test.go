package savedplan

import (
	"encoding/json"
	"slices"
	"testing"
)

func TestChangedArtifacts(t *testing.T) {
	now := Artifacts{"//:a": "1", "//:b": "2"}
	for record, want := range map[string][]string{
		`{}`:                nil, // of an earlier release
		`{"Artifacts": {}}`: {"//:a", "//:b"},
		`{"Artifacts": {"//:a": "1", "//:b": "2"}}`:              nil,
		`{"Artifacts": {"//:a": "1", "//:b": "3", "//:c": "4"}}`: {"//:b", "//:c"},
	} {
		var planned Description
		if err := json.Unmarshal([]byte(record), &planned); err != nil {
			t.Fatal(err)
		}
		if got := planned.Artifacts.Changed(now); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", record, got, want)
		}
		if isStale := Check(planned, Description{Artifacts: now}) == OtherArtifact; isStale != (want != nil) {
			t.Errorf("%s: stale: %t", record, isStale)
		}
	}
}

func TestDecideAfterRebuild(t *testing.T) {
	flags := Flags{{Name: "var", Digest: "1"}}
	for name, c := range map[string]struct {
		Situation
		want Decision
	}{
		"unattended":              {Situation{Change: OtherArtifact}, StopRebuilt},
		"attended":                {Situation{Change: OtherArtifact, IsAttended: true}, PlanAnew},
		"attended, losing flags":  {Situation{Change: OtherArtifact, IsAttended: true, Planned: Description{Flags: flags}}, StopRebuilt},
		"allowed":                 {Situation{AllowsRebuilt: true}, ApplySaved},
		"allowed, with its flags": {Situation{AllowsRebuilt: true, Planned: Description{Flags: flags}, Flags: flags, Typed: flags}, ApplySaved},
		"allowed, edited":         {Situation{AllowsRebuilt: true, Change: Configuration}, StopOutdated},
		"allowed, edited, asking": {Situation{AllowsRebuilt: true, Change: Configuration, IsAttended: true}, PlanAnew},
	} {
		c.Planned.Outcome = Changes
		c.Rebuilt = []string{"//:a"}
		if got := Decide(c.Situation); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}
