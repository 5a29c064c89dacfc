package lockfile

import (
	"fmt"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
)

func TestVersionsOfOtherTool(t *testing.T) {
	t.Parallel()
	const terraforms, tofus = "registry.terraform.io/hashicorp/null", "registry.opentofu.org/hashicorp/null"
	const private = "acme.dev/hashicorp/null"
	for _, c := range []struct {
		tool                   provider.Tool
		locked, required, want string
	}{
		{provider.OpenTofu, terraforms, tofus, tofus + ":1.0.0"},
		{provider.Terraform, tofus, terraforms, terraforms + ":1.0.0"},
		{provider.OpenTofu, terraforms, terraforms, terraforms + ":1.0.0"},
		{provider.OpenTofu, terraforms + " " + tofus, tofus, tofus + ":2.0.0 " + terraforms + ":1.0.0"},
		{provider.OpenTofu, private, tofus, private + ":1.0.0"},
	} {
		var text string
		for i, source := range strings.Fields(c.locked) {
			text += fmt.Sprintf("provider %q {\n  version = \"%d.0.0\"\n}\n", source, i+1)
		}
		lock, err := ParseDependencyLock("lock", []byte(text), c.tool)
		if err != nil {
			t.Fatal(err)
		}
		a, _ := provider.ParseAddress(c.required, c.tool)
		if got := fmt.Sprint(lock.VersionsFor(map[provider.Address]provider.Constraint{a: provider.Any})); got != "map["+c.want+"]" {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
