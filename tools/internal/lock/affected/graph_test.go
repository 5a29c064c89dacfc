package affected

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/support/xslices"
)

func TestStatesThatTheShellCompletes(t *testing.T) {
	t.Parallel()
	partial := func(key string) string {
		return fmt.Sprintf("terraform {\n  backend \"s3\" {\n    key = %q\n  }\n}\n", key)
	}
	r := newRepository(t, texts{
		"network/main.tf": partial("network"), "other/main.tf": partial("other"), "gcs/main.tf": "terraform {\n  backend \"gcs\" {}\n}\n",
		"app/main.tf":      partial("app") + readsKey("network"),
		"by-space/main.tf": partial("by-space") + readsKey("env:/dev/network"),
		"external/main.tf": partial("external") + readsKey("elsewhere"),
		"any/main.tf":      partial("any") + "variable \"key\" {}\n" + readsState("{ key = var.key }"),
	})
	r.expect(edit{"network/main.tf", "any network app by-space"}, edit{"other/main.tf", "any other"}, edit{"gcs/main.tf", "gcs"})
	if _, warnings, _ := r.list(""); len(warnings) != 1 || !strings.Contains(warnings[0], "any/main.tf") {
		t.Errorf("got the warnings %q, want one about any", warnings)
	}
}

func TestOrder(t *testing.T) {
	t.Parallel()
	s, err := newRepository(t, texts{
		"a/main.tf": backend("a") + readsKey("b"), "b/main.tf": backend("b") + readsKey("c"), "c/main.tf": backend("c"),
		"eu-prod/main.tf": backend("eu-prod"), "product/main.tf": backend("product"),
		"x/main.tf": backend("x") + readsKey("y"), "y/main.tf": backend("y") + readsKey("x"),
	}).find("")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		ranks    map[string]int
		want     string
		after    []string // of a
		warnings int
	}{
		{nil, "c b a product x y eu-prod", []string{"b"}, 1},
		{map[string]int{"b": -1, "x": -1, "y": -1}, "c a product eu-prod", []string{"c"}, 0},
		{map[string]int{"c": 1, "product": 1, "x": -1, "y": -1}, "eu-prod c b a product", []string{"b"}, 0},
	} {
		listed, warnings := s.List(func(dir string) int { return c.ranks[dir] })
		a := xslices.Find(listed, func(d Directory) bool { return d.Directory == "a" })
		if names(listed) != c.want || !slices.Equal(a.After, c.after) || len(warnings) != c.warnings {
			t.Errorf("%v: got %+v and %q", c.ranks, listed, warnings)
		}
	}
}
