package e2e

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tests/harness/workspace"
)

// selected compares the version of a provider in the hub's manifest.
func (p *project) selected(source, want string) {
	p.t.Helper()
	p.pass("build", manifest)
	data, err := os.ReadFile(p.outputs(manifest)[0])
	if err != nil {
		p.t.Fatal(err)
	}
	var hub struct {
		Providers []struct{ Source, Selected string }
	}
	if err := json.Unmarshal(data, &hub); err != nil {
		p.t.Fatal(err)
	}
	for _, entry := range hub.Providers {
		if entry.Source == source && entry.Selected == want {
			return
		}
	}
	p.t.Errorf("%s %s is not selected:\n%s", source, want, data)
}

// A newer Bazel writes another format of the lockfile, and takes ours for one without facts. Nothing is forgotten all
// the same: not the selection, and not who signs.
func TestBazelUpgrade(t *testing.T) {
	t.Parallel()
	p := newProject(t, workspace.Module{Mirror: []string{"registry.acme.dev/acme/widget:~> 1.4"}})
	p.writeHello()
	p.pass("build", mirror)
	p.pass("mod", "deps")
	p.commitAbove()
	facts, committed := p.facts(), p.lockfile()

	// The next release is by somebody else.
	other := registry.NewKey(registry.KeyOptions{Name: "Somebody Else", Created: time.Now().Add(-time.Hour)})
	p.reg.Host(acmeHost).Provider("acme/widget").Version("1.5.0", defaultPlatforms).Key(other)
	refused := []string{"registry.acme.dev/acme/widget 1.5.0", other.Fingerprint(), p.reg.DefaultKey().Fingerprint()}
	upgrade := func() {
		p.shutdown()
		hidden := filepath.Join(p.ws.OutputBase, "MODULE.bazel.lock")
		for _, path := range []string{p.ws.Path("MODULE.bazel.lock"), hidden} {
			data, err := os.ReadFile(path)
			if err == nil {
				data = regexp.MustCompile(`"lockFileVersion": \d+`).ReplaceAll(data, []byte(`"lockFileVersion": 1`))
				err = os.WriteFile(path, data, 0o644)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	upgrade()
	if strings.Contains(committed, "rules_tf_mirror~") {
		// Bazel 8 also writes names of repositories, and so the extension's, in another way.
		p.ws.Flags = append(p.ws.Flags, "--incompatible_use_plus_in_repo_names")
	}
	p.reg.Reset()
	p.selected(acmeHost+"/acme/widget", "1.4.0")
	p.wantSilence()
	if diff := cmp.Diff(facts, p.facts()); diff != "" {
		t.Errorf("facts after the upgrade (-before +after):\n%s", diff)
	}
	p.replace("MODULE.bazel", "widget:~> 1.4", "widget:1.5.0")
	p.fail(refused, "build", mirror)

	// The first command after the upgrade does not look at providers. Then Bazel drops all facts from the file, and
	// only git knows them.
	p.replace("MODULE.bazel", "widget:1.5.0", "widget:~> 1.4")
	p.write("MODULE.bazel.lock", committed)
	upgrade()
	p.pass("build", "//hello")
	if strings.Contains(p.lockfile(), "widget") {
		t.Fatalf("Bazel kept the facts, so this test shows nothing:\n%s", p.lockfile())
	}
	p.fail([]string{"signer/registry.acme.dev/acme/widget", "missing, but present in HEAD"},
		"run", "--lockfile_mode=off", "//:providers_lock", "--", "--check")
	p.fail(refused, "build", mirror)
	p.commitAbove() // a commit of this state keeps the signer
	p.fail(refused, "build", mirror)
	if p.facts()["signer/registry.acme.dev/acme/widget"] == nil {
		t.Errorf("the signer is forgotten:\n%s", p.lockfile())
	}
	p.setAttribute(`signers = {"registry.acme.dev/acme/widget": ["` + other.Fingerprint() + `"]}`)
	p.pass("build", mirror)
}

// Two branches add the same providers at different times, and one of them had a failure that is over. Merged in
// whatever order, their lockfiles answer everything.
func TestMergedBranches(t *testing.T) {
	t.Parallel()
	p := newProject(t, workspace.Module{Mirror: []string{"acme/null:3.2.1"}})
	p.pass("build", manifest)
	p.pass("mod", "deps")
	base, module := p.lockfile(), p.read("MODULE.bazel")
	branch := func(newest, entries string) string {
		p.reg.Host(terraformHost).Provider("acme/gadget").Version(newest, defaultPlatforms)
		p.write("MODULE.bazel", strings.Replace(module, `"acme/null:3.2.1",`, entries, 1))
		p.write("MODULE.bazel.lock", base)
		p.pass("build", manifest)
		return p.lockfile()
	}
	const both = `"acme/null:3.2.1", "acme/gadget:~> 1.0", "registry.acme.dev/acme/widget:~> 1.4",`
	p.reg.Host(acmeHost).SetDown(true)
	ours := branch("1.0.0", both)
	if !strings.Contains(ours, `"retry/`) {
		t.Fatalf("the failure is not in the lockfile, so this test shows nothing:\n%s", ours)
	}
	p.reg.Host(acmeHost).SetDown(false)
	theirs := branch("1.1.0", both+` "acme/random:3.3.2",`)
	p.reg.Reset()
	for _, merge := range []struct{ lock, selected string }{
		{mergeFacts(t, ours, theirs), "1.1.0"}, {mergeFacts(t, theirs, ours), "1.0.0"},
	} {
		p.write("MODULE.bazel.lock", merge.lock)
		p.pass("build", "--lockfile_mode=error", manifest)
		p.selected(terraformHost+"/acme/gadget", merge.selected)
		p.pass("build", "--lockfile_mode=error", manifest)
		p.wantSilence()
	}
}

// mergeFacts merges two lockfiles as Bazel's merge driver does: fact by fact, and the second file wins.
func mergeFacts(t *testing.T, first, second string) string {
	t.Helper()
	var from, into map[string]any
	if err := errors.Join(json.Unmarshal([]byte(first), &from), json.Unmarshal([]byte(second), &into)); err != nil {
		t.Fatal(err)
	}
	for id, facts := range from["facts"].(map[string]any) {
		merged := into["facts"].(map[string]any)[id].(map[string]any)
		for key, value := range facts.(map[string]any) {
			if _, ok := merged[key]; !ok {
				merged[key] = value
			}
		}
	}
	text, err := json.MarshalIndent(into, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// An edit of a fact counts from the next command on, and stays. So does an older lockfile that is checked out. The root
// package needs no BUILD file for that.
func TestEditedFacts(t *testing.T) {
	t.Parallel()
	p := newProject(t, workspace.Module{Mirror: []string{"acme/random:~> 3.1.0"}})
	if err := os.Remove(p.ws.Path("BUILD.bazel")); err != nil {
		t.Fatal(err)
	}
	p.selected(terraformHost+"/acme/random", "3.1.3")
	p.pass("mod", "deps")
	newer := p.lockfile()

	// Somebody wants the older release.
	p.replace("MODULE.bazel.lock", `"version": "3.1.3"`, `"version": "3.1.0"`)
	p.selected(terraformHost+"/acme/random", "3.1.0")
	p.pass("mod", "deps")
	older := p.lockfile()
	p.shutdown() // the next server sees the changes as well
	p.reg.Reset()
	for _, flag := range []string{"--lockfile_mode=update", "--lockfile_mode=error"} {
		for _, commit := range []struct{ lock, version string }{{newer, "3.1.3"}, {older, "3.1.0"}} {
			p.write("MODULE.bazel.lock", commit.lock)
			p.pass("build", flag, manifest)
			p.selected(terraformHost+"/acme/random", commit.version)
		}
	}
	p.wantSilence()

	// Without the file everything starts anew, whatever Bazel remembers.
	p.reg.Host(terraformHost).Provider("acme/random").Version("3.1.9", defaultPlatforms)
	if err := os.Remove(p.ws.Path("MODULE.bazel.lock")); err != nil {
		t.Fatal(err)
	}
	p.selected(terraformHost+"/acme/random", "3.1.9")
}

// A Bazel without facts: its own lock of generated repositories holds the selection.
func TestWithoutFacts(t *testing.T) {
	t.Parallel()
	testtools.RequireBazel(t)
	if hasFacts() {
		t.Skip("this Bazel cannot do without facts")
	}
	p := newProject(t, workspace.Module{Mirror: []string{"acme/random:~> 3.1.0"}})
	p.pass("build", mirror)
	p.selected(terraformHost+"/acme/random", "3.1.3")

	// A failure is an error of the whole extension. The server remembers it, the lockfile does not.
	p.setDown(true)
	p.replace("MODULE.bazel", "~> 3.1.0", "~> 3.3.0")
	p.fail([]string{"acme/random", "~> 3.3.0", "bazel shutdown"}, "build", manifest)
	p.replace("MODULE.bazel", "~> 3.3.0", "~> 3.1.0")

	// Neither a newer release nor another machine moves the selection, and nobody is asked.
	p.reg.Host(terraformHost).Provider("acme/random").Version("3.1.9", defaultPlatforms)
	p.reg.Reset()
	p.newOutputBase("second")
	p.pass("build", "--lockfile_mode=error", mirror)
	p.selected(terraformHost+"/acme/random", "3.1.3")
	p.wantSilence()
	p.setDown(false)
	p.replace("MODULE.bazel", "~> 3.1.0", "~> 3.3.0")
	p.selected(terraformHost+"/acme/random", "3.3.2")

	p.setAttribute(`exclude_versions = ["acme/random:3.1.3"]`)
	p.fail([]string{"exclude_versions", "8.6"}, "build", manifest)
}
