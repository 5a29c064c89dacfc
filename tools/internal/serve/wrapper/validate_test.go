//go:build unix

package wrapper_test

import (
	"os"
	"path/filepath"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

func TestValidateHasTheDiagnosticsOfTheTool(t *testing.T) {
	t.Parallel()
	forTools(t, func(top *bed) {
		b := top.initialized("live")
		for name, c := range map[string]struct {
			text    string
			code    int
			started string
		}{
			"valid":             {"", 0, "fast-validate"},
			"warning":           {"output \"a\" {\n  value = 1\n  depends_on = [\"demo_file.a\"]\n}\n", 0, "fast-validate"},
			"unknown attribute": {`output "a" { value = demo_file.a.contnet }`, 1, "fast-validate validate"},
			"wrong mode":        {`data "demo_pet" "a" {}`, 1, "fast-validate validate"},
			"misspelled type":   {`resource "demo_pett" "a" {}`, 1, "validate"},
			"syntax":            {`resource {`, 1, "validate"},
		} {
			b.write("more.tf", c.text)
			for _, flag := range []string{"-no-color", "-json"} {
				b.wantSame(name+" with "+flag, b.bare("validate", flag), b.want(c.code, c.started, "validate", flag))
			}
		}
	})
}

func TestUnusedBackendCostsNoSpeed(t *testing.T) {
	b := terraformBed(t)
	b.write("main.tf", oneFile+"terraform {\n  backend \"kubernetes\" { secret_suffix = \"a\" }\n}\n") // it may start any program
	b.want(0, "hidden-init", "init", "-backend=false")
	b.want(0, "fast-validate", "validate")
}

// This az is not signed in, so init ends before its first request.
func TestAzureBackendHidesProviders(t *testing.T) {
	bin := t.TempDir()
	b := terraformBed(t).with("PATH=" + bin + ":" + os.Getenv("PATH"))
	testtools.WriteScript(t, filepath.Join(bin, "az"), "#!/bin/sh\necho NOT_SIGNED_IN >&2\nexit 1\n")
	b.write("main.tf", oneFile+`terraform {
  backend "azurerm" {
    storage_account_name = "acme"
    container_name       = "states"
    key                  = "live"
    use_azuread_auth     = true
  }
}`)
	b.wantIn(b.want(1, "hidden-init", "init").Stderr, "NOT_SIGNED_IN")
}
