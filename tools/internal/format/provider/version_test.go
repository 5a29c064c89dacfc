package provider

import (
	"strings"
	"testing"

	"github.com/apparentlymart/go-versions/versions"
)

func mustVersion(t testing.TB, text string) Version {
	t.Helper()
	v, err := ParseVersion(text)
	must(t, err)
	return v
}

// versionTexts have the canonical form; an empty one is an error.
var versionTexts = []struct{ rule, text, want string }{
	{"numbers", "1", "1.0.0"},
	{"numbers", "1.2", "1.2.0"},
	{"numbers", "01.02", "1.2.0"},
	{"numbers", "1.2.3.4", ""},
	{"numbers", "0.0.0", "0.0.0"},
	{"suffixes", "1.2.3-beta..1", "1.2.3-beta..1"},
	{"suffixes", "1.2.3-a-b+c-d.e", "1.2.3-a-b+c-d.e"},
	{"suffixes", "1-beta", "1.0.0-beta"},
	{"suffixes", "1.2.3-a_b", ""},
	{"suffixes", "1.2.3-a/b", ""},
	{"empty part", "1.2.3-", "1.2.3"},
	{"empty part", "1.", "1.0.0"},
	{"invalid", "v1.2.3", ""},
	{"invalid", " 1.2.3", ""},
	{"invalid", "1.2.3\n", ""},
	{"invalid", "=1.2.3", ""},
	{"invalid", "1.*", ""},
	{"invalid", "", ""},
	{"invalid", "1.2.3beta", ""},
	{"64 bits", "18446744073709551615.0.0", "18446744073709551615.0.0"},
	{"64 bits", "18446744073709551616.0.0", ""},
	{"64 bits", "0.0.99999999999999999999-beta", ""},
	{"64 bits", "v99999999999999999999", ""},
	{"64 bits", "000000000000000000000000000001.0.0", "1.0.0"},
	{"64 bits", "1.0.0-99999999999999999999", "1.0.0-99999999999999999999"},
}

func TestParseVersion(t *testing.T) {
	t.Parallel()
	for _, row := range versionTexts {
		v, err := ParseVersion(row.text)
		if (err == nil) != (row.want != "") || err == nil && v.String() != row.want {
			t.Errorf("%s: %q is read as %s, %v; want %q", row.rule, row.text, v, err, row.want)
		}
	}
}

// Each version is lower than the next. Unlike in Semantic Versioning, the tools put beta before alpha.1.
func TestVersionOrder(t *testing.T) {
	t.Parallel()
	for _, list := range []string{
		"1.0.0-beta 1.0.0-alpha.1 1.0.0",
		"1.0.0-rc1 1.0.0-rc.1",
		"1.0.0-rc.2 1.0.0-rc.1.0",
		"1.0.0-99999999999999999999 1.0.0-100000000000000000000",
		"1.0.0-beta10 1.0.0-beta2",
		"1.0.0-A 1.0.0-a",
		"1.0.0-1 1.0.0-1a 1.0.0-a",
		"0.9.10 0.10.0 1.0.0-x 1.0.0 1.0.1 1.1.0 2.0.0-a 2.0.0 10.0.0",
		// The tools do not order metadata. Here it is ordered, so that nothing is left to chance.
		"1.0.0 1.0.0+1 1.0.0+a 1.0.0+b 1.0.0+a.a 1.0.1",
	} {
		texts := strings.Fields(list)
		for i, a := range texts {
			for j, b := range texts {
				if got := mustVersion(t, a).Compare(mustVersion(t, b)); (got < 0) != (i < j) || (got > 0) != (i > j) {
					t.Errorf("%s compared with %s is %d", a, b, got)
				}
			}
		}
	}
}

// Metadata is a part of a version's identity.
func TestVersionIdentity(t *testing.T) {
	t.Parallel()
	if mustVersion(t, "1") != mustVersion(t, "01.0.0") || mustVersion(t, "1") == mustVersion(t, "1.0.0+a") {
		t.Error("1 is 01.0.0, and it is not 1.0.0+a")
	}
	for text, want := range map[string][2]bool{
		"0": {true, false}, "0.0.0+x": {false, false}, "0.0.0-x": {false, true}, "1.0.0-a": {false, true},
	} {
		if v := mustVersion(t, text); v.IsUnspecified() != want[0] || v.IsPrerelease() != want[1] {
			t.Errorf("%s: unspecified %t, prerelease %t", text, v.IsUnspecified(), v.IsPrerelease())
		}
	}
}

func TestParsePlatform(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"linux_amd64", "darwin_arm64", "windows_386", "plan9_riscv64"} {
		if p, err := ParsePlatform(text); err != nil || p.String() != text {
			t.Errorf("%q is read as %v, %v", text, p, err)
		}
	}
	// A platform becomes a file name, a repository name and a label.
	for _, text := range []string{
		"", "_", "linux", "linux_", "_amd64", "linux_amd64_v1", "linux-amd64", "Linux_amd64",
		"linux_amd64\n", "../_x", "linux_ａmd64",
	} {
		if p, err := ParsePlatform(text); err == nil || !strings.Contains(err.Error(), "linux_amd64") {
			t.Errorf("%q is read as %v, %v; want an error with an example", text, p, err)
		}
	}
}

// libraryPanics runs f and reports whether it panicked, as the library does for large numbers.
func libraryPanics(f func()) (panicked bool) {
	defer func() { panicked = recover() != nil }()
	f()
	return false
}

// FuzzParseVersion compares with the library that the tools use.
func FuzzParseVersion(f *testing.F) {
	for _, row := range versionTexts {
		f.Add(row.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got, err := ParseVersion(text)
		var want versions.Version
		var wantErr error
		panicked := libraryPanics(func() { want, wantErr = versions.ParseVersion(text) })
		accepted := !panicked && wantErr == nil
		if (err == nil) != accepted || err == nil && got.String() != want.String() {
			t.Fatalf("%q is read as %s, %v; the library: %s, %v, panic %t", text, got, err, want, wantErr, panicked)
		}
		if err == nil && mustVersion(t, got.String()) != got {
			t.Fatalf("%q prints as %q, which is another version", text, got)
		}
	})
}
