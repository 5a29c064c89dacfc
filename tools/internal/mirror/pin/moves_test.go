package pin

import (
	"fmt"
	"strings"
	"testing"
)

func TestFindRenames(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ gone, added, want string }{
		{"a", "b", "a:b"},
		{"dev prod", "production development staging", "dev:development prod:production"},
		{"eu us", "prod-us prod-eu", "eu:prod-eu us:prod-us"},
		{"a b", "x y", ""},
		{"a", "", ""},
	} {
		if got := fmt.Sprint(FindRenames(strings.Fields(c.gone), strings.Fields(c.added))); got != "map["+c.want+"]" {
			t.Errorf("%s to %s: %s", c.gone, c.added, got)
		}
	}
}
