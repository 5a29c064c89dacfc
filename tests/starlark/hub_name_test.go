package starlark_test

import (
	"fmt"
	"maps"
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
	same(t, "for the rules", true, strings.Contains(ctx.Files[ctx.Dir+"/config.bzl"], `"hub_name": "other"`))
	same(t, "messages with the usual name", 0, strings.Count(ctx.Files[ctx.Dir+"/BUILD.bazel"], "@tf_toolchains"))

	fails(t, (&evaluation{t: t, tag: m{"hub_name": "@other"}}).try(), "hub_name")
}

func TestAdviceHasTheLockTarget(t *testing.T) {
	t.Parallel()
	const label = "//infra:lock"
	facts := recorded(widgetSource, "1.4.0")
	maps.Copy(facts, recordedTool("1.9.5"))
	facts["package/"+widgetSource+"/1.4.0/windows_amd64"].(m)["sha256"] = sha("b")
	tag := m{"lock_target": label, "platforms": twoPlatforms, "version": "1.9.5", "mirror": l{widgetSource + ":1.4.0"}}
	e := (&evaluation{t: t, facts: facts, modules: []fakebazel.Module{
		{Name: "ws", Root: true, Tags: map[string][]m{"download": {tag}}},
		{Name: "dep", Tags: map[string][]m{"download": {{"lock_target": "//:theirs"}}}},
	}}).run()
	same(t, "in the manifest", any(label), e.hub()["manifest"].(m)["lock_target"])
	advises := func(what string, shown any) {
		if text := fmt.Sprint(shown); !strings.Contains(text, label) || strings.Contains(text, ":providers_lock") {
			t.Errorf("%s does not advise %s:\n%s", what, label, text)
		}
	}
	advises("a refusal", e.errors())

	for _, repository := range e.interpreter.Declared {
		e.interpreter.Printed = nil
		ctx := fakebazel.NewRepositoryContext(repository, linux, nil)
		ctx.Exec = func([]string) (int, string) { return 0, "" }
		if _, err := e.interpreter.Call(repository.Implementation, ctx); err != nil {
			advises("the failed download of "+repository.Name, e.interpreter.Printed)
		} else {
			advises("the settings of "+repository.Name, ctx.Files[ctx.Dir+"/config.bzl"])
		}
	}

	undone := fakebazel.Files{lockfile: "{}", "/output_base/tfmirror_replaced_lockfile": "{}"}
	advises("an undone update", (&evaluation{t: t, tag: m{"lock_target": label}, files: undone}).run().interpreter.Printed)

	for _, invalid := range []string{"lock", "//:a b"} {
		fails(t, (&evaluation{t: t, tag: m{"lock_target": invalid}}).try(), "invalid lock_target")
	}
}
