package rollout

import (
	"testing"

	"rules_tf_mirror/tools/internal/targets/model/deployment"
)

func TestCountEncrypted(t *testing.T) {
	all := []*deployment.Evaluated{
		{Deployment: deployment.Deployment{Label: "//selected:tf"}, EncryptsState: true},
		{Deployment: deployment.Deployment{Label: "//block:tf"}, EncryptsState: true},
		{Deployment: deployment.Deployment{Label: "//attribute:tf", Env: map[string]string{"TF_ENCRYPTION": "state {}"}}},
		{Deployment: deployment.Deployment{Label: "//plain:tf"}},
	}
	for variable, want := range map[string]int{"": 2, "state {}": 3} {
		t.Setenv("TF_ENCRYPTION", variable)
		if got := countEncrypted(all, []string{"//selected:tf"}); got != want {
			t.Errorf("TF_ENCRYPTION=%q: got %d, want %d", variable, got, want)
		}
	}
}
