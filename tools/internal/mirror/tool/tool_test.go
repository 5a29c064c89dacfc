package tool_test

import (
	"context"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/tool"
)

var platforms = registry.Platforms("darwin_arm64", "linux_amd64")

// options returns a request for versions of a tool, answered by the fixture registry and signed by its key.
func options(t *testing.T, reg *registry.Registry, name string, versions ...string) tool.Options {
	t.Helper()
	r := &fact.Request{Facts: fact.Facts{}}
	for _, text := range append(platforms, "windows_arm64") {
		p, err := provider.ParsePlatform(text)
		if err != nil {
			t.Fatal(err)
		}
		r.Platforms = append(r.Platforms, p)
	}
	for _, version := range versions {
		r.Tools = append(r.Tools, fact.Tool{Name: name, Version: version})
	}
	get := func(_ context.Context, url string) ([]byte, error) {
		response, err := reg.HTTPClient().Get(url)
		if err != nil {
			return nil, err
		}
		defer response.Body.Close()
		if response.StatusCode == http.StatusNotFound {
			return nil, nil
		}
		return io.ReadAll(response.Body)
	}
	return tool.Options{Request: r, Key: reg.DefaultKey().Armored(), Get: get}
}

func resolve(t *testing.T, o tool.Options) ([]*tool.Answer, fact.Facts) {
	t.Helper()
	return tool.Resolve(t.Context(), o)
}

// fails resolves one tool that must fail with this kind and these texts, and leave no fact about a package.
func fails(t *testing.T, o tool.Options, kind fact.Kind, texts ...string) {
	t.Helper()
	answers, facts := resolve(t, o)
	err := answers[0].Err
	if err == nil || fact.KindOf(err) != kind {
		t.Fatalf("error %v, want kind %s", err, kind)
	}
	for _, text := range append(texts, o.Request.Tools[0].Name) {
		if !strings.Contains(err.Error(), text) {
			t.Errorf("%q lacks %q", err, text)
		}
	}
	for key := range facts {
		if strings.HasPrefix(key, "tool/") {
			t.Errorf("a failed tool has the fact %s", key)
		}
	}
}

// Both tools are found where they are in the world. Facts then answer everything.
func TestResolve(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"terraform", "tofu"} {
		reg := registry.Start(t)
		newest := reg.Tool(name).Version("1.9.5", platforms)
		other := reg.Tool(name).Version("1.10.0", platforms)
		for _, unwanted := range []string{"1.9.6-beta1", "1.9.9+ent", "1.9", "0.11.15-oci", "nonsense"} {
			reg.Tool(name).Version(unwanted, platforms)
		}
		o := options(t, reg, name, "~> 1.9.0", "1.10.0")
		answers, facts := resolve(t, o)
		want := fact.Facts{}
		want.Set("resolve/tool/"+name+"/~> 1.9.0", fact.Selection{Version: "1.9.5"})
		for version, release := range map[string]*registry.Release{"1.9.5": newest, "1.10.0": other} {
			for _, platform := range platforms {
				want.Set("tool/"+name+"/"+version+"/"+platform, fact.ToolPackage{
					DownloadURL: release.URL(platform), SHA256: release.SHA256(platform), Tier: fact.Community,
				})
			}
			want.Set("tool/"+name+"/"+version+"/windows_arm64", fact.ToolPackage{Unavailable: true})
		}
		if !maps.EqualFunc(facts, want, fact.Same) || answers[0].Err != nil || answers[1].Err != nil {
			t.Errorf("%v, %v: %s, want %s", answers[0].Err, answers[1].Err, fact.Encode(facts), fact.Encode(want))
		}
		if n := reg.Count(registry.Filter{Endpoint: registry.EndpointIndex}); n != 1 {
			t.Errorf("%d requests for the list of versions", n)
		}
		if verdict := answers[0].Verdict; verdict.Signer != reg.DefaultKey().Fingerprint() {
			t.Errorf("%+v", verdict)
		}

		reg.Reset()
		o.Request.Facts = facts
		if _, again := resolve(t, o); !maps.EqualFunc(facts, again, fact.Same) || reg.Count(registry.Filter{}) != 0 {
			t.Errorf("%d requests, facts %s", reg.Count(registry.Filter{}), fact.Encode(again))
		}

		// An edited constraint keeps the version, as long as it fits and nobody wants an upgrade.
		edited := options(t, reg, name, "~> 1.9", "1.10.0")
		edited.Request.Facts = facts
		kept, _ := resolve(t, edited)
		edited.IsTrusted = func(string) bool { return false }
		upgraded, _ := resolve(t, edited)
		if kept[0].Selected.String() != "1.9.5" || upgraded[0].Selected.String() != "1.10.0" {
			t.Errorf("%s kept, and %s after an upgrade", kept[0].Selected, upgraded[0].Selected)
		}
	}
}

func TestFailures(t *testing.T) {
	t.Parallel()
	reg := registry.Start(t)
	other := registry.NewKey(registry.KeyOptions{Name: "Mallory"})
	old := registry.NewKey(registry.KeyOptions{
		Created: time.Now().AddDate(-2, 0, 0), Lifetime: 365 * 24 * time.Hour, SigningSubkey: true,
	})
	terraform, tofu := reg.Tool("terraform"), reg.Tool("tofu")
	good := terraform.Version("1.0.0", platforms)
	terraform.Version("1.0.1", platforms).Key(other)
	terraform.Version("1.0.2", platforms).SetSums(good.Sums())
	terraform.Version("1.0.3", platforms).Key(old).Signing(registry.SignOptions{Time: time.Now().AddDate(-2, 1, 0)})
	tofu.Version("1.5.0", platforms).Answer("tofu_1.5.0_SHA256SUMS.gpgsig", nil).
		Answer("tofu_1.5.0_SHA256SUMS.sig", []byte("cosign's"))
	one := func(name, version string) tool.Options { return options(t, reg, name, version) }

	fails(t, one("terraform", "1.0.1"), fact.WrongSigner, "1.0.1", other.Fingerprint())
	fails(t, one("terraform", "1.0.2"), fact.WrongChecksum, "terraform_1.0.2_", "terraform_1.0.0_linux_amd64.zip")
	fails(t, one("terraform", "1.0.9"), fact.NotFound, "terraform_1.0.9_SHA256SUMS")
	fails(t, one("terraform", "~> 2.0"), fact.NoMatchingVersion, "terraform ~> 2.0: ", "none of 4", "1.0.3")
	fails(t, one("terraform", "latest"), fact.BadConstraint, `"latest" is not a version`)
	fails(t, one("tofu", "1.5.0"), fact.Unsigned, "cannot be verified", "tofu_1.5.0_SHA256SUMS.gpgsig")
	fails(t, one("vault", "1.5.0"), fact.BadAddress, "vault")
	fails(t, one("tflint", "~> 1.5"), fact.BadConstraint, "exact version")
	fails(t, one("tflint-ruleset/../x/tflint-ruleset-x", "1.5.0"), fact.BadAddress, "unknown tool")

	builtIn := one("terraform", "1.0.0")
	builtIn.Key = ""
	fails(t, builtIn, fact.WrongSigner, reg.DefaultKey().Fingerprint(), "C874011F0AB405110D02105534365D9472D7468F")

	// A key that has ended since accepts what it signed before.
	own := one("terraform", "1.0.3")
	own.Key = old.Armored()
	if answers, _ := resolve(t, own); answers[0].Err != nil {
		t.Error(answers[0].Err)
	}

	// One failure spoils no other tool.
	answers, facts := resolve(t, options(t, reg, "terraform", "1.0.1", "1.0.0"))
	if answers[0].Err == nil || answers[1].Err != nil || len(facts) != 3 {
		t.Errorf("%v, %v, %s", answers[0].Err, answers[1].Err, fact.Encode(facts))
	}
	reg.Host("releases.hashicorp.com").Fail("", registry.Fault{Status: http.StatusOK, Body: []byte("<html>")})
	fails(t, one("terraform", "~> 1.0"), fact.BadResponse, "instead of https://releases.hashicorp.com/terraform/index.json")
	fails(t, one("terraform", "1.0.0"), fact.BadResponse, "login page")
}

// HashiCorp has replaced packages for macOS. The recorded hash wins, until somebody says that the tool may
// change.
func TestChangedPackage(t *testing.T) {
	t.Parallel()
	reg := registry.Start(t)
	release := reg.Tool("terraform").Version("1.3.9", platforms)
	o := options(t, reg, "terraform", "1.3.9")
	_, o.Request.Facts = resolve(t, o)
	before := release.SHA256("darwin_arm64")
	release.Files("darwin_arm64", registry.File{Name: "terraform", Content: []byte("signed anew")})

	answers, facts := resolve(t, o)
	if answers[0].Err != nil || !maps.EqualFunc(facts, o.Request.Facts, fact.Same) {
		t.Errorf("facts do not answer: %v", answers[0].Err)
	}
	o.IsTrusted = func(string) bool { return false }
	fails(t, o, fact.ContentChanged, "darwin_arm64 changed from "+before+" to "+release.SHA256("darwin_arm64"), "2023")
	o.AcceptChange = func(name string) bool { return name == "terraform" }
	if _, facts = resolve(t, o); !strings.Contains(string(facts["tool/terraform/1.3.9/darwin_arm64"]),
		release.SHA256("darwin_arm64")) {
		t.Errorf("the new hash is not recorded: %s", fact.Encode(facts))
	}
	o.AcceptChange = nil

	// What another key has signed was another release.
	for key, raw := range o.Request.Facts {
		o.Request.Facts[key] = []byte(strings.ReplaceAll(string(raw), "community", "official"))
	}
	if answers, _ := resolve(t, o); answers[0].Err != nil {
		t.Error(answers[0].Err)
	}
	for _, edited := range []string{`{}`, `{"unavailable": true, "tier": "official"}`, `{"download_url": "file:///x"}`} {
		o.Request.Facts["tool/terraform/1.3.9/linux_amd64"] = []byte(edited)
		fails(t, o, fact.BadResponse, "tool/terraform/1.3.9/linux_amd64", "malformed")
	}
}

// GitHub's address is recorded, and not the one to which it redirects.
func TestRedirect(t *testing.T) {
	t.Parallel()
	reg := registry.Start(t)
	reg.Tool("tofu").Version("1.9.0", platforms)
	_, facts := resolve(t, options(t, reg, "tofu", "1.9.0"))
	text := string(fact.Encode(facts))
	const url = `"https://github.com/opentofu/opentofu/releases/download/v1.9.0/tofu_1.9.0_linux_amd64.zip"`
	if !strings.Contains(text, url) || strings.Contains(text, "expires") {
		t.Errorf("facts %s", text)
	}
	asked := reg.Select(registry.Filter{Endpoint: registry.EndpointSums})
	if !slices.ContainsFunc(asked, func(r registry.Request) bool { return r.Host != "github.com" }) {
		t.Errorf("no redirect was followed: %v", asked)
	}
}

// Tools on GitHub that nobody signs. The list of checksums is believed at first, and must not change.
func TestUnsignedTools(t *testing.T) {
	t.Parallel()
	reg := registry.Start(t)
	for name, program := range map[string]string{
		"tflint": "tflint", "terraform-docs": "terraform-docs",
		"tflint-ruleset/terraform-linters/tflint-ruleset-terraform": "tflint-ruleset-terraform",
	} {
		release := reg.Tool(program).Version("0.20.0", append(platforms, "windows_amd64"))
		o := options(t, reg, name, "0.20.0")
		o.Request.Platforms = append(o.Request.Platforms, provider.Platform{OS: "windows", Arch: "amd64"})
		answers, facts := resolve(t, o)
		want := fact.Facts{}
		want.Set("tool/"+name+"/0.20.0/windows_arm64", fact.ToolPackage{Unavailable: true})
		for _, platform := range append(platforms, "windows_amd64") {
			want.Set("tool/"+name+"/0.20.0/"+platform, fact.ToolPackage{
				DownloadURL: release.URL(platform), SHA256: release.SHA256(platform), Tier: fact.Checksum,
			})
		}
		if !maps.EqualFunc(facts, want, fact.Same) {
			t.Errorf("%v: %s, want %s", answers[0].Err, fact.Encode(facts), fact.Encode(want))
		}
		release.Files("linux_amd64", registry.File{Name: program, Content: []byte("replaced")})
		o.Request.Facts, o.IsTrusted = facts, func(string) bool { return false }
		fails(t, o, fact.ContentChanged, "linux_amd64 changed", "--upgrade="+name)
	}
}

func TestTerragrunt(t *testing.T) {
	t.Parallel()
	reg := registry.Start(t)
	release := reg.Tool("terragrunt").Version("0.98.0", append(platforms, "windows_arm64"))
	o := options(t, reg, "terragrunt", "0.98.0")
	answers, facts := resolve(t, o)
	want := fact.Facts{}
	for platform, suffix := range map[string]string{"darwin_arm64": ".zip", "linux_amd64": ".zip", "windows_arm64": ".exe.zip"} {
		want.Set("tool/terragrunt/0.98.0/"+platform, fact.ToolPackage{
			DownloadURL: "https://github.com/gruntwork-io/terragrunt/releases/download/v0.98.0/terragrunt_" + platform + suffix,
			SHA256:      release.SHA256(platform), Tier: fact.Community,
		})
	}
	if !maps.EqualFunc(facts, want, fact.Same) {
		t.Errorf("%v: %s, want %s", answers[0].Err, fact.Encode(facts), fact.Encode(want))
	}

	o.Request.Facts = facts
	withoutKey := o
	withoutKey.Key = ""
	fails(t, withoutKey, fact.WrongSigner, "68C80F86DF98E710C0F22E2E577774ACA847CC49")
	o.IsTrusted = func(string) bool { return false }
	release.Files("linux_amd64", registry.File{Name: "terragrunt_linux_amd64", Content: []byte("replaced")})
	fails(t, o, fact.ContentChanged, "linux_amd64 changed")
	release.Answer("SHA256SUMS.gpgsig", nil)
	fails(t, o, fact.Unsigned)

	reg.Reset()
	fails(t, options(t, reg, "terragrunt", "0.97.2"), fact.BadConstraint, "0.98.0")
	if n := reg.Count(registry.Filter{}); n != 0 {
		t.Errorf("%d requests for a release that has no signature", n)
	}
}
