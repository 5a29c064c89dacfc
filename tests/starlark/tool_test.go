package starlark_test

import (
	"io/fs"
	"maps"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/starlark/fakebazel"
)

// answerTools plays `tfmirror tool`: constraints select 1.11.0, and a version fails if it is a key of errors. It wants
// a document first.
func answerTools(errors map[string]string) func(m, fakebazel.Files) m {
	return func(request m, files fakebazel.Files) m {
		needed, facts, tools := l{}, m{}, l{}
		if _, ok := files["/output_base/modextwd/extension/tools/list"]; !ok {
			needed = append(needed, m{"url": "https://releases.example/list", "file": "list"})
		}
		for _, tool := range request["tools"].(l) {
			version := tool.(m)["version"].(string)
			if message := errors[version]; message != "" {
				tools = append(tools, m{"error": m{"message": message}})
				continue
			}
			tools = append(tools, m{"error": nil})
			if strings.Contains(version, ">") {
				facts["resolve/tool/terraform/"+version] = m{"version": "1.11.0"}
				version = "1.11.0"
			}
			maps.Copy(facts, recordedTool(version))
		}
		return m{"needed": needed, "facts": facts, "tools": tools, "warnings": l{"careful"}}
	}
}

// programs returns what the hub has of each version: "program" for a platform that has one, else why not.
func (e *evaluation) programs() map[string][]string {
	found := map[string][]string{}
	for version, platforms := range e.hub()["programs"].(m) {
		for _, platform := range slices.Sorted(maps.Keys(platforms.(m))) {
			program := platforms.(m)[platform].(m)
			if text := program["missing"].(string); text != "" {
				found[version] = append(found[version], text)
			} else {
				found[version] = append(found[version], program["program"].(string))
			}
		}
	}
	return found
}

func toolRepositories(version string) []string {
	return []string{
		"@terraform_" + version + "_linux_amd64//:program", "@terraform_" + version + "_windows_amd64//:program",
	}
}

// What is missing is asked for once, through Bazel's downloader. What no tag wants any more goes.
func TestTools(t *testing.T) {
	t.Parallel()
	var asked []string
	tag := m{"platforms": twoPlatforms, "version": "~> 1.11", "other_versions": l{"1.9.5", "1.11.0", "1.9.5"}}
	before := recordedTool("1.8.0")
	before["signer/"+widgetSource] = m{"tier": "x"}
	before["retry/tool/terraform/1.8.0"] = m{"turn": 1}
	e := (&evaluation{t: t, tag: tag, facts: before, tools: answerTools(nil), serve: func(url string) (string, bool) {
		asked = append(asked, url)
		return "", false // an empty file stands for it
	}}).run()
	same(t, "asked", []string{"https://releases.example/list"}, asked)
	want := m{"signer/" + widgetSource: m{"tier": "x"}, "resolve/tool/terraform/~> 1.11": m{"version": "1.11.0"}}
	maps.Copy(want, recordedTool("1.9.5"))
	maps.Copy(want, recordedTool("1.11.0"))
	same(t, "facts", want, e.newFacts())
	same(t, "programs", map[string][]string{
		"1.9.5": toolRepositories("1.9.5"), "1.11.0": toolRepositories("1.11.0"),
	}, e.programs())
	pairs := l{l{"~> 1.11", "1.11.0"}, l{"1.9.5", "1.9.5"}, l{"1.11.0", "1.11.0"}}
	same(t, "versions", any(pairs), e.hub()["versions"])
	same(t, "told to registries", any("1.11.0"), e.hub()["manifest"].(m)["tool_version"])
	same(t, "printed", []string{"WARNING: careful"}, e.interpreter.Printed) // the lock target reports the new versions

	// Then nobody is asked.
	e = (&evaluation{t: t, tag: tag, facts: want}).run()
	same(t, "facts", want, e.newFacts())
	same(t, "printed", 0, len(e.interpreter.Printed))
}

// A tool that cannot be had fails alone, and is asked for again by the next command.
func TestMissingTool(t *testing.T) {
	t.Parallel()
	served := func(string) (string, bool) { return "list", true }
	tag := m{
		"platforms": twoPlatforms, "version": "~> 2", "other_versions": l{"1.9.5", "1.8.0"},
		"mirror": l{widgetSource + ":1.4.0"},
	}
	facts := recorded(widgetSource, "1.4.0")
	maps.Copy(facts, recordedTool("1.8.0"))
	tools := answerTools(map[string]string{"~> 2": "no such\nversion", "1.9.5": "silence", "1.8.0": "other content"})
	want := maps.Clone(facts)
	for _, turn := range []int{0, 1} {
		e := (&evaluation{t: t, tag: tag, facts: facts, tools: tools, serve: served}).run()
		for _, version := range []string{"~> 2", "1.9.5", "1.8.0"} {
			want["retry/tool/terraform/"+version] = m{"turn": turn}
		}
		facts = e.newFacts()
		same(t, "facts", want, facts)
		same(t, "programs", map[string][]string{
			"": {"no such\nversion"}, "1.9.5": {"silence", "silence"},
			"1.8.0": toolRepositories("1.8.0"), // what is recorded still works
		}, e.programs())
		same(t, "printed", []string{
			"WARNING: careful", "WARNING: no such\nversion", "WARNING: silence", "WARNING: other content",
		}, e.interpreter.Printed[turn:]) // the second turn first announces the retry
		same(t, "packages", 0, len(e.errors()))
	}
	helper := registry{digit: "a"}.answer
	err := (&evaluation{t: t, tag: tag, noFacts: true, helper: helper, tools: tools, serve: served}).try()
	fails(t, err, "silence", "bazel shutdown")
}

// A recorded fact counts only if the present key has signed it and it can be used at all.
func TestEditedTool(t *testing.T) {
	t.Parallel()
	served := func(string) (string, bool) { return "list", true }
	for name, tc := range map[string]struct {
		member string
		value  any
		tag    m
		asks   bool
	}{
		"as it was":      {"tier", "official", m{}, false},
		"other key":      {"tier", "community", m{}, true},
		"no key":         {"tier", "checksum", m{}, true},
		"own key":        {"tier", "official", m{"tool_key": fakebazel.Label("@@//:acme.asc")}, true},
		"file address":   {"download_url", "file:///bin/sh", m{}, true},
		"plain http":     {"download_url", "http://releases.example/", m{}, true},
		"no address":     {"download_url", nil, m{}, true},
		"no hash":        {"sha256", "", m{}, true},
		"something else": {"unavailable", true, m{}, false},
	} {
		facts := recordedTool("1.9.5")
		facts["tool/terraform/1.9.5/linux_amd64"].(m)[tc.member] = tc.value
		maps.Copy(tc.tag, m{"platforms": twoPlatforms, "version": "1.9.5"})
		asked := false
		tools := func(request m, files fakebazel.Files) m {
			asked = true
			return answerTools(nil)(request, files)
		}
		(&evaluation{t: t, tag: tc.tag, facts: facts, tools: tools, serve: served}).run()
		same(t, name, tc.asks, asked)
	}
}

// With a local program nothing is downloaded. Registries are told the version all the same.
func TestLocalTool(t *testing.T) {
	t.Parallel()
	e := (&evaluation{t: t, modules: []fakebazel.Module{{Root: true, Tags: map[string][]m{
		"download": {{"version": "1.9.5"}}, "local": {{"terraform": "//tools:terraform"}},
	}}}}).run()
	same(t, "programs", map[string][]string{"": {"@@//tools:terraform"}}, e.programs())
	same(t, "told to registries", any("1.9.5"), e.hub()["manifest"].(m)["tool_version"])
	same(t, "tools", nil, e.hub()["manifest"].(m)["tools"])
}

func TestToolRepository(t *testing.T) {
	t.Parallel()
	fetch := func(platform, file, url string) (*fakebazel.RepositoryContext, error) {
		facts := recordedTool("1.9.5")
		facts["tool/terraform/1.9.5/"+platform].(m)["download_url"] = url
		e := (&evaluation{t: t, tag: m{"platforms": twoPlatforms, "version": "1.9.5"}, facts: facts}).run()
		i := slices.IndexFunc(e.interpreter.Declared, func(r fakebazel.Repository) bool {
			return r.Name == "terraform_1.9.5_"+platform
		})
		ctx := fakebazel.NewRepositoryContext(e.interpreter.Declared[i], linux, nil)
		ctx.Exec = commands(ctx)
		ctx.Serve = func(d fakebazel.Download) (string, bool) {
			return zipOf(t, map[string]fs.FileMode{file: 0o600, "LICENSE.txt": 0o644}), d.URLs[0] == "https://good.example/"
		}
		return ctx, e.fetchRepository(e.interpreter.Declared[i], ctx)
	}
	for platform, program := range map[string]string{"linux_amd64": "terraform", "windows_amd64": "terraform.exe"} {
		ctx, err := fetch(platform, program, "https://good.example/")
		if err != nil {
			t.Fatal(err)
		}
		same(t, "hash", sha("c"), ctx.Downloads[0].SHA256)
		same(t, "modes", []string{"chmod", "a+x", ctx.Dir + "/bin/" + program}, ctx.Executed[2])
		if build := ctx.Files[ctx.Dir+"/BUILD.bazel"]; !strings.Contains(build, `srcs = ["bin/`+program+`"]`) {
			t.Errorf("BUILD file:\n%s", build)
		}
	}
	_, err := fetch("linux_amd64", "terraform-bundle", "https://good.example/")
	fails(t, err, `terraform 1.9.5 for linux_amd64: the package cannot be unpacked: it has no file named "terraform"`)
	_, err = fetch("linux_amd64", "terraform", "https://bad.example/")
	fails(t, err, "terraform 1.9.5 for linux_amd64: cannot download it from https://bad.example/", "-- --refresh")
}

// The helper records a selection without the spaces around its constraint.
func TestSpacesAroundAToolsConstraint(t *testing.T) {
	t.Parallel()
	facts := recordedTool("1.11.0")
	facts["resolve/tool/terraform/~> 1.11"] = m{"version": "1.11.0"}
	e := (&evaluation{t: t, tag: m{"platforms": twoPlatforms, "version": " ~> 1.11 "}, facts: facts}).run()
	same(t, "commands", 0, len(e.ctx.Executed))
}
