package pin

import (
	"fmt"
	"strings"
	"testing"
)

func TestFindMoves(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ gone, added, want string }{
		{"a", "b", "a:b"},
		{"dev prod", "live/prod live/dev", "dev:live/dev prod:live/prod"},
		{"dev prod", "production development staging", "dev:development prod:production"},
		{"env/eu/db env/us/db", "live/us/db live/eu/db", "env/eu/db:live/eu/db env/us/db:live/us/db"},
		{"a b", "x y", ""},
		{"a", "", ""},
	} {
		if got := fmt.Sprint(FindMoves(strings.Fields(c.gone), strings.Fields(c.added))); got != "map["+c.want+"]" {
			t.Errorf("%s to %s: %s", c.gone, c.added, got)
		}
	}
}
