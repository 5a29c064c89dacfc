package bundle

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

func TestOneWarningForEachProvider(t *testing.T) {
	const gone, other = "acme.dev/acme/gone", "acme.dev/acme/other"
	target := Target{ToolStamp: "package.json"}
	target.Settings.Mirror.Refused = []stage.Refusal{{Source: gone}, {Source: other}, {Source: gone, Version: "1.0.0"}}
	if got := target.Warnings(); len(got) != 2 || !strings.Contains(got[0], gone+" 1.0.0") || !strings.Contains(got[1], other) {
		t.Errorf("got %q", got)
	}
}

func TestOnlyReasonsFromTheLockAreExported(t *testing.T) {
	const source, local = "acme.dev/acme/demo", "cannot read /home/ci/.terraformrc"
	distrusted := stage.Refusal{Source: source, Version: "1.0.0", IsDistrusted: true, Reason: "another signer"}
	facts := fact.Facts{}
	facts.Set(fact.PackageKeyOf(source, "1.0.0", "linux_amd64"), fact.Package{})
	got, err := asLocked(stage.Mirror{
		Refused:        []stage.Refusal{distrusted, {Source: source, Reason: local}, {Source: source, Version: "2.0.0", Reason: local}},
		RefusedModules: []stage.RefusedModule{{Source: "acme/net/aws", Reason: local}},
	}, "linux_amd64", facts)
	if err != nil || len(got.Refused) != 3 || got.Refused[0] != distrusted || strings.Contains(string(fact.Encode(got)), local) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestOnlyLockedProgramsAreExported(t *testing.T) {
	locked, other := strings.Repeat("a", 64), strings.Repeat("b", 64)
	facts := fact.Facts{}
	facts.Set("tool/tflint/0.64.0/linux_amd64", fact.ToolPackage{SHA256: locked})
	for sum, isExported := range map[string]bool{locked: true, other: false} {
		if _, err := programsAsLocked([]stage.Program{{Name: "tflint", Version: "0.64.0", SHA256: sum}}, facts); (err == nil) != isExported {
			t.Errorf("with the checksum %s: %v", sum, err)
		}
	}
}
