package backend

import "testing"

func TestMayDeclare(t *testing.T) {
	for text, want := range map[string]bool{
		`tf_root_module(name = 'prod')`: true,
		`tf_root_module(name = "production", tags = ["prod"], tfvars = {"env": "prod"})`: false,
		`root(name = "production", env = "prod", tags = ["prod"])`:                       false,
		`tf_root_module(name = "production") # was "prod"`:                               false,
		`[tf_root_module(name = env) for env in ["dev", "prod"]]`:                        true,
		`roots(name = "app", envs = ["dev", "prod"])`:                                    true,
		`root("prod")`: true,
		``:             false,
	} {
		if got := MayDeclare(text, "prod"); got != want {
			t.Errorf("%s: got %t", text, got)
		}
	}
}
