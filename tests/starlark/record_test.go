package starlark_test

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	fakes "rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/starlark/fakebazel"
)

// recordedCheckout has locked a hand-written provider, and a tf.module that calls a range and a Git branch. All have moved on since.
type recordedCheckout struct {
	*checkout
	repository  *fakes.Repository
	branch      string
	first, last m // the facts before and after an upgrade
}

func newRecordedCheckout(t *testing.T) *recordedCheckout {
	c := &recordedCheckout{checkout: newCheckout(t)}
	host := c.reg.Host("registry.acme.dev")
	c.repository = c.reg.Host("github.com").Repository("acme/base")
	c.branch = "git::" + c.repository.URL() + "?ref=main"
	calls := `module "inner" {` + "\nsource = \"registry.acme.dev/acme/inner/aws\"\nversion = \"~> 1.0\"\n}\n" +
		`module "base" { source = "` + c.branch + `" }`
	release := func(version string) {
		host.Provider("acme/widget").Version(version, []string{"linux_amd64"})
		host.Module("acme/inner/aws").Version(version, "").Archive(fakes.Files{"main.tf": "# " + version}.TarGz(), 0)
		host.Module("acme/outer/aws").Version(version, "").Archive(fakes.Files{"main.tf": "# " + version + "\n" + calls}.TarGz(), 0)
		c.repository.Commit(fakes.Files{"main.tf": "# " + version})
	}
	c.tags = map[string][]m{
		"download": {{"platforms": l{"linux_amd64"}}}, "module": {{"source": "registry.acme.dev/acme/outer/aws", "version": "~> 1.0"}},
	}
	c.write("providers.json", `["`+widgetSource+`:~> 1.0"]`)
	c.write("main.tf", "")
	lock := func(args ...string) m {
		e := c.evaluate()
		c.record(e.newFacts())
		c.must(c.lock(e, append(args, "--gather", "providers.json", "--requirement", ".")...))
		return c.facts()
	}
	release("1.0.0")
	c.first = lock()
	release("1.1.0")
	c.last = lock("--upgrade")
	release("1.2.0")
	return c
}

func TestExtensionFollowsTheRecord(t *testing.T) {
	t.Parallel()
	c := newRecordedCheckout(t)
	same(t, "elements", 4, strings.Count(c.read("providers.json"), `"locked"`))
	same(t, "processes with complete facts", 0, len(c.evaluateLocked().ctx.Executed))
	for name, facts := range map[string]m{"restored": c.first, "deleted": {}} {
		c.record(facts)
		e := c.evaluate()
		same(t, "facts after the lockfile was "+name, c.last, e.newFacts())
		isWarning := func(text string) bool { return strings.Contains(text, "1.0.0") && strings.Contains(text, "1.1.0") }
		same(t, "names both versions", name == "restored", slices.ContainsFunc(e.interpreter.Printed, isWarning))
	}
}

func TestRecordedCommitThatFailsStopsNoOtherModule(t *testing.T) {
	t.Parallel()
	c := newRecordedCheckout(t)
	commit := c.last["module/package/"+c.branch].(m)["commit"].(string)
	c.write("providers.json", strings.Replace(c.read("providers.json"), commit, strings.Repeat("1", 40), 1))
	for range 2 {
		e := c.evaluate()
		var served []any
		for _, module := range e.hub()["modules"].(l) {
			served = append(served, module.(m)["module"].(m)["version"])
		}
		same(t, "served modules", []any{"1.1.0", "1.1.0"}, served)
		same(t, "refused modules", 1, len(e.hub()["refused_modules"].(l)))
		same(t, "package", nil, e.newFacts()["module/package/"+c.branch])
		same(t, "has a mark", true, e.newFacts()["retry/module/"+c.branch] != nil)
		c.record(e.newFacts())
	}
}

func TestRecordedCommitLeavesAnArchiveLocked(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	url := c.reg.Host("files.acme.dev").File("/dns.zip", fakes.Files{"main.tf": ""}.Zip())
	c.tags = map[string][]m{"download": {{"platforms": l{"linux_amd64"}}}, "module": {{"source": url}}}
	key := "module/package/" + url
	facts := c.evaluate().newFacts()
	same(t, "is locked", true, facts[key] != nil)
	c.record(facts)
	c.write("providers.json", `[{"locked": "`+key+`", "commit": "`+strings.Repeat("a", 40)+`"}]`)
	e := c.evaluate()
	same(t, "facts", facts, e.newFacts())
	same(t, "processes", 0, len(e.ctx.Executed))
}

func TestRecordCountsOnlyForKeysInUse(t *testing.T) {
	t.Parallel()
	const key = "resolve/tool/terraform/~> 1.9"
	record, _ := json.Marshal(l{
		m{"locked": key, "version": "1.9.5"},
		m{"locked": "resolve/" + widgetSource + "/latest", "version": "1.0.0"},
		m{"locked": "module/resolve/" + netSource + "/latest", "version": "1.0.0"},
	})
	facts := recordedTool("1.9.5")
	maps.Copy(facts, recordedTool("1.11.0"))
	facts[key] = m{"version": "1.11.0"}
	tag := m{"platforms": twoPlatforms, "version": "~> 1.9"}
	e := (&evaluation{t: t, tag: tag, facts: facts, files: fakebazel.Files{"/ws/providers.json": string(record)}}).run()
	facts[key] = m{"version": "1.9.5"}
	same(t, "facts", facts, e.newFacts())
	same(t, "versions", any(l{l{"~> 1.9", "1.9.5"}}), e.hub()["versions"])
}

// Bazel would begin a text of print() with DEBUG and a path. A merge and a restored lock file both leave such entries.
func TestExtensionPrintsNoDebugLine(t *testing.T) {
	t.Parallel()
	warns := func(request m) m {
		response := registry{digit: "a"}.answer(request)
		response["warnings"] = l{"careful"}
		return response
	}
	e := (&evaluation{t: t, tag: m{"platforms": twoPlatforms, "mirror": l{"hashicorp/random:3.3.2"}}, helper: warns, hasShell: true}).run()
	same(t, "texts of print", 0, len(e.interpreter.Printed))
	same(t, "an announcement and a warning", 2, len(e.said))
	same(t, "advice about a flag", false, strings.Contains(strings.Join(e.said, "\n"), "--"))
}
