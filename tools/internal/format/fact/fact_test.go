package fact

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"unicode"

	"rules_tf_mirror/tools/internal/format/provider"
)

const (
	sum     = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
	address = "https://releases.example.com/terraform-provider-random_3.1.3_linux_amd64.zip"
)

var linux = provider.Platform{OS: "linux", Arch: "amd64"}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func source(t testing.TB, text string) provider.Address {
	t.Helper()
	a, err := provider.ParseAddress(text, provider.Terraform)
	must(t, err)
	return a
}

func version(t testing.TB, text string) provider.Version {
	t.Helper()
	v, err := provider.ParseVersion(text)
	must(t, err)
	return v
}

func constraint(t testing.TB, text string) provider.Constraint {
	t.Helper()
	if text == "" {
		return provider.Any
	}
	c, err := provider.ParseConstraint(text)
	must(t, err)
	return c
}

// The extension makes the same keys from the text of a tag.
func TestKeys(t *testing.T) {
	t.Parallel()
	random, widget := source(t, "random"), source(t, "localhost:8443/acme/widget")
	const address = "registry.terraform.io/hashicorp/random"
	for want, got := range map[string]string{
		"resolve/" + address + "/~> 3.1.0":                          ResolveKey(random, constraint(t, " ~> 3.1.0\n")),
		"resolve/" + address + "/>=1.0 ,\n< 2":                      ResolveKey(random, constraint(t, ">=1.0 ,\n< 2")),
		"resolve/localhost:8443/acme/widget/latest":                 ResolveKey(widget, provider.Any),
		"package/localhost:8443/acme/widget/1.0.0-rc.1/linux_amd64": PackageKey(widget, version(t, "1-rc.1"), linux),
		"verified/" + address + "/3.1.3":                            VerifiedKey(random, version(t, "3.1.3")),
		"signer/" + address:                                         SignerKey(random),
		"hash/" + address + "/3.1.3":                                HashKey(random, version(t, "3.1.3")),
	} {
		if got != want {
			t.Errorf("key %q, want %q", got, want)
		}
	}
}

// values are recorded facts of registry.terraform.io/hashicorp/random, with what is wrong with them.
var values = []struct{ kind, text, reason string }{
	{"resolve", `{"version":"3.1.3"}`, ""},
	{"resolve", `{"version":"3.1"}`, `must be written as "3.1.0"`},
	{"resolve", `{"version":"3.2.0"}`, "does not admit"},
	{"resolve", `{"version":"3.1.4-rc1"}`, "does not admit"},
	{"resolve", `{"version":"../../x"}`, "../../x"},
	{"resolve", `{}`, "version"},
	{"resolve", `[]`, "array"},
	{"resolve", `{`, "unexpected EOF"},
	{"resolve", `{"version":"3.1.3","versoin":"x"}`, `unknown field "versoin"`},
	{"resolve", `{"version":"3.1.3"}{}`, "text after"},

	{"package", `{"download_url":"` + address + `","filename":"f","sha256":"` + sum + `"}`, ""},
	{"package", `{"download_url":"http://127.0.0.1:80/a%20b","sha256":"` + sum + `","ephemeral":true}`, ""},
	{"package", `{"unavailable":true}`, ""},
	{"package", `{"sha256":"` + sum + `","mirror":"acme.dev:80/a/b/c.zip"}`, ""},
	{"package", `{}`, "64 lower-case hex digits"},
	{"package", `{"unavailable":true,"sha256":"` + sum + `"}`, "excludes every other field"},
	{"package", `{"download_url":"` + address + `","sha256":"` + strings.ToUpper(sum) + `"}`, "64 lower-case hex"},
	{"package", `{"download_url":"` + address + `?sig=s3cret","sha256":"` + sum + `"}`, "download_url"},
	{"package", `{"download_url":"https://me:s3cret@acme.dev/x.zip","sha256":"` + sum + `"}`, "download_url"},
	{"package", `{"download_url":"file:///etc/passwd","sha256":"` + sum + `"}`, "download_url"},
	{"package", `{"download_url":"https:x.zip","sha256":"` + sum + `"}`, "download_url"},
	{"package", `{"mirror":"../c.zip","sha256":"` + sum + `"}`, "mirror"},
	{"package", `{"mirror":"/c.zip","sha256":"` + sum + `"}`, "mirror"},
	{"package", `{"mirror":"..\\c.zip","sha256":"` + sum + `"}`, "mirror"},
	{"package", `{"mirror":"c.zip","download_url":"` + address + `","sha256":"` + sum + `"}`, "mirror"},

	{"verified", `{"zh":{"linux_amd64":"` + sum + `"},"other":["` + sum + `"],"signer":"F00D","tier":"partner"}`, ""},
	{"verified", `{"zh":{"linux_amd64":"` + sum + `"},"other":[],"signer":"","tier":"unsigned"}`, ""},
	{"verified", `{"zh":{"linux_amd64":"x"},"other":[],"signer":"F00D","tier":"partner"}`, "64 lower-case hex digits"},
	{"verified", `{"zh":{},"other":["x"],"signer":"F00D","tier":"partner"}`, "64 lower-case hex digits"},
	{"verified", `{"zh":{"Linux":"` + sum + `"},"other":[],"signer":"F00D","tier":"partner"}`, "Linux"},
	{"verified", `{"zh":{},"other":[],"signer":"F00D","tier":"unsigned"}`, "is inconsistent with"},
	{"verified", `{"zh":{},"other":[],"signer":"","tier":"official"}`, "is inconsistent with"},

	{"signer", `{"fingerprints":["F00D"],"tier":"partner"}`, ""},
	{"signer", `{"fingerprints":"F00D"}`, "string"},
	{"hash", `{"linux_amd64":"h1:x"}`, ""},
	{"hash", `{"linux":"h1:x"}`, "<os>_<arch>"},
}

// read reads a fact of one kind, and returns it as it would be written.
func read(t *testing.T, kind, text string) (string, error) {
	a, v, c := source(t, "random"), version(t, "3.1.3"), constraint(t, "~> 3.1.0")
	facts := Facts{}
	keys := []string{ResolveKey(a, c), PackageKey(a, v, linux), VerifiedKey(a, v), SignerKey(a), HashKey(a, v)}
	for _, key := range keys {
		if strings.HasPrefix(key, kind) {
			facts[key] = json.RawMessage(text)
		}
	}
	var value any
	var err error
	switch kind {
	case "resolve":
		var selected provider.Version
		selected, _, err = facts.Selected(a, c)
		value = Selection{selected.String()}
	case "package":
		value, _, err = facts.Package(a, v, linux)
	case "verified":
		value, err = facts.Verified(a, v)
	case "signer":
		value, err = facts.Signer(a)
	default:
		value, err = facts.Hashes(a, v)
	}
	return string(Encode(value)), err
}

// What is recorded is read and written byte for byte. What people broke is an error that says how to repair it.
func TestValues(t *testing.T) {
	t.Parallel()
	for _, test := range values {
		got, err := read(t, test.kind, test.text)
		if test.reason == "" {
			if err != nil || got != test.text {
				t.Errorf("%s: %s becomes %s, %v", test.kind, test.text, got, err)
			}
			continue
		}
		if err == nil || KindOf(err) != BadResponse || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: %s: error %v of kind %s", test.kind, test.text, err, KindOf(err))
			continue
		}
		for _, part := range []string{test.reason, `"` + test.kind + "/registry", "lock", "@tf_toolchains//:manifest.json"} {
			if !strings.Contains(err.Error(), part) {
				t.Errorf("%s: %s: %q lacks %q", test.kind, test.text, err, part)
			}
		}
	}
}

func TestNothingRecorded(t *testing.T) {
	t.Parallel()
	a, v := source(t, "random"), version(t, "1.0.0")
	for name, facts := range map[string]Facts{"nil": nil, "deleted": {
		ResolveKey(a, provider.Any): nil, PackageKey(a, v, linux): nil, VerifiedKey(a, v): nil, SignerKey(a): nil,
	}} {
		_, selected, errSelected := facts.Selected(a, provider.Any)
		_, found, errPackage := facts.Package(a, v, linux)
		verified, errVerified := facts.Verified(a, v)
		signer, errSigner := facts.Signer(a)
		hashes, errHashes := facts.Hashes(a, v)
		err := errors.Join(errSelected, errPackage, errVerified, errSigner, errHashes)
		if err != nil || selected || found || verified != nil || signer != nil || len(hashes) > 0 {
			t.Errorf("%s: %t, %t, %v, %v, %v, %v", name, selected, found, verified, signer, hashes, err)
		}
	}
}

// Without its signer/ fact, a source still has the signers of its verified versions, and of no other source.
func TestSigner(t *testing.T) {
	t.Parallel()
	a, facts := source(t, "acme/widget"), Facts{}
	for i, v := range []Verified{
		{Signer: "B", Tier: Official}, {Signer: "A", Tier: Community}, {Tier: UnsignedTier},
		{Signer: "B", Tier: Partner},
	} {
		facts.Set(VerifiedKey(a, version(t, fmt.Sprint(i+1))), v)
	}
	facts.Set(VerifiedKey(source(t, "acme/widget2"), version(t, "1")), Verified{Signer: "C", Tier: Official})
	want := &Signer{Fingerprints: []string{"A", "B"}, Tier: Community}
	if got, err := facts.Signer(a); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
	facts.Set(SignerKey(a), Signer{Fingerprints: []string{"D"}, Tier: Partner})
	if got, err := facts.Signer(a); err != nil || !reflect.DeepEqual(got.Fingerprints, []string{"D"}) {
		t.Errorf("with a signer/ fact: %+v, %v", got, err)
	}
}

func TestSame(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		a, b string // empty: no value
		want bool
	}{
		{`{"a":1,"b":[2]}`, ` { "b": [2], "a": 1 } `, true}, {`"\u0041"`, `"A"`, true}, {"", "", true},
		{`{"a":1}`, `{"a":2}`, false}, {`[1,2]`, `[2,1]`, false}, {`null`, "", false}, {"{", "{", false},
	} {
		raw := func(text string) json.RawMessage {
			if text == "" {
				return nil
			}
			return json.RawMessage(text)
		}
		if got := Same(raw(test.a), raw(test.b)); got != test.want {
			t.Errorf("%s and %s: %t", test.a, test.b, got)
		}
	}
}

func TestErrors(t *testing.T) {
	t.Parallel()
	cause := errors.New("connection refused by \x1b[2J\u202e" + strings.Repeat("x", 60_000))
	for name, test := range map[string]struct {
		err  error
		want Kind
	}{
		"wrapped":        {fmt.Errorf("entry 1: %w", Errorf(BadResponse, "x")), BadResponse},
		"outermost wins": {Errorf(NoPackage, "y: %w", Errorf(NotFound, "x")), NoPackage},
		"canceled":       {fmt.Errorf("get: %w", context.Canceled), Canceled},
		"without a kind": {cause, Unreachable},
	} {
		if got := KindOf(test.err); got != test.want {
			t.Errorf("%s: kind %q, want %q", name, got, test.want)
		}
	}
	err := Errorf(Unreachable, "host acme.dev: %w; run `this`", cause)
	if !errors.Is(err, cause) {
		t.Error("the cause is lost")
	}
	// Causes hold what others wrote. The advice at the end stays.
	report := Report(fmt.Errorf("a/b: %w", err))
	if report.Kind != Unreachable || !strings.HasSuffix(report.Message, "; run `this`") || len(report.Message) > 2100 ||
		strings.ContainsFunc(report.Message, func(r rune) bool { return !unicode.IsPrint(r) }) {
		t.Errorf("%s: %.200q", report.Kind, report.Message)
	}
	if Report(nil) != nil {
		t.Error("no error is an error")
	}
}
