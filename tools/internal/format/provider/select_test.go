package provider

import (
	"math/rand/v2"
	"strings"
	"testing"
)

// selections have a registry's list, the version to choose, and the entries to skip.
var selections = []struct{ rule, list, constraint, want, skipped string }{
	{"unsorted list", "1.0.0 3.0.0 2.0.0 3.0.0", "", "3.0.0", ""},
	{"unsorted list", "1 1.0.0 01.0", "1.0", "1.0.0", ""},
	{"invalid version", "2.5.2 v2.5.3-alpha1", "= 2.5.2", "2.5.2", "v2.5.3-alpha1"},
	{"invalid version", "v9 1.0 nightly v9 99999999999999999999.0.0", "", "1.0.0", "99999999999999999999.0.0 nightly v9"},
	{"highest", "1.9.0 1.10.0 2.0.0", "~> 1.0", "1.10.0", ""},
	{"~> with one number", "1.0.0 2.0.0 3.0.0", "~> 1", "1.0.0", ""},
	{"prerelease", "1.0.0 2.0.0-rc1", "", "1.0.0", ""},
	{"prerelease", "2.0.0 2.1.0-beta1", ">= 2.0.0, 2.1.0-beta1", "2.1.0-beta1", ""},
	{"prerelease", "0.13.2 1.0.0-canary.2 1.0.0-canary.4", "~> 1.0.0-canary.2", "", ""},
	{"0.0.0", "0.0.0 0.0.0+x", "", "0.0.0+x", ""},
	{"metadata", "1.0.0+b 1.0.0+a 1.0.0", "", "1.0.0", ""},
	{"metadata", "1.0.0+b 1.0.0+a", ">= 1.0", "1.0.0+a", ""},
	{"metadata", "1.0.0+b 1.0.0+a 1.0.0", "1.0.0+b", "1.0.0+b", ""},
	{"empty", "", "", "", ""},
}

func TestSelect(t *testing.T) {
	t.Parallel()
	for _, row := range selections {
		list := strings.Fields(row.list)
		for range 10 { // the order of the list must not matter
			s := Select(list, mustConstraint(t, row.constraint))
			got := ""
			if s.OK {
				got = s.Version.String()
			}
			if got != row.want || strings.Join(s.Skipped, " ") != row.skipped {
				t.Errorf("%s: %q from %v: %q, skipped %v", row.rule, row.constraint, list, got, s.Skipped)
			}
			rand.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
		}
	}
}

// What messages need: the newest versions, and the prereleases that somebody may have meant.
func TestSelectForMessages(t *testing.T) {
	t.Parallel()
	const many = "1.0 1.1 1.2-rc1 1.2 1.3 1.4 1.5 2.0-a1 2.0-a2 2.0-a3 2.0-a4 2.0-a5 2.0-a6 3.0-x"
	for _, test := range []struct{ list, constraint, prereleases, newest string }{
		{many, "~> 2.0", "2.0.0-a6 2.0.0-a5 2.0.0-a4 2.0.0-a3 2.0.0-a2", "3.0.0-x 2.0.0-a6 2.0.0-a5 2.0.0-a4 2.0.0-a3"},
		{many, "~> 9.0", "3.0.0-x 2.0.0-a6 2.0.0-a5 2.0.0-a4 2.0.0-a3", "3.0.0-x 2.0.0-a6 2.0.0-a5 2.0.0-a4 2.0.0-a3"},
		{"4.52.0 5.0.0-rc1", "~> 5", "5.0.0-rc1", "5.0.0-rc1 4.52.0"},
		{"0.1.0-beta.1", "", "0.1.0-beta.1", "0.1.0-beta.1"},
		{"1 2 v3", "~> 9.0", "", "2.0.0 1.0.0"},
	} {
		s := Select(strings.Fields(test.list), mustConstraint(t, test.constraint))
		join := func(all []Version) string {
			var texts []string
			for _, v := range all {
				texts = append(texts, v.String())
			}
			return strings.Join(texts, " ")
		}
		if s.OK || join(s.Prereleases) != test.prereleases || join(s.Newest) != test.newest {
			t.Errorf("%q: %t, prereleases %s, newest %s", test.constraint, s.OK, join(s.Prereleases), join(s.Newest))
		}
	}
}

func TestKeepVersions(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ former, edited, want string }{
		{"3.5.1", "~> 3.5", "3.5.1"},
		{"3.5.1", "~> 4.0", "0.0.0"},
		{"3.5.1 3.6.3", "~> 3.5|~> 3.6", "3.5.1 3.6.3"},
		{"3.6.3 3.5.1", "~> 3.6|~> 3.5", "3.6.3 3.5.1"},
		{"1.9.8 1.10.5", "~> 1.9|~> 1.10|~> 1.11", "1.9.8 1.10.5 0.0.0"},
		{"3.5.1", "~> 3.5|~> 3.4", "3.5.1 3.5.1"}, // one was added
		{"3.5.1 3.6.3", "~> 3.5", "3.6.3"},        // one was removed
	} {
		var former []Version
		for text := range strings.FieldsSeq(test.former) {
			v, err := ParseVersion(text)
			must(t, err)
			former = append(former, v)
		}
		var edited []Constraint
		for text := range strings.SplitSeq(test.edited, "|") {
			edited = append(edited, mustConstraint(t, text))
		}
		var got []string
		for _, v := range KeepVersions(former, edited) {
			got = append(got, v.String())
		}
		if strings.Join(got, " ") != test.want {
			t.Errorf("of %s, %s have %s, want %s", test.former, test.edited, got, test.want)
		}
	}
}

func TestNewest(t *testing.T) {
	t.Parallel()
	var versions []Version
	for text := range strings.FieldsSeq("3.1.3 3.3.2 3.3.2+m 4.0.0-beta1 3.2.0") {
		v, err := ParseVersion(text)
		must(t, err)
		versions = append(versions, v)
	}
	for constraint, want := range map[string]string{
		"": "3.3.2", "~> 3.1.0": "3.1.3", "< 3.3": "3.2.0", "4.0.0-beta1": "4.0.0-beta1", ">= 4.0.0-beta1": "", "~> 5.0": "",
	} {
		got, ok := Newest(versions, mustConstraint(t, constraint))
		if ok != (want != "") || ok && got.String() != want {
			t.Errorf("%q: %s, %t, want %q", constraint, got, ok, want)
		}
	}
}
