package trust

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/fakes/trustfixtures"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
)

var update = flag.Bool("update", false, "write testdata/defects.md")

// fixtureInput is what a registry that serves the fixture answers.
func fixtureInput(fixture trustfixtures.Fixture) Input {
	in := Input{
		Source: acme, Tool: provider.Terraform, Version: version(trustfixtures.Version), Now: trustfixtures.Now,
		Packages: map[provider.Platform]string{},
	}
	for _, key := range fixture.Keys {
		in.Keys = append(in.Keys, SigningKey{ASCIIArmor: key.ASCIIArmor, TrustSignature: key.TrustSignature})
	}
	for _, platform := range []provider.Platform{linux, darwin} {
		_, in.Packages[platform] = fixture.Answer(platform.String())
	}
	if in.Sums.Missing = fixture.Sums == nil; !in.Sums.Missing {
		in.Sums.Bytes = []byte(*fixture.Sums)
	}
	in.Signature = Document{Bytes: fixture.Signature, Missing: fixture.Signature == nil}
	return in
}

// outcome returns what became of the package for linux_amd64: "" if it is accepted, else the refusal's reason.
func outcome(v Verdict) string {
	if v.Err != nil {
		return string(v.Err.Reason)
	}
	if err := v.Packages[linux]; err != nil {
		for _, a := range []*alarm{wrongPackage, notListed} {
			if strings.Contains(err.Message, a.Says) {
				return string(a.Reason)
			}
		}
	}
	return ""
}

// Every fixture has the outcome, the reason and the warning that its maker says, now and in many years.
func TestFixtures(t *testing.T) {
	t.Parallel()
	for _, fixture := range trustfixtures.All() {
		t.Run(fixture.Name, func(t *testing.T) {
			t.Parallel()
			for _, years := range []int{0, 2, 70} {
				in := fixtureInput(fixture)
				in.Now = in.Now.AddDate(years, 0, 0)
				v := Decide(t.Context(), in)
				if got := outcome(v); got != fixture.Kind || (got == "") != (fixture.Ours == trustfixtures.Accepted) {
					t.Fatalf("in %d years: %q, want %s %q (%v)", years, got, fixture.Ours, fixture.Kind, v.Err)
				}
				warnings := strings.Join(v.Warnings, "\n")
				if (warnings == "") != (fixture.Warns == "") || !strings.Contains(warnings, fixture.Warns) {
					t.Errorf("warnings %q, want %q", warnings, fixture.Warns)
				}
				if v.Err != nil {
					text, kind := v.Err.Error(), fact.KindOf(v.Err)
					if !strings.HasPrefix(text, "registry.acme.dev/acme/widget 1.4.0") || !kind.Refused() {
						t.Errorf("kind %s: %s", kind, text)
					}
					continue
				}
				accepted(t, v)
				for platform, got := range v.Verified.ZH {
					name := trustfixtures.PackageName(trustfixtures.Type, trustfixtures.Version, platform.String())
					if want := trustfixtures.Hash(trustfixtures.File(name)); got != want {
						t.Errorf("%s has %s, want %s", platform, got, want)
					}
				}
			}
		})
	}
}

// The table of defects says what TestFixtures and TestTerraformOnFixtures prove.
func TestTableOfDefects(t *testing.T) {
	t.Parallel()
	var rows strings.Builder
	agree := 0
	for _, f := range trustfixtures.All() {
		ours := f.Ours
		if f.Ours == f.Terraform {
			agree++
		}
		if f.Kind != "" {
			ours += ": `" + f.Kind + "`"
		} else if f.Warns != "" {
			ours += " with a warning"
		}
		fmt.Fprintf(&rows, "| `%s` | %s | %s | %s | %s | %s |\n", f.Name, f.About, ours, f.Terraform, f.Why, f.Rules)
	}
	const head = `This module and terraform 1.11.4 agree on %d of %d releases. The table says why they differ on others.

| Release | Description | rules_tf_mirror | terraform 1.11.4 | Why they differ | Rules |
| --- | --- | --- | --- | --- | --- |
`
	table := fmt.Sprintf(head, agree, len(trustfixtures.All())) + rows.String()
	golden(t, "testdata/defects.md", func(string) string { return table })
}

// golden compares a file with what it is to be, given what it is, and writes it with -update.
func golden(t *testing.T, path string, make func(old string) string) {
	t.Helper()
	old, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	want := make(string(old))
	if diff := cmp.Diff(string(old), want); diff != "" && !*update {
		t.Errorf("%s is stale; run go test ./tools/internal/mirror/trust -update\n%s", path, diff)
	} else if diff != "" {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// FuzzDecide: whatever a registry answers, only the recorded signer's genuine list is accepted, and only with
// the list's own hashes.
func FuzzDecide(f *testing.F) {
	genuine := fixtureInput(trustfixtures.Get("good"))
	first := Decide(f.Context(), genuine)
	for _, fixture := range trustfixtures.All() {
		if in := fixtureInput(fixture); len(in.Keys) > 0 {
			key := in.Keys[0]
			f.Add(key.ASCIIArmor, key.TrustSignature, in.Sums.Bytes, in.Signature.Bytes, in.Packages[linux])
		}
	}
	f.Fuzz(func(t *testing.T, key, trust string, list, signature []byte, hash string) {
		v := Decide(t.Context(), with(genuine, func(in *Input) {
			in.Keys = append(in.Keys, SigningKey{ASCIIArmor: key, TrustSignature: trust})
			in.Sums.Bytes, in.Signature.Bytes, in.Signers = list, signature, signers(first.Verified.Signer)
			in.Packages = map[provider.Platform]string{linux: hash}
		}))
		if v.Err != nil {
			return
		}
		signer, isGenuine := first.Verified.Signer, string(list) == string(genuine.Sums.Bytes)
		if !isGenuine || v.Verified.Signer != signer || hash != first.Verified.ZH[linux] {
			t.Errorf("accepted: %+v", v.Verified)
		}
	})
}
