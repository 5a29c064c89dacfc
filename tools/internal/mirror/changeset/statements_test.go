package changeset

import (
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
)

// A root is selected by the source that it has written, which the lockfile spells differently.
func TestFactOfNonASCIISource(t *testing.T) {
	t.Parallel()
	const branch = "git::https://git.acme.dev/net.git?ref="
	c := &Set{Tool: provider.Terraform}
	for _, stored := range []string{"versão", "vers{U+00E3}o"} {
		got := c.readLockfile(`{"facts": {"//tf:extensions.bzl%tf_repositories": {"module/package/` + branch + stored + `": {}}}}`)
		if want := c.moduleSubject(branch + "versão"); got[want] == nil {
			t.Errorf("nothing about %q in %q", want, got)
		}
	}
}
