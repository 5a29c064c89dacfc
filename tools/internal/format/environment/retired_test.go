package environment

import (
	"testing"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
)

func TestIsRetired(t *testing.T) {
	const call = "tf_root_module(name = \"prod\")\n"
	generated := Mark{Target: "prod"}.String() + "\n" + call
	for name, c := range map[string]struct {
		top, own string
		want     bool
	}{
		"described":        {"# tf:environments envs=prod workspace={env}", generated, false},
		"by a file":        {"# gazelle:tf_environments var_files={env}.tfvars workspace={env}\r\n", generated, false},
		"renamed":          {"# tf:environments envs=live workspace={env}", generated, true},
		"nearer directive": {"# tf:environments envs=prod workspace={env}", "# tf:environments\n\n" + generated, true},
		"misspelled":       {"# tf:enviroments envs=prod workspace={env}", generated, false},
		"kept":             {"", "# keep\n" + generated, false},
		"hand-written":     {"", call, false},
	} {
		buildFile := func(dir string) *rule.File {
			f, err := rule.LoadData("BUILD", dir, []byte(map[string]string{".": c.top, "a/db": c.own}[dir]))
			if err != nil {
				t.Fatal(err)
			}
			return f
		}
		list := func(string) (files, dirs []string) { return []string{"prod.tfvars"}, nil }
		if got := IsRetired("a/db", "prod", buildFile, list); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
