package statefile

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/tfcli"
)

func TestDecide(t *testing.T) {
	roots := []Root{{IsLocal: true}, {}, {IsDeclared: true, IsLocal: true}, {IsDeclared: true}}
	for command, want := range map[string][4]Handling{
		"output -state=f":                     {AsUsual, Isolate, Isolate, Isolate},
		"state show -state f a.b":             {AsUsual, Isolate, Isolate, Isolate},
		"state mv -state=f -state-out=g a b":  {AsUsual, Isolate, Isolate, Isolate},
		"state mv -state-out=g a b":           {AsUsual, AsUsual, AsUsual, AsUsual},
		"taint -state=f a.b":                  {AsUsual, Refuse, Refuse, Refuse},
		"untaint -state-out=g a.b":            {AsUsual, Refuse, Refuse, Refuse},
		"import -state=f a.b id":              {AsUsual, Refuse, Refuse, Refuse},
		"destroy -state=f":                    {AsUsual, Refuse, Refuse, Refuse},
		"state replace-provider -state=f a b": {AsUsual, Refuse, Refuse, Refuse},
		"plan -state=f":                       {AsUsual, AsUsual, Refuse, Refuse},
		"workspace new -state=f dev":          {AsUsual, AsUsual, Refuse, Refuse},
	} {
		line, err := tfcli.Parse(strings.Fields(command), func(string) string { return "" })
		if err != nil || !IsNamed(line) {
			t.Fatalf("%s: %v", command, err)
		}
		for i, root := range roots {
			if got := Decide(root, line); got != want[i] {
				t.Errorf("%s for %+v: got %d, want %d", command, root, got, want[i])
			}
		}
	}
}
