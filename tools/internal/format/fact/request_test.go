package fact

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
)

const fullRequest = `{"schema": 1, "tool": "tofu", "tool_version": "1.9.5",
 "platforms": ["linux_amd64", "darwin_arm64"],
 "providers": [{"source": "hashicorp/random", "version": "~> 3.1.0", "selected": "3.1.3"},
  {"source": "a//b"}, {"source": "a/c", "version": ""}],
 "facts": {"resolve/x": {"version": "1.0.0"}},
 "policy": {"signers": {"a/b": ["F00D"]}, "exceptions": {"a/c": ["unsigned"]}},
 "installation": "config", "sources": [{"kind": "network_mirror", "url": "https://m.example/", "exclude": ["a/b"]}],
 "hosts": {"acme.dev": {"providers.v1": "https://acme.dev/v1/"}},
 "provider_locks": ["x.hcl"], "downloader_config": "d.cfg"}`

func TestParseRequest(t *testing.T) {
	t.Parallel()
	got, err := ParseRequest([]byte(fullRequest))
	must(t, err)
	constraint, empty := "~> 3.1.0", ""
	want := &Request{
		Schema: 1, Tool: provider.OpenTofu, ToolVersion: "1.9.5",
		Platforms: []provider.Platform{linux, {OS: "darwin", Arch: "arm64"}},
		// No version means the newest release. An empty one, and a bad address, are errors of that entry alone.
		Providers: []Entry{
			{Source: "hashicorp/random", Version: &constraint, Selected: "3.1.3"},
			{Source: "a//b"}, {Source: "a/c", Version: &empty},
		},
		Facts: Facts{"resolve/x": json.RawMessage(`{"version": "1.0.0"}`)},
		Policy: Policy{
			Signers: map[string][]string{"a/b": {"F00D"}}, Exceptions: map[string][]string{"a/c": {"unsigned"}},
		},
		Installation:     "config",
		Sources:          []Source{{Kind: "network_mirror", URL: "https://m.example/", Exclude: []string{"a/b"}}},
		Hosts:            map[string]Host{"acme.dev": {"https://acme.dev/v1/"}},
		ProviderLocks:    []string{"x.hcl"},
		DownloaderConfig: "d.cfg",
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v\nwant %+v", got, want)
	}
	const smallest = `{"schema": 1, "tool": "terraform", "platforms": ["linux_amd64"], "providers": []}`
	if _, err := ParseRequest([]byte(smallest)); err != nil {
		t.Errorf("the smallest request: %v", err)
	}
}

func TestParseRequestRefuses(t *testing.T) {
	t.Parallel()
	without := func(old, new string) string { return strings.Replace(fullRequest, old, new, 1) }
	for text, want := range map[string]string{
		``:                               "request: ",
		`[]`:                             "array",
		`{"tool": "terraform"}`:          `"schema": 1`,
		`{"schema": null}`:               `"schema": 1`,
		`{"schema": 2, "providers": {}}`: `"schema": 1`,
		fullRequest + "{}":               "after top-level value",
		without(`"tofu"`, `"opentofu"`):  `write "terraform" or "tofu"`,
		without(`"linux_amd64", "darwin_arm64"`, ``):                  `"platforms": ["linux_amd64"]`,
		without("darwin_arm64", "darwin-arm64"):                       `"darwin-arm64"`,
		without("darwin_arm64", "linux_amd64"):                        "linux_amd64 is named twice",
		without(`"installation"`, `"instalation"`):                    `"instalation"`,
		without(`"selected"`, `"verison"`):                            `"verison"`,
		without(`"exceptions"`, `"allow_unsigned"`):                   `"allow_unsigned"`,
		without(`"~> 3.1.0"`, `3.1`):                                  "number",
		`{"schema": 1, "tool": "tofu", "platforms": ["linux_amd64"]}`: `"providers" is missing`,
	} {
		if r, err := ParseRequest([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %+v, %v; want %s", text, r, err, want)
		}
	}
}

// The extension reads this: what is null, what is absent, what is empty.
func TestWriteResponse(t *testing.T) {
	t.Parallel()
	response := Response{
		Facts: Facts{"resolve/b": Encode(Selection{"3.1.3"}), "package/a": Encode(Package{Unavailable: true})},
		Providers: []Answer{
			{
				Source: "acme.dev/a/b", Constraint: "~> 3.1.0", Version: "3.1.3",
				Packages: map[provider.Platform]Failure{linux: {Errorf(Unreachable, "no <answer>")}},
			},
			{Source: "a//b", Error: Errorf(BadAddress, "bad"), Packages: map[provider.Platform]Failure{}},
		},
		Warnings: []string{"a\x1b", "b", "b"},
	}
	const want = `{"schema":1,"facts":{"package/a":{"unavailable":true},"resolve/b":{"version":"3.1.3"}},` +
		`"providers":[` +
		`{"source":"acme.dev/a/b","constraint":"~> 3.1.0","version":"3.1.3","error":null,` +
		`"packages":{"linux_amd64":{"error":{"kind":"network","message":"no <answer>"}}}},` +
		`{"source":"a//b","constraint":"","version":"","error":{"kind":"address","message":"bad"},"packages":{}}],` +
		`"warnings":["a ","b"]}`
	var out bytes.Buffer
	must(t, response.Write(&out))
	if got := string(Encode(json.RawMessage(out.Bytes()))); got != want || !strings.HasSuffix(out.String(), "\n}\n") {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	out.Reset()
	must(t, (&Response{Providers: []Answer{}}).Write(&out))
	const empty = `{"schema":1,"facts":{},"providers":[],"warnings":[]}`
	if got := string(Encode(json.RawMessage(out.Bytes()))); got != empty {
		t.Errorf("empty: %s", got)
	}
}
