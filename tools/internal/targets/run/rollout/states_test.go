package rollout

import (
	"testing"

	"rules_tf_mirror/tools/internal/targets/model/deployment"
)

func TestCountEncrypted(t *testing.T) {
	all := []*deployment.Evaluated{
		{Label: "//selected:tf", EncryptsState: true},
		{Label: "//block:tf", EncryptsState: true},
		{Label: "//attribute:tf", Env: map[string]string{"TF_ENCRYPTION": "state {}"}},
		{Label: "//plain:tf"},
	}
	for variable, want := range map[string]int{"": 2, "state {}": 3} {
		t.Setenv("TF_ENCRYPTION", variable)
		if got := countEncrypted(all, []string{"//selected:tf"}); got != want {
			t.Errorf("TF_ENCRYPTION=%q: got %d, want %d", variable, got, want)
		}
	}
}
