package provider

import (
	"strings"
	"testing"

	"github.com/apparentlymart/go-versions/versions"
	"github.com/hashicorp/go-version"
)

func mustConstraint(t testing.TB, text string) Constraint {
	t.Helper()
	if text == "" {
		return Any
	}
	c, err := ParseConstraint(text)
	must(t, err)
	return c
}

// admitted has versions that meet a constraint, and some that do not.
var admitted = []struct{ rule, constraint, yes, no string }{
	{"operators", "1.2", "1.2.0", "1.2.1 1.2.0+m 1.2.0-a"},
	{"operators", "!= 1.2.3", "1.2.3+m1 1.2.4 0.1.0", "1.2.3 1.2.3-a"},
	{"operators", "> 1.2.3+m", "1.2.4", "1.2.3 1.2.3+z"},
	{"operators", ">= 1.2.3+m", "1.2.3 1.2.3+z 9.0.0", "1.2.2"},
	{"operators", "<= 1.2.3+m", "1.2.3 1.2.3+a 0.0.1", "1.2.4"},
	{"operators", "~> 1.2", "1.2.0 1.9.9", "1.1.9 2.0.0"},
	{"operators", "~> 1.2.3", "1.2.3 1.2.9", "1.2.2 1.3.0"},
	{"operators", "~> 1.2-pre", "1.2.0 1.9.9", "1.2.0-pre 2.0.0"},
	{"operators", "!= 1.4.0, >= 1.7.1, <= 1.8.0", "1.7.1 1.8.0", "1.4.0 1.8.1"},
	{"~> with one number", "~> 1", "1.0.0 1.9.9", "0.9.0 2.0.0 3.0.0"},
	{"prerelease of the next major", "~> 1.0", "1.9.9", "2.0.0-rc1"},
	{"prerelease", ">= 2.1.0-beta1", "2.1.0", "2.1.0-beta1"},
	{"prerelease", ">= 2.0.0, 2.1.0-beta1", "2.1.0-beta1", "2.1.0 2.0.0 2.1.0-beta2"},
	{"prerelease", "2.1.0-beta1+m", "2.1.0-beta1+m", "2.1.0-beta1"},
	{"prerelease", "< 2.0.0, 2.1.0-beta1", "", "2.1.0-beta1 1.0.0"},
	{"prerelease", "~> 2.0, != 2.0.1-alpha1, 2.0.1-alpha2", "2.0.1-alpha2", "2.0.1-alpha1 2.0.0"},
	{"prerelease", "", "1.0.0 0.0.1 1.0.0+m", "1.0.0-a"},
	{"0.0.0", "", "0.0.0+x", "0.0.0"},
	{"0.0.0", "0.0.0", "", "0.0.0 0.0.0+x"},
	{"0.0.0", ">= 0.0.0", "0.0.0+x 0.0.1", "0.0.0"},
}

func TestAllows(t *testing.T) {
	t.Parallel()
	for _, row := range admitted {
		c := mustConstraint(t, row.constraint)
		for text := range strings.FieldsSeq(row.yes) {
			if !c.Allows(mustVersion(t, text)) {
				t.Errorf("%s: %q refuses %s", row.rule, row.constraint, text)
			}
		}
		for text := range strings.FieldsSeq(row.no) {
			if c.Allows(mustVersion(t, text)) {
				t.Errorf("%s: %q admits %s", row.rule, row.constraint, text)
			}
		}
	}
}

func TestNaming(t *testing.T) {
	t.Parallel()
	for _, row := range []struct{ constraint, version, want string }{
		{">= 3", "3.0.2-rc07", ">= 3.0.0, 3.0.2-rc07"},
		{"", "3.0.2-rc07", "3.0.2-rc07"},
		{"3.0.2-rc07", "3.0.2-rc07", "3.0.2-rc07"},
		{"< 3", "3.0.2-rc07", "< 3.0.0"},
		{">= 3", "3.0.2", ">= 3.0.0"},
		{">= 3", "", ">= 3.0.0"},
	} {
		if got := mustConstraint(t, row.constraint).Naming(row.version).Canonical(); got != row.want {
			t.Errorf("%q with %q: got %q, want %q", row.constraint, row.version, got, row.want)
		}
	}
}

// refusedConstraints have the advice of the error.
var refusedConstraints = []struct{ rule, text, advice string }{
	{"commas", "1.0 - 2.0", "missing comma"},
	{"operators", "==1", `operator "=="`},
	{"operators", "=> 1", `did you mean ">="?`},
	{"operators", "^1", `operator "^"`},
	{"operators", "~1", `operator "~"`},
	{"spaces", ">=  1.2", "only one space"},
	{"spaces", ">\t1", ""},
	{"version syntax", "1.2.3.4", "three"},
	{"version syntax", "~> v1.2", `a "v" prefix should not be used`},
	{"version syntax", "v1.2.3", `a "v" prefix should not be used`},
	{"version syntax", "1.*", "wildcard"},
	{"words", "latest", `"latest" is not a version, such as "1.9.5", or a constraint, such as "~> 1.9"`},
	{"words", "latest:^1.5", "is not a version"},
	{"words", "min-required", "is not a version"},
	{"words", "var.release", "is not a version"},
	{"words", ">= latest", "is not a version"},
	{"words", ">= 1.0, Stable", "is not a version"},
	{"missing part", " \t\n", "omit version"},
	{"missing part", ">= 1,", ""},
	{"missing part", ">= 1 < 2", "missing comma"},
	{"missing part", "1 || 2", "missing comma"},
	{"64 bits", ">= 1.0, < 99999999999999999999", "too large"},
	{"64 bits", "9223372036854775808", "9223372036854775808"},
}

func TestParseConstraintRefuses(t *testing.T) {
	t.Parallel()
	for _, row := range refusedConstraints {
		if c, err := ParseConstraint(row.text); err == nil || !strings.Contains(err.Error(), row.advice) {
			t.Errorf("%s: %q is read as %q, %v; want %q", row.rule, row.text, c.Canonical(), err, row.advice)
		}
	}
}

// forms has the text that keys a fact, the canonical one, and the only version that can meet the constraint.
var forms = []struct{ rule, text, key, canonical, exact string }{
	{"commas", "\t>=1.0 ,\n< 2 ", ">=1.0 ,\n< 2", ">= 1.0.0, < 2.0.0", ""},
	{"canonical", "< 2, > 1", "< 2, > 1", "> 1.0.0, < 2.0.0", ""},
	{"canonical", "1.2", "1.2", "1.2.0", "1.2.0"},
	{"canonical", "~> 1.3", "~> 1.3", "~> 1.3", ""},
	{"canonical", "~> 1-beta", "~> 1-beta", "~> 1.0-beta", ""},
	{"canonical", "~> 1.0, ~> 1.0.0", "~> 1.0, ~> 1.0.0", "~> 1.0.0, ~> 1.0", ""},
	{"canonical", ">= 1.10, >= 1.9", ">= 1.10, >= 1.9", ">= 1.9.0, >= 1.10.0", ""},
	{"canonical", "1.0.0+b, 1.0.0+a, 1.0.0", "1.0.0+b, 1.0.0+a, 1.0.0", "1.0.0, 1.0.0+a, 1.0.0+b", ""},
	{"canonical", ">= 2.0, >= 2.0.0", ">= 2.0, >= 2.0.0", ">= 2.0.0", ""},
	{"order", "!= 1, < 1, <= 1, ~> 1, ~> 1.0.0, = 1, >= 1, > 1", "!= 1, < 1, <= 1, ~> 1, ~> 1.0.0, = 1, >= 1, > 1",
		"> 1.0.0, >= 1.0.0, 1.0.0, ~> 1.0.0, ~> 1.0, <= 1.0.0, < 1.0.0, != 1.0.0", ""},
	{"spelling", "~> 1.2.3-b+m, != 1-a+n", "~> 1.2.3-b+m, != 1-a+n", "!= 1.0.0-a+n, ~> 1.2.3-b+m", ""},
	{"exact", " =03.3 ", "=03.3", "3.3.0", "3.3.0"},
	{"exact", "= 1-rc1+m", "= 1-rc1+m", "1.0.0-rc1+m", "1.0.0-rc1+m"},
	{"exact", "1.0, 1.0", "1.0, 1.0", "1.0.0", ""},
	{"exact", "", "", "", ""},
}

func TestConstraintForms(t *testing.T) {
	t.Parallel()
	for _, row := range forms {
		c := mustConstraint(t, row.text)
		if c.String() != row.key || c.Canonical() != row.canonical {
			t.Errorf("%s: %q is %q, canonical %q; want %q", row.rule, row.text, c, c.Canonical(), row.canonical)
		}
		if again := mustConstraint(t, row.canonical).Canonical(); again != row.canonical {
			t.Errorf("%s: %q becomes %q", row.rule, row.canonical, again)
		}
		if v, exact := c.Exact(); exact != (row.exact != "") || exact && v.String() != row.exact {
			t.Errorf("%s: %q is exactly %s, %t; want %q", row.rule, row.text, v, exact, row.exact)
		}
	}
}

// FuzzConstraint compares with both libraries that the tools ask. The canonical text must mean the same.
func FuzzConstraint(f *testing.F) {
	for _, row := range admitted {
		f.Add(row.constraint, strings.Fields(row.yes + " " + row.no)[0])
	}
	for _, row := range refusedConstraints {
		f.Add(row.text, "1.0.0")
	}
	for _, row := range forms {
		f.Add(row.text, "1.0.0")
	}
	f.Fuzz(func(t *testing.T, text, candidate string) {
		c, err := ParseConstraint(text)
		var set versions.Set
		accepted := false
		panicked := libraryPanics(func() {
			var errFirst, errSecond error
			_, errFirst = version.NewConstraint(text)
			set, errSecond = versions.MeetingConstraintsStringRuby(text)
			accepted = errFirst == nil && errSecond == nil
		})
		if (err == nil) != (accepted && !panicked) {
			t.Fatalf("%q: %v; the libraries accept: %t, panic: %t", text, err, accepted, panicked)
		}
		if err != nil {
			return
		}
		canonical := mustConstraint(t, c.Canonical())
		if canonical.Canonical() != c.Canonical() {
			t.Fatalf("%q becomes %q, and that %q", text, c.Canonical(), canonical.Canonical())
		}
		candidates := []Version{}
		for _, text := range []string{candidate, "1.0.0", "0.0.0"} {
			if v, err := ParseVersion(text); err == nil {
				candidates = append(candidates, v)
			}
		}
		for _, term := range c.terms[:min(3, len(c.terms))] { // what a term means shows beside the version that it names
			v := boundary(term)
			patch, minor, major := v, v, v
			patch.v.Patch++
			minor.v.Minor++
			major.v.Major++
			candidates = append(candidates, v, patch, minor, major)
		}
		for _, v := range candidates {
			if c.Allows(v) != set.Has(v.v) || c.Allows(v) != canonical.Allows(v) {
				t.Fatalf("%q admits %s: %t, the library %t, as %q %t",
					c, v, c.Allows(v), set.Has(v.v), canonical, canonical.Allows(v))
			}
		}
	})
}

func TestEndsBelow(t *testing.T) {
	for pair, want := range map[[2]string]bool{
		{"< 2.0", "~> 2.0"}: true, {"~> 1.0", "2.0.0"}: true, {"<= 2.0.0", "> 2.0.0"}: true, {"1.5.0", "~> 1.6.0"}: true,
		{"<= 2.0.0", ">= 2.0.0"}: false, {"~> 2.0", "~> 1.0"}: false, {"~> 2.0", "< 1.0"}: false, {"< 2.0", "!= 3.0.0"}: false,
		{"", "~> 2.0"}: false, {"< 2.0", ""}: false,
	} {
		if got := mustConstraint(t, pair[0]).EndsBelow(mustConstraint(t, pair[1])); got != want {
			t.Errorf("%q ends below %q: %t, want %t", pair[0], pair[1], got, want)
		}
	}
}
