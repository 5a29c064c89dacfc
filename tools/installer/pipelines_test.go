package main

import (
	"path/filepath"
	"strings"
	"testing"
)

const (
	workflow       = ".github/workflows/plan.yml"
	setupTofu      = "{uses: opentofu/setup-opentofu@v1, with: {tofu_version: 1.9.1}}"
	setupTerraform = "{uses: HashiCorp/setup-terraform@v3, with: {terraform_version: 1.5.7, terraform_wrapper: false}}"
)

func steps(all ...string) string { return "jobs: {plan: {steps: [" + strings.Join(all, ", ") + "]}}\n" }

func TestVersionOfSetupStep(t *testing.T) {
	const start = `env: {A: 1.6.1, B: 1.6.1, C: 1.6.1, D: "${{ vars.D }}"}
jobs:
  other:
    env: ${{ fromJSON(inputs.env) }}
  plan:
    env: {B: 1.6.2, C: 1.6.2}
    steps:
      - uses: opentofu/setup-opentofu@v1
        env: {C: 1.6.3}
        with:
          tofu_version: `
	f := newRepository(t, files{"infra/main.tf": ""}, nil)
	for written, want := range map[string]string{
		"${{ env.A }}": "1.6.1", "${{env.B}}": "1.6.2", "v${{ env.C }}": "1.6.3",
		"${{ env.D }}": "", "1${{ env.E }}": "", "${{ matrix.tofu }}": "", "${{ env.A || '1.7.0' }}": "", "latest": "", "": "",
		"1.10": "~> 1.10.0", "1.9.x": "~> 1.9.0", "~1.9": "~> 1.9.0", "~1.9.1": "~> 1.9.1", "^1.9.1": ">= 1.9.1, < 2.0.0",
		"'>=1.8 <1.10'": ">=1.8, <1.10",
	} {
		f.write(f.dir, files{workflow: start + written})
		found := tofu.among(readPipelines(filepath.Join(f.dir, "infra")).steps)
		if len(found) != 1 || found[0].Constraint() != want {
			t.Errorf("%q gives %v, want %q", written, found, want)
		}
	}
}
