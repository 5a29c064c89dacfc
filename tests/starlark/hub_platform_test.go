package starlark_test

import (
	"strings"
	"testing"
)

// optional_platforms lets the complete mirror omit a provider. A directory that needs the provider fails all the same.
func TestOptionalPlatformsIsAdvisedOnlyForTheCompleteMirror(t *testing.T) {
	t.Parallel()
	pkg := func(platform, repo string) m {
		return m{
			"source": "a.dev/acme/widget", "version": "1.4.0", "platform": platform, "repo": repo, "unavailable": repo == "", "error": "",
			"distrusted": false, "optional": false, "sha256": sha("a"), "signed": l{}, "wanted_by": l{},
		}
	}
	program := m{"program": "@tool//:terraform", "missing": ""}
	rules := hubBuild(t, m{
		"platforms": l{"linux_amd64", "solaris_amd64"}, "packages": l{pkg("linux_amd64", "widget_1"), pkg("solaris_amd64", "")},
		"versions": l{l{"1.9.5", "1.9.5"}}, "programs": m{"1.9.5": m{"linux_amd64": program, "solaris_amd64": program}},
	})
	complete, served := rules["mirror_solaris_amd64"].AttrStrings("missing"), rules["served_solaris_amd64"].AttrString("refused")
	same(t, "mentions for the complete mirror", 1, strings.Count(strings.Join(complete, ""), "optional_platforms"))
	for text, count := range map[string]int{"optional_platforms": 0, "linux_amd64": 1, `"unavailable":true`: 1} {
		same(t, "mentions for init of "+text, count, strings.Count(served, text))
	}
}
