package wrapper

import (
	"slices"
	"strings"
	"testing"
)

func TestCutChdir(t *testing.T) {
	for args, want := range map[string]string{
		"plan": ".", "-chdir=live plan": "live", "--chdir=live plan": "live", "-chdir live plan": "live", "--chdir live plan": "live",
		"-chdir= plan": ".", "-chdir=other -chdir live plan": "live", "-chdir=live -- plan": "live",
	} {
		if dir, rest := cutChdir(strings.Fields(args)); dir != want || !slices.Equal(rest, []string{"plan"}) {
			t.Errorf("%q runs %q in %q, want plan in %q", args, rest, dir, want)
		}
	}
}
