package starlark_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/starlark/fakebazel"
)

// No download succeeds. The helper says whether a directory uses the package.
func TestOnlyAnUnusedLineMayBeUnavailable(t *testing.T) {
	t.Parallel()
	const random = "registry.terraform.io/hashicorp/random"
	for name, c := range map[string]struct{ isUsed, isHandWritten, isOmitted bool }{
		"unused": {isOmitted: true}, "used": {isUsed: true}, "hand-written": {isHandWritten: true},
	} {
		facts := recorded(random, "3.3.2")
		maps.Copy(facts, moduleFacts())
		facts[netLineKey] = m{"version": "5.8.1"}
		tags := map[string][]m{"download": {{"platforms": twoPlatforms}}}
		if c.isHandWritten {
			tags["download"][0]["mirror"] = l{"hashicorp/random:3.3.2"}
			tags["module"] = []m{{"source": netLine["package"], "version": "5.8.1"}}
		}
		files := withLines(m{"provider": "hashicorp/random", "version": "3.3.2"}, netLine)
		e := (&evaluation{t: t, modules: []fakebazel.Module{{Root: true, Tags: tags}}, facts: facts, files: files}).run()
		var asked []string
		for _, repo := range e.interpreter.Declared {
			if repo.Attrs["package"] == nil {
				continue
			}
			ctx := fakebazel.NewRepositoryContext(repo, linux, nil)
			ctx.Labels[helperLabel] = helperFile
			ctx.Serve = func(fakebazel.Download) (string, bool) { return "", false }
			ctx.Exec = func(argv []string) (int, string) {
				if argv[1] != "is-unused" || c.isUsed {
					return 1, ""
				}
				asked = append(asked, argv[len(argv)-1])
				return 0, ""
			}
			err := e.fetchRepository(repo, ctx)
			same(t, name+": it passes", c.isOmitted, err == nil)
			same(t, name+": mirrors omit it", c.isOmitted, strings.Contains(ctx.Files[ctx.Dir+"/BUILD.bazel"], `omits = "registry.`))
		}
		if c.isOmitted {
			want := []string{"registry.terraform.io/acme/net/aws/5.8.1", random + "/3.3.2"}
			same(t, "packages", want, slices.Compact(slices.Sorted(slices.Values(asked))))
		}
	}
}
