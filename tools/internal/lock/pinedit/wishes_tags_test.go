package pinedit

import (
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// atRef returns the call of a ref, and a wisher whose server has some newer tags. The ref "work-1.0" is a branch there.
func atRef(t *testing.T, ref, newer string) (wisher, requirement) {
	s, err := module.ParseSource("git::https://git.acme.dev/net.git?ref="+ref, provider.Terraform)
	if err != nil {
		t.Fatal(err)
	}
	w := wisher{Plan: &pin.Plan{Now: pin.NewState(pin.Files{Tool: provider.Terraform}, nil)}}
	w.upstream = func(gitPackage string) module.Upstream {
		if strings.HasSuffix(gitPackage, "work-1.0") {
			return module.Upstream{Kind: module.Branch}
		}
		return module.Upstream{Kind: module.Other, Revision: "commit", NewerTags: strings.Fields(newer)}
	}
	w.isAncestor = func(ancestry) (bool, error) { return true, nil }
	return w, requirement{Kind: pin.Module, Source: s.Repository(), Constraint: ref, git: s}
}

func TestNewerTagIsTakenOrNamed(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ ref, newer, taken, named string }{
		{"v1.0.0", "v1.1.0 v1.2.0 v2.0.0 v3.0.0", "v1.2.0", "v3.0.0"},
		{"refs/tags/v0.1.0", "v0.1.1 v0.2.0", "refs/tags/v0.1.1", "v0.2.0"},
		{"v2.0", "v2.1 v2.1.3 v3.0", "v2.1", "v3.0"},
		{"v2.0", "v2.1 v2.2.0", "v2.2.0", ""},
		{"1.0.0", "1.1.0 v1.1.0", "1.1.0", ""},
		{"v1.0.0", "1.1.0 v1.1.0", "v1.1.0", ""},
		{"v1", "v2", "", "v2"},
		{"v1.0.0-rc1", "v1.0.0 v1.1.0-rc1", "v1.0.0", "v1.1.0-rc1"},
		{"v1.0.0-rc1", "v1.1.0-rc1 v1.2.0", "v1.2.0", ""},
		{"v1.0.0-net", "v1.1.0-net v1.2.0-net", "", "v1.2.0-net"},
		{"v1.0.0-net", "v1.1.0-net v1.2.0", "", "v1.1.0-net v1.2.0"},
		{"abc1234", "v1.1.0 db/v1.2.0 v1.3.0 v2.0.0", "", "db/v1.2.0 v1.3.0 v2.0.0"},
		{"work-1.0", "", "", ""},
		{"main", "", "", ""},
	} {
		w, r := atRef(t, c.ref, c.newer)
		got := w.upgradedTag(r)
		named := slices.Sorted(slices.Values(xslices.Map(got.passed, func(p passedOver) string { return p.version })))
		if got.text != c.taken || strings.Join(named, " ") != c.named {
			t.Errorf("%s with %s: took %q and named %q, want %q and %q", c.ref, c.newer, got.text, named, c.taken, c.named)
		}
	}
}

// A repository may have had plain tags before each of its modules got a series, which began at 1.0.0 again.
func TestVariantIsLeftOnlyForLaterCode(t *testing.T) {
	t.Parallel()
	for isLater, want := range map[bool]string{true: "v1.5.0", false: ""} {
		w, r := atRef(t, "v1.0.0-net", "v1.5.0")
		w.isAncestor = func(ancestry) (bool, error) { return isLater, nil }
		if got := w.upgradedTag(r); got.text != want || got.version != "v1.5.0" || (got.obstacle == "") != isLater {
			t.Errorf("with later code %t: got %+v", isLater, got)
		}
	}
}

func TestNamedTagIsWrittenInItsSeries(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ ref, tag, want string }{
		{"v2.0", "v2.1", "v2.1"},
		{"v3.0.0", "v2.0.0", "v2.0.0"},
		{"v1.0.0-net", "v1.1.0-net", "v1.1.0-net"},
		{"v1.0.0", "v1.1.0+a", "v1.1.0%2Ba"},
		{"abc1234", "v1.3.0", "commit"},
		{"abc1234", "db/v1.3.0", ""},
		{"v1.0.0-db", "v1.1.0-net", ""},
		{"v1.1.0-db", "v1.1.0-net", ""},
		{"v1.1.0-hotfix", "v1.1.0-hotfix2", "v1.1.0-hotfix2"},
		{"db/v1.0.0", "v1.1.0", ""},
		{"work-1.0", "work-1.1", ""},
		{"main", "v1.1.0", ""},
	} {
		if w, r := atRef(t, c.ref, "v1.3.0"); w.namedTag(r, c.tag).text != c.want {
			t.Errorf("%s for %s: got %+v, want %q", c.tag, c.ref, w.namedTag(r, c.tag), c.want)
		}
	}
}
