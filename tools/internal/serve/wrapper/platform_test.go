//go:build unix

package wrapper_test

import (
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/checkout/records/recordstest"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

func TestInitAdvisesUpgradingAProviderThatLacksThePlatform(t *testing.T) {
	t.Parallel()
	b := newBed(t, provider.Terraform)
	b.index.MirrorJSON = "providers.json"
	b.index.Selected = []stage.Selection{{Source: source("mac"), Constraint: "1.0.0", Version: "1.0.0"}}
	recordstest.Write(t, b.path("."), recordstest.Provider(source("mac"), "1.0.0"))
	b.index.Refused = []stage.Refusal{{Source: source("mac"), Version: "1.0.0", LacksPlatform: true, Reason: "REASON"}}
	b.saveIndex()
	b.write("../MODULE.bazel", "")
	b.write("main.tf", requires("mac", "~> 1.0"))
	r := b.with("TF_CLI_ARGS=").wrapped("init")
	b.wantIn(r.Stderr, "REASON", "--upgrade="+source("mac")+" --root=//live\n")
}
