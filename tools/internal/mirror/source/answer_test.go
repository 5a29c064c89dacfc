package source

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/trust"
	"rules_tf_mirror/tools/internal/support/debuglog/debuglogtest"
)

var sha = strings.Repeat("0a", 32)

const zip14 = "terraform-provider-widget_1.4.0_linux_amd64.zip"

// downloadBody returns a good download answer with one field replaced; nil removes it.
func downloadBody(field string, value any) []byte {
	answer := map[string]any{
		"protocols": []string{"5.0"}, "os": "linux", "arch": "amd64", "filename": zip14, "shasum": sha,
		"download_url": "https://cdn.acme.dev/w.zip", "shasums_url": "https://cdn.acme.dev/SHA256SUMS",
		"shasums_signature_url": "https://cdn.acme.dev/SHA256SUMS.sig",
	}
	answer[field] = value
	if value == nil {
		delete(answer, field)
	}
	return fact.Encode(answer)
}

// locateWith asks for acme/widget 1.4.0, about which the default registry answers everything with one body.
func locateWith(t testing.TB, tool provider.Tool, body []byte, environ ...string) (*Package, error) {
	r := request()
	r.Tool = tool
	answer := func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(body) }
	_, pkg, err := find(t, newSet(t, r, internet(answer), environ, func() {}), public+"/acme/widget:1.4.0")
	return pkg, err
}

// TestDownloadAnswer is R-REG-8 to R-REG-13: what is recorded of a good answer. What may be a secret is not.
func TestDownloadAnswer(t *testing.T) {
	debuglogtest.Forbid(t, "s3cret")
	const plain = "https://cdn.acme.dev/w.zip"
	const relative = "https://registry.terraform.io/v1/providers/acme/widget/1.4.0/download/linux/w.zip"
	long := strings.Repeat("s3cret", 17)
	for _, test := range []struct {
		name, field string
		value       any
		recorded    string
		ephemeral   bool
	}{
		{"another stem", "filename", "Widget_1.4.0_linux_amd64.zip", plain, false},
		{"v in the file name", "filename", "terraform-provider-widget_v1.4.0_linux_amd64.zip", plain, false},
		{"upper-case hash", "shasum", strings.ToUpper(sha), plain, false},
		{"relative", "download_url", "w.zip", relative, false},
		{"host without a scheme", "download_url", "//cdn.acme.dev/w.zip", plain, false},
		{"plain http", "download_url", "http://cdn.acme.dev/w.zip", "http://cdn.acme.dev/w.zip", false},
		{"fragment", "download_url", plain + "#fragment", plain, false},
		{"query", "download_url", plain + "?sig=s3cret", plain, true},
		{"relative with a query", "download_url", "w.zip?token=s3cret", relative, true},
		{"long segment", "download_url", "https://cdn.acme.dev/o/" + long + "/w.zip", "https://cdn.acme.dev/o/", true},
		{"archivist", "download_url", "https://t.acme.dev/_archivist/s3cret", "https://t.acme.dev/_archivist/", true},
		{"no protocols", "protocols", nil, plain, false},
		{"protocols that are no versions", "protocols", []any{"five", nil}, plain, false},
		{"a protocol that is no version", "protocols", []string{"five", "5.0"}, plain, false},
		{"null keys", "signing_keys", map[string]any{"gpg_public_keys": nil}, plain, false},
		{"no signed list", "shasums_url", nil, plain, false},
		{"unknown field", "x", 7, plain, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			pkg, err := locateWith(t, "terraform", downloadBody(test.field, test.value))
			if err != nil {
				t.Fatal(err)
			}
			f := pkg.Fact
			if f.DownloadURL != test.recorded || f.Ephemeral != test.ephemeral || f.SHA256 != sha || f.Filename == "" {
				t.Errorf("fact %+v, want %s, ephemeral %v", f, test.recorded, test.ephemeral)
			}
		})
	}
}

// TestBadDownloadAnswer: what is refused, without a text of the answer.
func TestBadDownloadAnswer(t *testing.T) {
	debuglogtest.Forbid(t, "s3cret")
	for _, test := range []struct {
		field  string
		value  any
		wanted string
	}{
		{"os", "darwin", "another platform"},
		{"os", "Linux", "another platform"},
		{"arch", nil, "another platform"},
		{"protocols", []any{5.0}, `"protocols`},
		{"download_url", nil, "missing or empty"},
		{"download_url", "https://x:s3cret/", "not a URL"},
		{"download_url", "https://u:s3cret@cdn.acme.dev/w.zip", "user name or password"},
		{"download_url", "s3cret://x/w.zip", "not an http or https URL"},
		{"download_url", "https:///w.zip", "not an http or https URL"},
		{"download_url", "https://169.254.169.254/w.zip", "internal"},
		{"download_url", "https://cdn.acme.dev/s3cret-token/w.zip", "contains the registry token"},
		{"shasum", sha[1:], "64 hex digits"},
		{"shasum", nil, "64 hex digits"},
		{"filename", "terraform-provider-widget_1.4.1_linux_amd64.zip", `"` + zip14 + `"`},
		{"filename", "terraform-provider-widget_1.4.0_linux_arm64.zip", "another package"},
		{"filename", "../" + zip14, "another package"},
		{"filename", nil, "another package"},
		{"signing_keys", map[string]any{"gpg_public_keys": []any{nil}}, "null"}, // R-REG-9
		{"signing_keys", 7, `"signing_keys"`},
	} {
		body := downloadBody(test.field, test.value)
		_, err := locateWith(t, "terraform", body, "TF_TOKEN_registry_terraform_io=s3cret-token")
		wantError(t, err, fact.BadResponse, "host registry.terraform.io responded to https://", test.wanted)
	}
}

// TestKeysAndHashes: the keys are returned as they are, and of tofu's registry what it says about all platforms
// (R-AUTH-26).
func TestKeysAndHashes(t *testing.T) {
	t.Parallel()
	keys := json.RawMessage(`{"gpg_public_keys":[{"key_id":"x","ascii_armor":"armor","trust_signature":"trust"}]}`)
	pkg, err := locateWith(t, "terraform", downloadBody("signing_keys", keys))
	if err != nil || !slices.Equal(pkg.Keys, []trust.SigningKey{{ASCIIArmor: "armor", TrustSignature: "trust"}}) {
		t.Errorf("package %+v, %v", pkg, err)
	}
	for packages, want := range map[string]int{
		`null`: 0, `"none"`: 0, `{}`: 0, `{"linux_amd64":1}`: 0,
		`{"linux_amd64":{"hashes":["zh:a","h1:b","c"],"package_size":7},"x":{"hashes":["zh:a"]}}`: 2,
	} {
		for tool, want := range map[provider.Tool]int{"tofu": want, "terraform": 0} {
			pkg, err := locateWith(t, tool, downloadBody("packages", json.RawMessage(packages)))
			if err != nil || len(pkg.Hashes[linux]) != want {
				t.Errorf("%s, packages %s: %+v, %v; want %d hashes", tool, packages, pkg, err, want)
			}
		}
	}
}

// TestDocumentAddresses: what a download answer may name, and no secret of it in any text.
func TestDocumentAddresses(t *testing.T) {
	debuglogtest.Forbid(t, "s3cret")
	for reference, kind := range map[string]fact.Kind{
		"":                             "",
		"https://cdn.acme.dev/missing": "",
		"/sums?sig=s3cret":             fact.BadResponse,
		"/_archivist/s3cret/sums":      fact.BadResponse,
		"https://u:s3cret@acme.dev/x":  fact.BadResponse,
		"https://127.0.0.1/s3cret":     fact.Unreachable,
	} {
		s := newSet(t, request(), internet(func(w http.ResponseWriter, r *http.Request) {
			w.WriteHeader(map[bool]int{true: 404, false: 400}[r.URL.Path == "/missing"])
		}), nil, func() {})
		pkg := &Package{question: question{address: address(t, "acme/widget")}, sums: reference,
			base: &url.URL{Scheme: "https", Host: public, Path: "/x"}, public: true}
		document, _, err := s.SignedList(t.Context(), pkg)
		if kind != "" {
			wantError(t, err, kind)
		} else if err != nil || !document.Missing || document.Shown == "" {
			t.Errorf("%q: document %+v, %v; want a missing one", reference, document, err)
		}
	}
}

// FuzzAnswers: whatever a server answers, errors have no control characters, and a fact can be read again.
func FuzzAnswers(f *testing.F) {
	f.Add(downloadBody("x", nil))
	f.Add(downloadBody("download_url", "https://h/_archivist/v1/object/"+strings.Repeat("a", 200)+"/%2f"))
	f.Add(downloadBody("download_url", "//u@h/\x7f"))
	f.Add([]byte(`{"versions":[null,{"version":7},"\u001b",{"version":"1.0.0"}],"warnings":["a\nb"]}`))
	f.Add([]byte(`{"providers.v1":"https://u:p@h/?q#f"}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		pkg, err := locateWith(t, "tofu", body)
		if err == nil {
			a, v := address(t, "acme/widget"), version(t, "1.4.0")
			facts := fact.Facts{}
			facts.Set(fact.PackageKey(a, v, linux), pkg.Fact)
			if again, ok, err := facts.Package(a, v, linux); !ok || err != nil || again != pkg.Fact {
				t.Errorf("the fact %+v is read again as %+v, %v", pkg.Fact, again, err)
			}
		}
		_, listErr := parseVersions(body)
		services, serviceErr := parseDiscovery("application/json", body)
		if serviceErr == nil {
			_, serviceErr = findService(discoveryURL("r.example"), services, providerRegistry)
		}
		for _, err := range []error{err, listErr, serviceErr} {
			if err != nil && strings.ContainsAny(err.Error(), "\r\x1b\x00") {
				t.Errorf("control characters in %q", err)
			}
		}
	})
}
