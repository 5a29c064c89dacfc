package fetch

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
)

func TestSelectPins(t *testing.T) {
	getenv := func(name string) string { return map[string]string{"TOFU": "/bin/tofu"}[name] }
	for names, want := range map[string]int{"": len(pins) - 3, "AWS_MIRROR": 1, "TERRAGRUNT": 1, "TERRAFORM": 1, "TOFU": 0} {
		if got, err := selectPins(pins, strings.Fields(names), getenv); len(got) != want || err != nil {
			t.Errorf("%q: got %v, %v, want %d pins", names, got, err, want)
		}
	}
	if _, err := selectPins(pins, []string{"TOFFU"}, getenv); err == nil {
		t.Error("an unknown variable is accepted")
	}
}

// One cache sees no network, then forgeries, then the releases, and is then used without a request.
func TestFetch(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the helper trusts the test registry through SSL_CERT_FILE")
	}
	reg := registry.Start(t)
	f := fetcher{cache: t.TempDir(), client: reg.HTTPClient(), env: append(reg.Env(), "HOME="+t.TempDir())}
	fetch := func(wantErr error, wantPaths int, wanted ...pin) map[string]string {
		t.Helper()
		var out strings.Builder
		err := f.fetchAll(t.Context(), wanted, &out)
		paths := map[string]string{}
		for line := range strings.Lines(out.String()) {
			name, path, _ := strings.Cut(strings.TrimSpace(line), "=")
			paths[name] = path
		}
		if !errors.Is(err, wantErr) || len(paths) != wantPaths {
			t.Fatalf("got %v, %v, want %d paths, %v", paths, err, wantPaths, wantErr)
		}
		return paths
	}
	terraform, tofu, official, terragrunt := pins[0], pins[2], pins[3], pins[5]
	terraform.substitute = func(context.Context, string) (string, error) { return "/other/terraform", nil }
	if got := fetch(nil, 1, terraform, tofu, official)["TERRAFORM"]; got != "/other/terraform" {
		t.Errorf("without a network, TERRAFORM = %q, want the substitute", got)
	}
	f.require = true
	fetch(ErrUnavailable, 0, terraform)
	fetch(ErrUnavailable, 0, official)
	f.require = false

	// The test registry cannot sign as HashiCorp.
	platforms := registry.Platforms(platform)
	community := pin{variable: "PROVIDERS", providers: []entry{{"acme/null", "3.2.1"}}}
	for _, e := range append(community.providers, official.providers...) {
		reg.Host("registry.terraform.io").Provider(e.Source).Version(e.Version, platforms)
	}
	reg.Tool("terraform").Version(terraform.version, platforms)
	reg.Tool("tofu").Version(tofu.version, platforms)
	reg.Tool("terragrunt").Version(terragrunt.version, platforms)
	fetch(errVerification, 0, terragrunt)
	fetch(errVerification, 0, terraform)
	fetch(errVerification, 0, official)

	f.toolKey = filepath.Join(t.TempDir(), "key.asc")
	if err := os.WriteFile(f.toolKey, []byte(reg.DefaultKey().Armored()), 0o644); err != nil {
		t.Fatal(err)
	}
	reg.Tool("terraform").Version("1.0.0", platforms).Answer("terraform_1.0.0_"+platform+".zip", []byte("other content"))
	fetch(errVerification, 0, pin{tool: "terraform", version: "1.0.0"})

	paths := fetch(nil, 4, terraform, tofu, terragrunt, community)
	for _, p := range []pin{terraform, tofu, terragrunt} {
		if out, err := exec.Command(paths[p.variable]).Output(); !strings.HasPrefix(string(out), p.tool+" v"+p.version) {
			t.Errorf("%s prints %q, %v", p.variable, out, err)
		}
	}
	if found, _ := filepath.Glob(paths["PROVIDERS"] + "/*/acme/null/3.2.1/" + platform + "/terraform-provider-null*"); len(found) != 1 {
		t.Errorf("the mirror has %q, want one provider", found)
	}
	reg.Reset()
	fetch(nil, 4, terraform, tofu, terragrunt, community)
	if n := reg.Count(registry.Filter{}); n != 0 {
		t.Errorf("%d requests with a full cache", n)
	}
}
