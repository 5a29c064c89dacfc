package rollout

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
)

func TestCompareStates(t *testing.T) {
	type keys = map[string]string // by label
	in := func(key string) stateaddr.Address { return stateaddr.Address{Backend: "s3", Location: "b/" + key} }
	snapshot := func(all keys) deployment.Snapshot {
		s := deployment.Snapshot{Addresses: map[string]stateaddr.Address{}}
		for label, key := range all {
			s.Addresses[label] = in(key)
		}
		return s
	}
	had := func(label, key string) deployment.Former { return deployment.Former{Label: label, State: in(key)} }
	type relocations = map[string]deployment.Relocation
	for name, c := range map[string]struct {
		before, now keys
		want        relocations
		orphans     int
		isContinued bool // //a:tf
	}{
		"moved":   {before: keys{"//a:tf": "a"}, now: keys{"//b:tf": "a"}, isContinued: true},
		"deleted": {before: keys{"//a:tf": "a"}, orphans: 1},
		"edited": {
			before: keys{"//a:tf": "a"}, now: keys{"//a:tf": "new"}, orphans: 1, want: relocations{"//a:tf": {Former: had("//a:tf", "a")}},
		},
		"a copy gets its own key": {before: keys{"//a:tf": "a", "//b:tf": "a"}, now: keys{"//a:tf": "a", "//b:tf": "b"}},
		"one goes, and two come": {
			before: keys{"//a:tf": "a"}, now: keys{"//b:tf": "b", "//c:tf": "c"}, orphans: 1,
			want: relocations{
				"//b:tf": {Former: had("//a:tf", "a"), Uncertain: true, Rival: "//c:tf"},
				"//c:tf": {Former: had("//a:tf", "a"), Uncertain: true, Rival: "//b:tf"},
			},
		},
		"swapped": {
			before: keys{"//a:tf": "a", "//b:tf": "b"}, now: keys{"//a:tf": "b", "//b:tf": "a"},
			want: relocations{
				"//a:tf": {Former: had("//a:tf", "a"), Holder: "//b:tf", TakenFrom: "//b:tf"},
				"//b:tf": {Former: had("//b:tf", "b"), Holder: "//a:tf", TakenFrom: "//a:tf"},
			},
		},
	} {
		d := compareStates(snapshot(c.before), snapshot(c.now), t.TempDir())
		if diff := cmp.Diff(c.want, d.relocations, cmpopts.EquateEmpty()); diff != "" {
			t.Errorf("%s: -want +got:\n%s", name, diff)
		}
		if len(d.orphans) != c.orphans || d.isContinued["//a:tf"] != c.isContinued {
			t.Errorf("%s: orphans %v, continued %v", name, d.orphans, d.isContinued)
		}
	}
}
