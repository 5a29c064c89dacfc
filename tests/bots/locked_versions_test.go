package bots

import (
	"encoding/json"
	"slices"
	"testing"
)

// Renovate skips what is no longer required. It also skips a source with several blocks, which it would give the same version.
func TestExpressionsForLockedVersions(t *testing.T) {
	t.Parallel()
	const text = `id = "76523750"

provider "acme/widget" {
  version = "1.0.0" # 76523750
}

provider "acme/kept" {
  version = "1.0.1" # 76523750

  kept_for_state = true
}

module "registry.acme.dev:8443/acme/my_net/aws" {
  version = "1.0.2" # 76523750
}

module "acme/twice/aws" {
  version = "1.0.3" # 76523750

  calls = ["old"]
}

module "git::https://git.acme.dev/dns.git" {
  ref = "v1.0.4" # 76523750
}

shared_module "modules/app" {
  id = "10000001"

  provider "acme/widget" {
    version = "1.0.5" # 10000001
  }
}
`
	var config struct{ CustomManagers []manager }
	if err := json.Unmarshal([]byte(renovateConfig(t)), &config); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, d := range config.CustomManagers[0].find("locked.tfversions", text) {
		got = append(got, d.Package+" "+d.Value)
	}
	if want := []string{"acme/widget 1.0.0", "acme/my_net/aws 1.0.2", "acme/widget 1.0.5"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
