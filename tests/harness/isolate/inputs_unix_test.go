//go:build unix

package isolate

import (
	"os"
	"strings"
	"testing"
)

func TestLastingInputs(t *testing.T) {
	temporary := t.TempDir()
	if err := os.Mkdir(temporary+"/checkout", 0o755); err != nil {
		t.Fatal(err)
	}
	var all, want strings.Builder
	for _, line := range []struct {
		text  string
		stays bool
	}{
		{"# test log", true},
		{"getenv TOFU", true},
		{"getenv TOFU", false},
		{"open " + temporary + "/TestGone/001/main.tf", false},
		{"stat " + temporary + "/checkout/not yet written", true},
		{"open " + temporary + "-other/main.tf", true},
		{"open main.tf", true},
		{"open main.tf", false},
		{"chdir " + temporary + "/TestGone", true},
		{"open main.tf", true},
	} {
		all.WriteString(line.text + "\n")
		if line.stays {
			want.WriteString(line.text + "\n")
		}
	}
	if got := lastingInputs(all.String(), temporary+"/"); got != want.String() {
		t.Errorf("got:\n%swant:\n%s", got, &want)
	}
}
