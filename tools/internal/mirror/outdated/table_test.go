package outdated

import (
	"fmt"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

func TestTableFitsItsWidth(t *testing.T) {
	const (
		dir  = "terraform/environments/production/eu-west-1/services/payments"
		long = "registry.internal.acme.example/platform-engineering/kubernetes-cluster-addons/azurerm"
	)
	row := Row{Kind: pin.Provider, Source: "registry.terraform.io/hashicorp/aws", Locked: "5.1.0", Allowed: "5.100.0", Newest: "6.2.0"}
	for i := range 20 {
		row.Roots = append(row.Roots, fmt.Sprintf("//%s/%d:tf", dir, i))
		row.HeldBy = append(row.HeldBy, Place{dir + "/versions.tf", i, ">= 5.0, < 6.0"})
	}
	module := Row{Kind: pin.Module, Source: long, Locked: "1.0.0-rc.12", Allowed: "1.0.0", Newest: "1.0.0", Roots: []string{"//a:tf"}}
	var out strings.Builder
	if err := (&Report{Versions: []Row{module, row}}).WriteTable(&out, provider.Terraform); err != nil {
		t.Fatal(err)
	}
	t.Log("\n" + out.String())
	for line := range strings.SplitSeq(out.String(), "\n") {
		if len(line) > 100 {
			t.Errorf("%d columns: %s", len(line), line)
		}
	}
	for _, want := range []string{long, "1.0.0-rc.12", "//a:tf", "5.100.0", row.Roots[0], row.HeldBy[0].String(), "17 more"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%s is missing", want)
		}
	}
}
