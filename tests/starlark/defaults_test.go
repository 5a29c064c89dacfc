package starlark_test

import (
	"fmt"
	"strings"
	"testing"

	"rules_tf_mirror/tests/starlark/fakebazel"
)

func TestDefaultMirrorJSON(t *testing.T) {
	t.Parallel()
	file, other := fakebazel.Label("@@//infra:a.json"), fakebazel.Label("@@//:b.json")
	list := m{"mirror": l{"hashicorp/random"}}
	for name, c := range map[string]struct {
		root, dependency []m
		read, written    any // by the extension, and by a lock target that has only a name
	}{
		"the shortest form":   {root: []m{{}}, read: "providers.json", written: "providers.json"},
		"no tf.download":      {read: "providers.json", written: "providers.json"},
		"edition 2":           {root: []m{{"edition": 2}}, read: "providers.json", written: "providers.json"},
		"a dependency's list": {root: []m{{}}, dependency: []m{list, {"edition": 99}}, read: "providers.json", written: "providers.json"},
		"a list":              {root: []m{list}, written: "providers.json"},
		"a list in a 2nd tag": {root: []m{{}, list}, written: "providers.json"},
		"one file":            {root: []m{{}, {"mirror_json": file}}, read: "infra/a.json", written: "infra/a.json"},
		"one file twice":      {root: []m{{"mirror_json": file}, {"mirror_json": file}}, read: "infra/a.json", written: "infra/a.json"},
		"two files":           {root: []m{{"mirror_json": file}, {"mirror_json": other}}, read: "infra/a.json"},
	} {
		t.Run(name, func(t *testing.T) {
			e := (&evaluation{t: t, helper: registry{digit: "a"}.answer, modules: []fakebazel.Module{
				{Name: "ws", Root: true, Tags: map[string][]m{"download": c.root}},
				{Name: "dep", Tags: map[string][]m{"download": c.dependency}},
			}}).run()
			same(t, "mirror_json", c.read, e.hub()["manifest"].(m)["mirror_json"])

			hub := e.interpreter.Declared[len(e.interpreter.Declared)-1]
			ctx := fakebazel.NewRepositoryContext(hub, linux, nil)
			if _, err := e.interpreter.Call(hub.Implementation, ctx); err != nil {
				t.Fatal(err)
			}
			want := "default_mirror_json = None"
			if c.written != nil {
				want = fmt.Sprintf("default_mirror_json = %q", c.written)
			}
			same(t, want, true, strings.Contains(ctx.Files[ctx.Dir+"/config.bzl"], want))
		})
	}
}

func TestDefaultMirrorJSONIsRead(t *testing.T) {
	t.Parallel()
	files := fakebazel.Files{"/ws/providers.json": `["hashicorp/random"]`}
	for want, tag := range map[string]m{randomSource: {}, widgetSource: {"mirror": l{widgetSource}}} {
		e := (&evaluation{t: t, tag: tag, files: files, helper: registry{digit: "a"}.answer}).run()
		providers := e.hub()["manifest"].(m)["providers"].(l)
		same(t, "providers", 1, len(providers))
		same(t, "source", any(want), providers[0].(m)["source"])
	}
}

func TestGeneratedFileCountsBesideMirror(t *testing.T) {
	t.Parallel()
	const line = `{"provider": "hashicorp/random", "version": "3.3.2"}`
	for name, c := range map[string]struct {
		text       string
		mirrorJSON any
		gathered   []any // of the providers
	}{
		"lines":          {"[" + line + "]", "providers.json", l{nil, true}},
		"former entries": {`[{"entry": "hashicorp/random", "wanted_by": ["a/main.tf: any version"]}]`, "providers.json", l{nil, true}},
		"only a record":  {`[{"locked": "resolve/tool/terraform/~> 1.9", "version": "1.9.5"}]`, "providers.json", l{nil}},
		"a conflict":     {"[\n<<<<<<< a\n" + line + "\n=======\n>>>>>>> b\n]", "providers.json", l{nil}},
		"an empty list":  {"[]", nil, l{nil}},
		"another tool's": {`[{"provider": "aws", "region": "eu"}]`, nil, l{nil}},
		"an object":      {`{"provider": "acme/aws"}`, nil, l{nil}},
	} {
		files := fakebazel.Files{"/ws/providers.json": c.text}
		e := (&evaluation{t: t, tag: m{"mirror": l{widgetSource}}, files: files, helper: registry{digit: "a", newest: "1.0.0"}.answer}).run()
		manifest := e.hub()["manifest"].(m)
		var gathered []any
		for _, entry := range manifest["providers"].(l) {
			gathered = append(gathered, entry.(m)["gathered"])
		}
		same(t, name+": mirror_json", c.mirrorJSON, manifest["mirror_json"])
		same(t, name+": gathered", c.gathered, gathered)
	}
	typo := fakebazel.Files{"/ws/providers.json": "[\n" + line + ",\n]"}
	fails(t, (&evaluation{t: t, tag: m{"mirror": l{widgetSource}}, files: typo, parses: true}).try(), "line 3")
}

func TestAbsentDefaultMirrorJSON(t *testing.T) {
	t.Parallel()
	list := m{"mirror": l{"hashicorp/random"}}
	locked := (&evaluation{t: t, tag: list, helper: registry{digit: "a"}.answer}).run().newFacts()
	for name, c := range map[string]struct {
		dependency []m
		facts      m
		warnings   int
	}{
		"only the tool":       {},
		"a dependency's list": {dependency: []m{list}, facts: locked},
		"deleted":             {facts: locked, warnings: 1},
	} {
		e := (&evaluation{t: t, facts: c.facts, helper: registry{digit: "a"}.answer, modules: []fakebazel.Module{
			{Name: "ws", Root: true, Tags: map[string][]m{"download": {{}}}},
			{Name: "dep", Tags: map[string][]m{"download": c.dependency}},
		}}).run()
		same(t, name, c.warnings, strings.Count(strings.Join(e.interpreter.Printed, "\n"), "providers.json"))
	}
}

func TestOtherEditionsFail(t *testing.T) {
	t.Parallel()
	for _, number := range []int{1, 3} {
		fails(t, (&evaluation{t: t, tag: m{"edition": number}}).try(), fmt.Sprintf("edition = %d", number))
	}
}

func TestTFLintIsServed(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		tag  m
		want int
	}{
		{m{"tfdoc_version": "0.20.0"}, 0},
		{m{"tflint_version": "0.64.0"}, 1},
	} {
		c.tag["platforms"] = twoPlatforms
		e := (&evaluation{t: t, tag: c.tag, tools: answerTools(nil), serve: func(string) (string, bool) { return "list", true }}).run()
		same(t, "further programs", c.want, len(e.hub()["further_programs"].(l)))
		same(t, "tools of Bazel's tests", 1, len(e.hub()["extras"].(l)))
	}
}

func TestManifestNamesEntryFiles(t *testing.T) {
	t.Parallel()
	e := (&evaluation{t: t, modules: []fakebazel.Module{
		{Name: "ws", Root: true, Tags: map[string][]m{"download": {
			{"mirror_json": fakebazel.Label("@@//infra:a.json")}, {"mirror_json": fakebazel.Label("@@//:b.json")},
		}}},
	}}).run()
	same(t, "entry_files", []any{"infra/a.json", "b.json"}, e.hub()["manifest"].(m)["entry_files"])
}
