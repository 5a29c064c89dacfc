package rollout

import (
	"testing"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/run/rollout/schedule"
)

func TestEnvironmentMovesState(t *testing.T) {
	const label = "//db:prod"
	at := func(location string) stateaddr.Address {
		return stateaddr.Address{Backend: "s3", Location: location, Workspace: "default"}
	}
	inCode := func(location string, abandoned ...string) deployment.Snapshot {
		return deployment.Snapshot{Addresses: map[string]stateaddr.Address{label: at(location)}, Abandoned: abandoned}
	}
	recorded := Recorded{Roots: inCode("key=db"), Located: map[string]stateaddr.Address{label: at("old/db")}}
	for name, c := range map[string]struct {
		now     deployment.Snapshot
		located string
		want    bool
	}{
		"same bucket":                            {inCode("key=db"), "old/db", false},
		"another bucket":                         {inCode("key=db"), "new/db", true},
		"abandoned":                              {inCode("key=db", "old/db"), "new/db", false},
		"unknown":                                {inCode("key=db"), "", false},
		"the comparison of the code has decided": {inCode("key=other", "key=db"), "old/other", false},
	} {
		root := &schedule.Root{}
		root.Label = label
		root.State = at(c.located)
		codeStates{located: recorded.stillLocated(c.now)}.markRelocated([]*schedule.Root{root})
		if got := root.Former != nil && root.Former.State == at("old/db"); got != c.want {
			t.Errorf("%s: relocated: %v, want %v", name, got, c.want)
		}
	}
}
