package module_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
)

// selected has terraform or tofu install a registry's module once for each constraint, and returns the versions. It has
// none if a constraint matches nothing.
func selected(t *testing.T, program, source string, constraints ...string) (versions []string) {
	t.Helper()
	dir, text := t.TempDir(), ""
	for i, constraint := range constraints {
		text += moduletest.Call(fmt.Sprintf("m%02d", i), source, constraint)
	}
	if err := os.WriteFile(filepath.Join(dir, "main.tf"), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), program, "-chdir="+dir, "get", "-no-color")
	out, err := cmd.CombinedOutput()
	if bytes.Contains(out, []byte("There is no available version")) {
		return nil
	}
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	var record struct{ Modules []struct{ Version string } }
	data, err := os.ReadFile(filepath.Join(dir, ".terraform/modules/modules.json"))
	if err == nil {
		err = json.Unmarshal(data, &record)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range record.Modules[1:] { // the first is the root module
		versions = append(versions, m.Version)
	}
	return versions
}

// The real tools select the same versions (R-MOD-25 to 27).
func TestSelectAsTheToolsDo(t *testing.T) {
	for _, tool := range []provider.Tool{provider.Terraform, provider.OpenTofu} {
		t.Run(string(tool), func(t *testing.T) {
			w := moduletest.New(t, tool)
			program := w.Program()
			var listed []string
			m := w.Host(acme).Module("acme/net/aws")
			for _, version := range []string{
				"1.0.0+b", "1.0.0", "1.0.0+c", "v1.3.0", "2.1", "latest", "1.0.0_1", "2.0.0-beta1", "3.0.0", "1.2.3.4",
			} {
				m.Version(version, "").Archive(registry.Files{"main.tf": ""}.TarGz(), 0)
				listed = append(listed, version)
			}
			constraints := []string{
				"", "~> 1", "~> 1.0", "~>2.0", "v1.3.0", ">=  2, < 3", "1.2.3.4", "1.0.0+c", "< 1.1", "> 3", "2.0.0-beta1",
				"=2.0.0-beta1", "= 2.0.0-beta1", "~> 2.0.0-beta1", ">= 2.0.0-beta1", ">= 1.0.0, 2.0.0-beta1", "!= 3.0.0",
			}
			if tool == provider.OpenTofu {
				constraints = append(constraints, "v2.0.0-beta1", "=v2.0.0-beta1", "= v2.0.0-beta1", ">=v2.0.0-beta1", "~>v2.0.0-beta1")
			}
			var matching, versions []string
			for _, constraint := range constraints {
				got, err := module.Select(listed, constraint)
				if err != nil {
					t.Error(err)
				}
				if got == "" {
					if found := selected(t, program, acme+"/acme/net/aws", constraint); found != nil {
						t.Errorf("%q selects nothing, and %s takes %s", constraint, tool, found)
					}
					continue
				}
				matching, versions = append(matching, constraint), append(versions, got)
			}
			if want := selected(t, program, acme+"/acme/net/aws", matching...); !slices.Equal(versions, want) {
				t.Errorf("%q select %q, and %s takes %q", matching, versions, tool, want)
			}
		})
	}
}
