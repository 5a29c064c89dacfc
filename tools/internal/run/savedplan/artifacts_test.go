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
		var planned Record
		if err := json.Unmarshal([]byte(record), &planned); err != nil {
			t.Fatal(err)
		}
		if got := planned.Artifacts.Changed(now); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", record, got, want)
		}
		if isStale := Check(planned, Record{Artifacts: now}) == OtherArtifact; isStale != (want != nil) {
			t.Errorf("%s: stale: %t", record, isStale)
		}
	}
}
