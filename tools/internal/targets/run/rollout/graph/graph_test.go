package graph

import "testing"

func TestPath(t *testing.T) {
	for label, want := range map[string]string{
		"//live/db:envs/prod.tfvars": "live/db/envs/prod.tfvars",
		"//:prod.tfvars":             "prod.tfvars",
		"//live:größe x.txt":         "live/größe x.txt", // which Gazelle's label.Parse rejects
	} {
		if got := Path(label); got != want {
			t.Errorf("%s: got %q, want %q", label, got, want)
		}
	}
	if Path("@values//live:prod.tfvars") == Path("//live:prod.tfvars") {
		t.Error("a file of another repository has the path of one in this")
	}
}
