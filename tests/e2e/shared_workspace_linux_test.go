package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// sdkExtension is not reproducible: it selects the newest release of an index for each package in packages.txt. It records each selection
// in a fact too. The extension tools is reproducible, and keeps the versions in its facts. %q is for the path of that index.
const sdkExtension = `def _repository(ctx):
    ctx.file("BUILD.bazel")
    ctx.file("defs.bzl", "VERSIONS = " + repr(ctx.attr.versions))

repository = repository_rule(_repository, attrs = {"versions": attr.string_dict()})

def _sdk(ctx):
    newest = ctx.read(%[1]q, watch = "no")
    versions = {name: newest for name in ctx.read(Label(":packages.txt")).splitlines()}
    repository(name = "sdk", versions = versions)
    return ctx.extension_metadata(facts = versions)

sdk = module_extension(_sdk)

def _tools(ctx):
    newest = ctx.read(%[1]q, watch = "no")
    versions = {name: ctx.facts.get(name, newest) for name in ctx.read(Label(":packages.txt")).splitlines()}
    repository(name = "tools", versions = versions)
    return ctx.extension_metadata(facts = versions, reproducible = True)

tools = module_extension(_tools)

def _app(ctx):
    out = ctx.actions.declare_file("app.txt")
    ctx.actions.write(out, ctx.var["COMPILATION_MODE"])
    return DefaultInfo(files = depset([out]))

app = rule(_app)
`

// sdkBuild is the top-level BUILD file. It loads from the extension, so Bazel evaluates that for the lock target too.
const sdkBuild = `load("@sdk//:defs.bzl", "VERSIONS")
load("@tools//:defs.bzl", TOOLS = "VERSIONS")
load(":sdk.bzl", "app")

app(name = "app", tags = VERSIONS.keys() + [name + "=" + TOOLS[name] for name in TOOLS])
`

// A monorepo with another extension adopts the rules. After each of our commands, that extension's entries and bazel-bin are as the
// monorepo's own build has left them.
func TestSharedWorkspace(t *testing.T) {
	t.Parallel()
	requireFacts(t)
	w := newSharedWorkspace(t)
	w.pass("build", "//:app") // an older build, which Terraform must not deploy
	w.buildRelease()
	w.commitAll()
	w.must(w.ws.MarkBase(t.Context()))
	w.publishSDK("2")

	_, err := w.ws.Install(t.Context(), moduleDir)
	w.must(err)
	w.wantUntouched("the installer")
	w.trustFixtureTerraform()
	w.addShortCommands()
	w.typeCommand(".", "tflock")
	w.commitAll()
	w.typeCommand(".", "tflock --check --base refs/remotes/origin/main")
	w.typeCommand("live", "terraform init")
	w.typeCommand("live", "terraform plan")
	if out := w.typeCommand("live", "terraform apply -auto-approve"); !strings.Contains(out, `deployed = "opt"`) {
		t.Errorf("want the optimized build:\n%s", out)
	}
	w.resolveConflict()
	w.repairAfterAFullDisk()
}

// sharedWorkspace is a Bazel workspace with Terraform in live, which deploys a file of bazel-bin.
type sharedWorkspace struct {
	*project
	want foreignState // after the last build of its own
}

// foreignState is what belongs to the rest of the workspace.
type foreignState struct {
	Result, Facts string // the text of the other extension's entries in MODULE.bazel.lock
	BazelBin      string // the target of that link
}

func newSharedWorkspace(t *testing.T) *sharedWorkspace {
	w := &sharedWorkspace{project: newGuideRepository(t)}
	w.write("MODULE.bazel", "module(name = \"acme\")\n\nuse_repo(use_extension(\"//:sdk.bzl\", \"sdk\"), \"sdk\")\n"+
		"use_repo(use_extension(\"//:sdk.bzl\", \"tools\"), \"tools\")\n")
	w.write("BUILD.bazel", sdkBuild)
	w.write("sdk.bzl", fmt.Sprintf(sdkExtension, w.sdkIndex()))
	w.write("packages.txt", "a\n")
	w.write(".gitignore", "/bazel-*\n*.tfstate\n")
	w.write(".terraform-version", "1.16.7\n")
	w.write("live/main.tf", required("~> 1.0")+`output "deployed" { value = file("../bazel-bin/app.txt") }`+"\n")
	w.publishSDK("1")
	return w
}

func (w *sharedWorkspace) sdkIndex() string { return filepath.Join(w.scratch, "sdk_index") }

func (w *sharedWorkspace) publishSDK(version string) {
	w.must(os.WriteFile(w.sdkIndex(), []byte(version), 0o644))
}

// buildRelease is the oracle: whatever Bazel has written for this build must stay.
func (w *sharedWorkspace) buildRelease() {
	w.t.Helper()
	w.pass("build", "--compilation_mode=opt", "//:app")
	if w.want = w.foreignState(); w.want.Result == "" || w.want.Facts == "" {
		w.t.Fatalf("Bazel has not locked the extension:\n%s", w.lockfile())
	}
}

func (w *sharedWorkspace) foreignState() foreignState {
	const sdk = "//:sdk.bzl%sdk"
	var lock struct{ ModuleExtensions, Facts map[string]json.RawMessage }
	w.must(json.Unmarshal([]byte(w.lockfile()), &lock))
	link, err := os.Readlink(w.ws.Path("bazel-bin"))
	w.must(err)
	return foreignState{Result: string(lock.ModuleExtensions[sdk]), Facts: string(lock.Facts[sdk]), BazelBin: link}
}

// typeCommand runs one of our commands, and returns its standard output.
func (w *sharedWorkspace) typeCommand(dir, command string) string {
	w.t.Helper()
	out := w.paste(dir, command)
	w.wantUntouched(command)
	return out
}

func (w *sharedWorkspace) wantUntouched(command string) {
	w.t.Helper()
	if diff := cmp.Diff(w.want, w.foreignState()); diff != "" {
		w.t.Fatalf("after %s (-want +got):\n%s", command, diff)
	}
}

// resolveConflict merges a branch that has added a package at release 2, after release 3 has appeared. Main has changed nothing that Bazel
// reads, so the result must be the very file that Bazel has written on the branch.
func (w *sharedWorkspace) resolveConflict() {
	w.paste(".", "git switch --create topic")
	w.write("packages.txt", "a\nb\n")
	w.buildRelease()
	want := w.lockfile()
	w.commitRegistryFile("theirs")
	w.paste(".", "git switch main")
	w.commitRegistryFile("ours")
	w.publishSDK("3")

	if out := w.paste(".", "! git merge topic"); !strings.Contains(w.lockfile(), "<<<<<<<") {
		w.t.Fatalf("want a conflict in MODULE.bazel.lock:\n%s", out)
	}
	w.typeCommand(".", "tflock")
	if diff := cmp.Diff(want, w.lockfile()); diff != "" {
		w.t.Errorf("the merged lock file (-want +got):\n%s", diff)
	}
	// Bazel keeps the result of a reproducible extension in its output base, where it could contradict the merged facts.
	if got := w.pass("query", "attr(tags, 'b=2', //:app)"); !strings.Contains(got.Stdout, "//:app") {
		w.t.Errorf("want the version that the branch has locked: %s", got)
	}
}

// repairAfterAFullDisk cuts the merged file off before its facts. Git has no version of it yet.
func (w *sharedWorkspace) repairAfterAFullDisk() {
	want := w.lockfile()
	w.write("MODULE.bazel.lock", want[:strings.Index(want, `"generatedRepoSpecs"`)])
	w.paste("live", "! terraform plan")
	w.typeCommand(".", "tflock")
	if diff := cmp.Diff(want, w.lockfile()); diff != "" {
		w.t.Errorf("the repaired lock file (-want +got):\n%s", diff)
	}
}

// commitRegistryFile causes a conflict outside the entries of extensions, as upgrades of two neighboring modules do. Bazel does not need
// the file, and so removes it in its next command. Real upgrades would make it fetch and analyze everything again.
func (w *sharedWorkspace) commitRegistryFile(name string) {
	const section = `"registryFileHashes": {`
	entry := fmt.Sprintf("\n    \"https://modules.acme.dev/%s\": \"not found\"", name)
	if !strings.Contains(w.lockfile(), section+"}") {
		entry += ","
	}
	w.replace("MODULE.bazel.lock", section, section+entry)
	w.commitAll()
}
