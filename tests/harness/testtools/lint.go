package testtools

import (
	"os"
	"path/filepath"
	"testing"
)

// TFLint returns the paths of tflint, $TFLINT, and of its ruleset for terraform, $TFLINT_RULESET. Without the variables
// they are scripts that check how they are called. With $TFLINT alone, the ruleset is the one bundled in that binary.
func TFLint(t testing.TB) (tflint, ruleset string) {
	t.Helper()
	if path := os.Getenv("TFLINT"); path != "" {
		Long(t)
		if ruleset = os.Getenv("TFLINT_RULESET"); ruleset == "" {
			ruleset = filepath.Join(t.TempDir(), "tflint-ruleset-terraform")
			WriteScript(t, ruleset, "#!/bin/sh\nexec '"+path+"' --act-as-bundled-plugin\n")
		}
		return path, ruleset
	}
	script := StandIn(t, "tflint.sh")
	return script, script
}

// TerraformDocs returns the path of terraform-docs, $TERRAFORM_DOCS. Without the variable it is a script that checks
// how it is called.
func TerraformDocs(t testing.TB) string {
	t.Helper()
	if path := os.Getenv("TERRAFORM_DOCS"); path != "" {
		Long(t)
		return path
	}
	return StandIn(t, "terraform-docs.sh")
}

// StandIn returns the path of a script that takes the place of a tool: tflint.sh or terraform-docs.sh.
func StandIn(t testing.TB, name string) string {
	t.Helper()
	DependOn(t, "tests/harness/testtools/standin")
	root, err := moduleRoot()
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(root, "tests", "harness", "testtools", "standin", name)
}
