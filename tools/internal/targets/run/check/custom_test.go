package check

import (
	"os"
	"path/filepath"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/targets/run/usercheck"
)

func TestCustom(t *testing.T) { withBoth(t, testCustom) }

func testCustom(t *testing.T, p *project) {
	state := filepath.Join(t.TempDir(), "real.tfstate")
	p.write("live/main.tf", counter+"terraform {\n  backend \"local\" {\n    path = \""+state+"\"\n  }\n}\n")
	script := filepath.Join(p.workspace, "live/own.sh")
	testtools.WriteScript(t, script, "#!/bin/sh -e\neval \"$1\"\n")
	p.check = usercheck.Check{Name: "own", Tool: "_main/live/own.sh", NeedsProviders: true}
	p.want(7, "", "custom", "exit 7")
	p.want(0, "", "custom", `test "$(terraform version)" = "$(tofu version)"`)
	for range 2 { // each run starts without a state
		p.want(0, "1 added", "custom", "terraform init && terraform apply -auto-approve && rm main.tf")
	}

	p.check.NeedsProviders = false
	p.want(0, "main.tf own.sh.", "custom", `echo $(ls -A).`)
	p.want(0, "is valid", "custom", "terraform init && terraform validate")
	p.want(1, "initialization required", "custom", "terraform init && terraform apply -auto-approve")
	if _, err := os.Stat(state); err == nil {
		t.Error("a check has written the module's real state")
	}
}
