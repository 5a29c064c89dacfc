package starlark_test

import (
	"strings"
	"testing"

	"rules_tf_mirror/tests/starlark/fakebazel"
)

func TestHubName(t *testing.T) {
	t.Parallel()
	e := (&evaluation{t: t, modules: []fakebazel.Module{
		{Name: "ws", Root: true, Tags: map[string][]m{"download": {{"hub_name": "other"}}}},
		{Name: "dep", Tags: map[string][]m{"download": {{"hub_name": "theirs"}}}},
	}}).run()
	same(t, "in the manifest", any("other"), e.hub()["manifest"].(m)["hub_name"])

	hub := e.interpreter.Declared[len(e.interpreter.Declared)-1]
	ctx := fakebazel.NewRepositoryContext(hub, linux, nil)
	if _, err := e.interpreter.Call(hub.Implementation, ctx); err != nil {
		t.Fatal(err)
	}
	same(t, "for the rules", true, strings.Contains(ctx.Files[ctx.Dir+"/config.bzl"], `hub_name = "other"`))
	same(t, "messages with the usual name", 0, strings.Count(ctx.Files[ctx.Dir+"/BUILD.bazel"], "@tf_toolchains"))

	fails(t, (&evaluation{t: t, tag: m{"hub_name": "@other"}}).try(), "hub_name")
}
