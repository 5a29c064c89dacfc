package root

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
	"rules_tf_mirror/tools/internal/targets/run/staging"
)

const usesBuilt = `terraform {
  required_providers {
    random = { source = "acme.dev/acme/random", version = "~> 1.0" }
  }
}
resource "random_pet" "it" {}
`

// build makes the real random provider a tf_provider. Each text gives another binary.
func (p *project) build(text string) {
	p.Helper()
	found, err := filepath.Glob(testtools.Providers(p) + "/*/hashicorp/random/*/*/terraform-provider-*")
	binary := p.top + "/prod.runfiles/provider"
	p.must(err, os.MkdirAll(filepath.Dir(binary), 0o755))
	testtools.WriteScript(p, binary, "#!/bin/sh\n# "+text+"\nexec '"+found[0]+"'\n")
	p.Built = []staging.BuiltProvider{{
		Label: "//:random", Source: "acme.dev/acme/random", Version: "1.2.0", Platform: filepath.Base(filepath.Dir(found[0])), Binary: "provider",
	}}
}

func TestBuiltProvider(t *testing.T) {
	withBoth(t, func(p *project) {
		const lockFile = "live/" + stage.LockFile
		p.write("live/main.tf", usesBuilt)
		p.write(lockFile, "# ours\nprovider \"acme.dev/acme/random\" {\n  version = \"1.0.0\"\n"+
			"  hashes  = [\"h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=\"]\n}\n")
		p.build("first")
		p.want(0, "1 to add", "plan")
		lock := fsutil.Load(lockFile)
		if !strings.HasPrefix(lock, "# ours") || !strings.Contains(lock, "1.2.0") || strings.Contains(lock, "h1:") {
			p.Errorf("the lock file is:\n%s", lock)
		}
		p.build("second")
		p.prompts()

		plan := p.step(step.Request{Action: step.Plan})
		p.build("third")
		if got := p.step(step.Request{Action: step.Apply, Plan: plan.Plan, Record: plan.Record}).Stale; got != savedplan.Rebuilt {
			p.Errorf("after a rebuild, the change is %q", got)
		}

		p.ok("plan")
		p.build("third")
		p.want(0, "1 added", "apply")
		p.ok("plan", "-replace=random_pet.it", "-out=file")
		p.build("fourth")
		p.stops(errRebuilt, "apply", "file")
		p.build("third")
		p.want(0, "1 added", "apply", "file")
		p.wantStates("live/terraform.tfstate")
		p.ok("init")
		if fsutil.Load(lockFile) != lock {
			p.Errorf("the lock file has changed:\n%s", fsutil.Load(lockFile))
		}

		// Only the state needs it now.
		p.write("live/main.tf", counter)
		p.must(os.Remove(lockFile))
		p.forget()
		p.want(0, "1 destroyed", "apply", "-auto-approve")
	})
}

func TestBuiltProviderInStagedRoot(t *testing.T) {
	p := newProject(t, provider.Terraform, testtools.Terraform(t))
	p.write("live/main.tf", usesBuilt)
	p.InPlace = new(false)
	p.build("first")
	p.ok("plan", "-out=file")
	p.want(0, "1 added", "apply", "file")
	p.build("second")
	p.unchanged()
	p.wantStates("live/terraform.tfstate")
	p.Built[0].Version = "2.0.0"
	if _, _, err := p.run("plan"); err == nil {
		t.Error("a version outside the constraint is accepted")
	}
}
