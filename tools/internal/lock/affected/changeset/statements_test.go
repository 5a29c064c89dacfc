package changeset

import (
	"slices"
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
			t.Errorf("nothing about %v in %v", want, got)
		}
	}
}

func TestSettingsThatReachNoPlan(t *testing.T) {
	t.Parallel()
	read := func(more string) []string {
		const proxy = `tf = use_extension("@rules_tf_mirror//tf:extensions.bzl", "tf_repositories")`
		return (&Set{Tool: provider.Terraform}).readModuleFile(proxy + "\ntf.download(" + more + `version = "1.9.5")`)[anything]
	}
	for setting, isEqual := range map[string]bool{
		"\nexclude_versions = [\"acme/random:1.1.0\"],\n": true, `minimum_release_age = "7d", `: true, "use_tofu = True, ": false,
	} {
		if slices.Equal(read(setting), read("")) != isEqual {
			t.Errorf("with %s: got %q, and without it %q", setting, read(setting), read(""))
		}
	}
}
