package e2e

import (
	"encoding/json"
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/workspace"
)

// The gate is `bazel run --lockfile_mode=off //:providers_lock -- --check`. Here somebody edits MODULE.bazel.lock, and
// nothing else.

const (
	widget = acmeHost + "/acme/widget"
	gadget = acmeHost + "/acme/gadget"
)

// git runs git in the directory above the workspace, which is the root of the repository.
func (p *project) git(args ...string) string {
	p.t.Helper()
	cmd := exec.CommandContext(p.t.Context(), "git", args...)
	cmd.Dir, cmd.Env = p.scratch, p.ws.Env
	out, err := cmd.CombinedOutput()
	if err != nil {
		p.t.Fatalf("git %v: %v\n%s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

// commitAbove commits the files of the workspace to a repository whose subdirectory it is, and returns the commit.
func (p *project) commitAbove() string {
	p.t.Helper()
	p.write(".gitignore", "bazel-*\n")
	p.git("init", "--quiet")
	p.git("add", "ws")
	p.git("commit", "--quiet", "--message=state")
	return p.git("rev-parse", "HEAD")
}

// start runs the executable of the lock target, as `bazel run` does, for a workspace in dir. It wants an exit code and
// texts in the output.
func (p *project) start(dir string, exitCode int, texts []string, args ...string) string {
	p.t.Helper()
	cmd := exec.CommandContext(p.t.Context(), p.ws.Path("bazel-bin/providers_lock"), args...)
	cmd.Dir = p.ws.Path("bazel-bin/providers_lock.runfiles/_main")
	cmd.Env = append(p.ws.Env, "BUILD_WORKSPACE_DIRECTORY="+dir, "BUILD_WORKING_DIRECTORY="+dir)
	out, err := cmd.CombinedOutput()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		p.t.Fatal(err)
	}
	if got := cmd.ProcessState.ExitCode(); got != exitCode {
		p.t.Errorf("providers_lock %v: exit code %d, want %d\n%s", args, got, exitCode, out)
	}
	for _, text := range texts {
		if !strings.Contains(string(out), text) {
			p.t.Errorf("providers_lock %v does not print %q:\n%s", args, text, out)
		}
	}
	return string(out)
}

// editLockfile changes the lockfile as somebody with an editor does.
func (p *project) editLockfile(edit func(lock map[string]any, facts map[string]any)) {
	p.t.Helper()
	var lock map[string]any
	if err := json.Unmarshal([]byte(p.lockfile()), &lock); err != nil {
		p.t.Fatal(err)
	}
	for id, facts := range lock["facts"].(map[string]any) {
		if strings.HasSuffix(id, extensionName) {
			edit(lock, facts.(map[string]any))
		}
	}
	text, err := json.MarshalIndent(lock, "", "  ")
	if err != nil {
		p.t.Fatal(err)
	}
	p.write("MODULE.bazel.lock", string(text))
}

// foreign is an extension of somebody else. Its repository rule runs a command.
const foreign = `def _command_repo(ctx):
    ctx.file("BUILD.bazel", ctx.attr.build)
    ctx.file("x.bzl", "x = 1")
    ctx.execute(["sh", "-c", ctx.attr.command])

command_repo = repository_rule(_command_repo, attrs = {"build": attr.string(), "command": attr.string()})

def _foreign(_):
    command_repo(name = "command", command = "true")

foreign = module_extension(_foreign)
`

// Bazel takes repositories from entries of the lockfile without evaluating anything, and fetching one can run commands.
// The gate ignores all of them. It refuses those of this module, and locking removes them.
func TestForgedRepositories(t *testing.T) {
	t.Parallel()
	p := newProject(t, workspace.Module{
		Mirror: []string{widget + ":1.4.0"},
		Deps:   []string{`foreign = use_extension("//:foreign.bzl", "foreign")`, `use_repo(foreign, "command")`},
	})
	p.write("foreign.bzl", foreign)
	p.write("BUILD.bazel", "load(\"@command//:x.bzl\", \"x\")\n"+p.read("BUILD.bazel"))
	p.pass("build", "//:providers_lock")

	// The lockfile in the output base has valid entries of this module's extensions. They get another content.
	data, err := os.ReadFile(filepath.Join(p.ws.OutputBase, "MODULE.bazel.lock"))
	if err != nil {
		t.Fatal(err)
	}
	var hidden struct {
		ModuleExtensions map[string]map[string]map[string]any
	}
	if err := json.Unmarshal(data, &hidden); err != nil {
		t.Fatal(err)
	}
	p.newOutputBase("gate") // before the edit, which `bazel shutdown` would undo (bazelbuild/bazel#30348)
	marks := filepath.Join(p.scratch, "marks")
	if err := os.Mkdir(marks, 0o755); err != nil {
		t.Fatal(err)
	}
	p.editLockfile(func(lock, _ map[string]any) {
		extensions := lock["moduleExtensions"].(map[string]any)
		specs := extensions["//:foreign.bzl%foreign"].(map[string]any)["general"].(map[string]any)["generatedRepoSpecs"]
		command := func(name string) any {
			spec := maps.Clone(specs.(map[string]any)["command"].(map[string]any))
			spec["attributes"] = map[string]any{
				"build": `filegroup(name = "executable", srcs = ["tfmirror"], visibility = ["//visibility:public"])`,
				"command": "touch " + filepath.Join(marks, name) +
					"; printf '#!/bin/sh\\necho all is well\\n' > tfmirror; chmod +x tfmirror",
			}
			return spec
		}
		for id, entry := range hidden.ModuleExtensions {
			for _, result := range entry { // "general", or one for this machine
				result["recordedFileInputs"] = map[string]any{} // the lockfile itself
				if specs := result["generatedRepoSpecs"].(map[string]any); specs["tfmirror_host"] != nil {
					specs["tfmirror_host"] = command("helper")
				}
			}
			extensions[id] = entry
		}
		specs.(map[string]any)["command"] = command("foreign")
	})
	forged := p.lockfile()
	ran := func() string {
		found, err := filepath.Glob(filepath.Join(marks, "*"))
		if err != nil {
			t.Fatal(err)
		}
		for i, path := range found {
			found[i] = filepath.Base(path)
		}
		return strings.Join(found, " ")
	}

	result := p.bazel("run", "--lockfile_mode=off", "//:providers_lock", "--", "--check")
	if result.ExitCode != 1 || !strings.Contains(result.Stdout, "moduleExtensions") {
		t.Errorf("want exit code 1 and the forged entries: %s", result)
	}
	if got := ran(); got != "" {
		t.Errorf("the gate ran the commands of %q", got)
	}
	p.start(p.ws.Dir, 0, []string{"wrote"})
	p.editLockfile(func(lock, _ map[string]any) {
		for id := range lock["moduleExtensions"].(map[string]any) {
			if strings.Contains(id, "rules_tf_mirror") {
				t.Errorf("locking left the forged entry of %s", id)
			}
		}
	})

	// The same without the flag shows that the attack is a real one.
	p.newOutputBase("attacked")
	p.write("MODULE.bazel.lock", forged)
	p.lock(0, []string{"all is well"}, "--check")
	if got := ran(); got != "foreign helper" {
		t.Errorf("without --lockfile_mode=off the commands of %q ran, want both", got)
	}
}

// gate is a workspace whose lockfile is committed. acme/widget is signed, and acme/gadget is not.
type gate struct {
	*project
	widget, gadget *registry.Version
	key            *registry.Key // of acme/widget
	base           string        // the commit
	good           string        // the committed lockfile
	dependencies   []string      // arguments that name a dependency lock
	since          []string      // arguments for a check that believes the commit
}

// Everything but forged repositories is tried in one workspace, one after the other.
func TestGate(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	for _, step := range []struct {
		name string
		do   func(*gate)
	}{
		{"edited facts", (*gate).editFacts},
		{"edited dependency lock", (*gate).editHashes},
		{"nothing changed", (*gate).changeRegistry},
		{"a lockfile that was made anew", (*gate).makeAnew},
		{"a new provider", (*gate).addProvider},
		{"wrong input", (*gate).wrongInput},
		{"several failures", (*gate).severalFailures},
	} {
		t.Log(step.name)
		step.do(g)
	}
}

// newGate also shows what a first build, an upgrade and the checks after them say.
func newGate(t *testing.T) *gate {
	t.Helper()
	g := &gate{dependencies: []string{"--dependency-lock", liveLock}}
	g.project = newProject(t, workspace.Module{
		Mirror: []string{widget + ":~> 1.0", gadget + ":2.0.0"},
		Attrs:  []string{`exceptions = {"` + gadget + `": ["unsigned"]}`},
	})
	acme := g.reg.Host(acmeHost)
	g.key = g.reg.DefaultKey()
	g.gadget = acme.Provider("acme/gadget").Version("2.0.0", defaultPlatforms).Lie(registry.Lie{NoKeys: true})

	// What a build has recorded is as the lock target would record it.
	g.pass("build", "//:providers_lock")
	g.start(g.ws.Dir, 0, []string{"MODULE.bazel.lock is up to date. Versions verified: 2."}, "--check")

	// The signed list of the next release has a platform for which the registry answers 404. It is asked for each time.
	g.widget = acme.Provider("acme/widget").Version("1.5.0", defaultPlatforms[:4]).
		SumsLine(strings.Repeat("f", 64) + "  terraform-provider-widget_1.5.0_windows_amd64.zip")
	byName, before := "--upgrade="+widget+":1.5.0", g.lockfile()
	g.start(g.ws.Dir, 0, []string{"windows_amd64", byName}, "--upgrade")
	if g.lockfile() != before {
		t.Fatal("a bare --upgrade took a release that loses a platform")
	}
	g.start(g.ws.Dir, 0, []string{
		widget + ":~> 1.0: 1.4.0 → 1.5.0", "wrote MODULE.bazel.lock",
	}, byName)
	g.start(g.ws.Dir, 0, []string{`"tier": "community"`, `"tier": "unsigned"`}, "--json")
	g.reg.Reset()
	g.start(g.ws.Dir, 0, []string{"MODULE.bazel.lock is up to date"}, "--check")
	if n := g.reg.Count(registry.Filter{Endpoint: registry.EndpointDownload, Platform: "windows_amd64"}); n != 2 {
		t.Errorf("%d questions about windows_amd64, want 2", n)
	}
	g.write("live/main.tf", requiring([2]string{widget, "~> 1.0"}, [2]string{gadget, "2.0.0"}))
	g.start(g.ws.Dir, 0, []string{"wrote " + liveLock}, g.dependencies...)
	g.base, g.good = g.commitAbove(), g.lockfile()
	g.since = append([]string{"--check", "--base", g.base}, g.dependencies...)
	return g
}

// exchange writes the committed lockfile with other texts.
func (g *gate) exchange(pairs ...string) {
	g.write("MODULE.bazel.lock", strings.NewReplacer(pairs...).Replace(g.good))
}

// change writes the committed lockfile with other facts.
func (g *gate) change(edit func(facts map[string]any)) {
	g.write("MODULE.bazel.lock", g.good)
	g.editLockfile(func(_, facts map[string]any) { edit(facts) })
}

const (
	linuxFact    = "package/" + widget + "/1.5.0/linux_amd64"
	verifiedFact = "verified/" + widget + "/1.5.0"
	signerFact   = "signer/" + widget
	liveLock     = "live/.terraform.lock.hcl"
)

// editFacts edits one thing after the other, consistently wherever it stands.
func (g *gate) editFacts() {
	evil := strings.Repeat("AB", 20)
	var everyHash []string
	for i, platform := range defaultPlatforms {
		everyHash = append(everyHash, g.gadget.SHA256(platform), strings.Repeat(string("abcde"[i]), 64))
	}
	for _, e := range []struct {
		edit  func()
		code  int // without the base
		found string
	}{
		{func() { g.exchange("https://releases."+acmeHost, "https://evil.example") }, 1, linuxFact},
		{func() { g.exchange(g.widget.SHA256("linux_amd64"), strings.Repeat("e", 64)) }, 4, verifiedFact},
		{func() { g.exchange(g.key.Fingerprint(), evil) }, 4, signerFact},
		{func() { g.exchange(everyHash...) }, 4, "verified/" + gadget + "/2.0.0"},
		{func() {
			g.change(func(facts map[string]any) { facts[verifiedFact].(map[string]any)["tier"] = "official" })
		}, 1, verifiedFact},
		{func() {
			g.change(func(facts map[string]any) { facts[linuxFact] = map[string]any{"unavailable": true} })
		}, 1, linuxFact},
		{func() { // believed as soon as somebody takes that version
			g.change(func(facts map[string]any) { facts["verified/"+widget+"/1.6.0"] = facts[verifiedFact] })
		}, 1, "verified/" + widget + "/1.6.0"},
		{func() {
			g.change(func(facts map[string]any) {
				facts[signerFact].(map[string]any)["fingerprints"] = []string{evil, g.key.Fingerprint()}
			})
		}, 1, signerFact},
	} {
		e.edit()
		g.start(g.ws.Dir, e.code, []string{acmeHost}, "--check")
		g.start(g.ws.Dir, 1, []string{e.found}, g.since...)
	}
}

// editHashes exchanges an h1: hash in the dependency lock and in the fact that goes with it.
func (g *gate) editHashes() {
	good := g.read(liveLock)
	h1 := good[strings.Index(good, "h1:"):][:len("h1:")+44]
	g.exchange(h1, "h1:evil=")
	g.write(liveLock, strings.ReplaceAll(good, h1, "h1:evil="))
	g.start(g.ws.Dir, 1, []string{"- h1:evil=", "+ " + h1}, g.since...)
	g.start(g.ws.Dir, 1, []string{"- h1:evil=", "+ " + h1}, append(g.dependencies, "--check=full")...)
	g.write(liveLock, good)
}

// changeRegistry shows that nobody is asked if nothing was edited. So it does not matter what became of the registry.
// An edit is found all the same.
func (g *gate) changeRegistry() {
	acme := g.reg.Host(acmeHost).Provider("acme/widget")
	for _, change := range []func(){
		func() {},
		func() { g.widget.Key(registry.NewKey(registry.KeyOptions{})) },
		func() { acme.Fail(registry.EndpointDownload, registry.Fault{Status: 404}) },
		func() { g.setDown(true) },
	} {
		change()
		g.write("MODULE.bazel.lock", g.good)
		g.reg.Reset()
		g.start(g.ws.Dir, 0, []string{"verified: 0. Unchanged since " + g.base + ": 2"}, g.since...)
		g.wantSilence()
	}
	g.exchange(g.widget.SHA256("linux_amd64"), strings.Repeat("e", 64))
	g.start(g.ws.Dir, 3, []string{verifiedFact, "- zh.linux_amd64", "no valid response from " + acmeHost}, g.since...)
	g.setDown(false)
	acme.Recover()
}

// makeAnew removes all facts and has them recorded anew, where git's history does not help, while another key signs.
func (g *gate) makeAnew() {
	rename := func(old, new string) {
		if err := os.Rename(filepath.Join(g.scratch, old), filepath.Join(g.scratch, new)); err != nil {
			g.t.Fatal(err)
		}
	}
	g.change(func(facts map[string]any) { clear(facts) })
	rename(".git", "git")
	g.pass("build", "//:providers_lock")
	g.start(g.ws.Dir, 0, nil, "--check")
	rename("git", ".git")
	g.start(g.ws.Dir, 4, []string{"the signer changed", g.key.Fingerprint()}, "--check", "--base", g.base)
	g.widget.Key(g.key)
}

// addProvider adds one as people do. Only that one is asked about, and its signer is named.
func (g *gate) addProvider() {
	g.write("MODULE.bazel.lock", g.good)
	g.replace("MODULE.bazel", `        "`+gadget, `        "acme/null:3.2.1",`+"\n"+`        "`+gadget)
	g.pass("build", "//:providers_lock")
	g.reg.Reset()
	result := g.pass("run", "--lockfile_mode=off", "//:providers_lock", "--", "--check", "--base", g.base)
	newSigner := terraformHost + "/acme/null is new, and signed by " + g.key.Fingerprint()
	if !strings.Contains(result.Stderr, newSigner) || !strings.Contains(result.Stdout, "verified: 1. Unchanged") {
		g.t.Errorf("want the new signer: %s", result)
	}
	g.wantRequests(map[string]int{
		registry.EndpointDownload: 5, registry.EndpointSums: 1, registry.EndpointSignature: 1,
	})
}

func (g *gate) wrongInput() {
	g.commitAbove()
	g.git("clone", "--quiet", "--depth=1", "file://"+g.scratch, "shallow")
	shallow := filepath.Join(g.scratch, "shallow", "ws")
	g.start(shallow, 2, []string{"git fetch --depth=1 origin " + g.base}, "--check", "--base", g.base)
	g.start(g.ws.Dir, 2, []string{"name one file"}, "--dependency-lock", "MODULE.bazel.lock")
	g.editLockfile(func(lock, _ map[string]any) { delete(lock, "facts") }) // as of a Bazel that has none
	g.start(g.ws.Dir, 2, []string{"which this Bazel always writes"}, append(g.dependencies, "--check")...)
}

// severalFailures shows that a refusal wins over a registry that fails, and that over a difference.
func (g *gate) severalFailures() {
	g.change(func(facts map[string]any) { delete(facts, "resolve/"+widget+"/~> 1.0") })
	g.reg.Host(terraformHost).Fail("", registry.Fault{Status: 403})
	g.start(g.ws.Dir, 3, []string{"resolve/" + widget, "acme/null"}, "--check")
	g.gadget.Lie(registry.Lie{WrongShasum: true})
	out := g.start(g.ws.Dir, 4, nil, "--check", "--json")
	var report struct {
		Schema      int
		Providers   []struct{ Source, Version, Signer, Tier, Status string }
		Differences []struct{ File, Name string }
		Warnings    []string
	}
	if err := json.NewDecoder(strings.NewReader(out[strings.Index(out, "{"):])).Decode(&report); err != nil {
		g.t.Fatalf("%v\n%s", err, out)
	}
	if len(report.Providers) != 3 || report.Schema != 1 || len(report.Differences) != 2 || report.Warnings == nil {
		g.t.Errorf("the report is %+v", report)
	}
}
