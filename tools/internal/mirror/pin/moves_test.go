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

func TestNamesResemble(t *testing.T) {
	t.Parallel()
	for pair, want := range map[string]bool{
		"prod production": true, "stage staging": true, "eu prod-eu": true, "dev qa": false, "prod-eu prod-us": false, "dev demo": false,
	} {
		if a, b, _ := strings.Cut(pair, " "); NamesResemble(a, b) != want {
			t.Errorf("%s: want %t", pair, want)
		}
	}
}
