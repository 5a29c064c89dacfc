package bots

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tests/harness/workspace"
)

// Renovate itself edits gadget's constraint. It cannot edit that of acme/subnet, which is in acme/net.
const (
	environment = `terraform {
  backend "local" {}
  required_providers {
    widget = {
      source  = "acme/widget"
      version = "~> 1.0"
    }
    gadget = {
      source  = "registry.acme.dev/acme/gadget"
      version = "~> 1.0.0"
    }
  }
}

module "app" {
  source = "../../modules/app"
}

module "net" {
  source  = "registry.acme.dev/acme/net/aws"
  version = "~> 1.0"
}
`
	sharedModule = `terraform {
  required_providers {
    widget = {
      source  = "acme/widget"
      version = ">= 1.0"
    }
  }
}
`
	netModule = `module "subnet" {
  source  = "registry.acme.dev/acme/subnet/aws"
  version = "1.0.0"
}
`
)

// Self-hosted Renovate, set up as on the page, opens a pull request for each release and environment. Each passes the check, alone and
// after dev's has been merged.
func TestRenovateProposesEachRelease(t *testing.T) {
	t.Parallel()
	renovate := testtools.Optional(t, "RENOVATE")
	b := newBed(t)
	b.publish("1.0.0")
	b.write("live/dev/main.tf", environment)
	b.write("live/prod/main.tf", environment)
	b.write("modules/app/main.tf", sharedModule)
	b.write("renovate.json", selfHostedConfig(t))
	b.sh(`git init -qb main; git init -qb main --bare ../origin; git remote add origin ../origin
		bazel run //:providers_lock; git add --all; git commit -qm base; git push -q origin main`)

	b.publish("1.1.0")
	b.publishWidget("2.0.0")
	before, got := b.versions(), []string{}
	branches := map[string]string{} // by what they change
	opened := b.renovate(renovate)
	if runs := strings.Count(b.read("commands"), "run") - 1; runs != len(opened)+2 {
		t.Errorf("Renovate has run Bazel %d times for %q. Want two further runs, which undo its edits of acme/subnet", runs, opened)
	}
	for _, branch := range opened {
		b.sh("git fetch -q; git switch -q --detach origin/" + branch + "; " + check)
		changed := slices.DeleteFunc(b.versions(), func(line string) bool { return slices.Contains(before, line) })
		got = append(got, strings.Join(changed, ", "))
		branches[strings.Join(changed, ", ")] = branch
	}
	var want []string
	for _, dir := range []string{"dev", "prod"} {
		want = append(want, dir+" gadget 1.1.0", dir+" net 1.1.0", dir+" widget 1.1.0", dir+" widget 2.0.0")
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Fatalf("pull requests (-want +got):\n%s", cmp.Diff(want, got))
	}

	b.sh("git switch -q main")
	for _, change := range []string{"dev widget 1.1.0", "prod widget 1.1.0"} {
		b.sh("git merge -q --no-edit origin/" + branches[change] + "; " + check + "; git push -q origin main")
	}
	if text := b.read("ws/locked.tfversions"); !strings.Contains(text, `"1.1.0"`) {
		t.Errorf("the shared module has stayed behind its callers:\n%s", text)
	}
}

const check = "bazel run --lockfile_mode=off //:providers_lock -- --check --base origin/main --forbid-downgrade"

// selfHostedConfig returns renovate.json with the page's additions: the rule for prod, and the tasks.
func selfHostedConfig(t *testing.T) string {
	var config map[string]any
	var rule any
	additions := blocks(t, "json")
	err := errors.Join(json.Unmarshal([]byte(renovateConfig(t)), &config),
		json.Unmarshal([]byte(additions[0]), &rule), json.Unmarshal([]byte(additions[1]), &config))
	if err != nil {
		t.Fatal(err)
	}
	config["packageRules"] = append(config["packageRules"].([]any), rule)
	text, _ := json.Marshal(config) // it came from JSON
	return string(text)
}

// bed is a workspace with a registry. Its scripts and Renovate find the real Bazel on PATH.
type bed struct {
	t       *testing.T
	scratch string
	reg     *registry.Registry
	ws      *workspace.Workspace
	widgets []string
}

func newBed(t *testing.T) *bed {
	b := &bed{t: t, scratch: t.TempDir(), reg: registry.Start(t)}
	b.ws = &workspace.Workspace{
		Bazel: testtools.RequireBazel(t), Dir: b.path("ws"), Env: isolate.Environ(b.path("home"), "PATH="+b.scratch+":"+os.Getenv("PATH")),
		OutputBase: b.path("output_base"), Startup: workspace.ShortLived(),
	}
	b.must(b.ws.Connect(b.reg))
	t.Cleanup(func() {
		b.must(b.ws.Shutdown(context.Background()))
		b.must(workspace.RemoveAll(b.ws.OutputBase))
	})
	// Renovate passes few variables on, and its clone lacks the ignored helper.
	testtools.WriteScript(t, b.path("bazel"), fmt.Sprintf(`#!/bin/sh
		echo "$1" >> '%s'
		test -e tfmirror || cp '%s' tfmirror
		exec env -i '%s' '%s' --output_base='%s' %s "$@"`,
		b.path("commands"), testtools.Helper(t), strings.Join(b.ws.Env, "' '"), b.ws.Bazel, b.ws.OutputBase, b.ws.LauncherOptions()))
	source, err := filepath.Abs("../..")
	b.must(err)
	b.write("MODULE.bazel", workspace.Module{Source: source, Deps: []string{
		`prebuilt = use_extension("@rules_tf_mirror//tf:extensions.bzl", "tfmirror")`,
		`prebuilt.local(binary = "//:tfmirror", platform = "linux_` + runtime.GOARCH + `")`,
	}, Attrs: []string{`platforms = ["linux_` + runtime.GOARCH + `"]`}}.String())
	b.write("BUILD.bazel", `load("@rules_tf_mirror//tf:defs.bzl", "tf_providers_lock")
exports_files(["tfmirror"])
tf_providers_lock(name = "providers_lock")
`)
	b.write(".gitignore", "/bazel-*\n/tfmirror\n")
	b.addTflock()
	return b
}

// addTflock writes the installer's scripts. Without a recorded checksum of the helper, each run starts Bazel once.
func (b *bed) addTflock() {
	names := strings.NewReplacer("=NAME", "=tflock", "=HUB", "=@tf_toolchains", "=LOCK_TARGET", "=//:providers_lock")
	script := func(name string) string {
		text, err := os.ReadFile("../../tools/installer/" + name)
		b.must(err)
		return names.Replace(string(text))
	}
	writeTflock(b.t, b.ws.Dir, script("stub.sh"))
	b.write(".rules_tf_mirror/short_command.sh", script("short_command.sh"))
}

func (b *bed) path(name string) string { return filepath.Join(b.scratch, name) }

func (b *bed) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

func (b *bed) write(name, text string) { b.must(b.ws.Write(name, text)) }

// read returns a file of the scratch directory.
func (b *bed) read(name string) string {
	text, err := os.ReadFile(b.path(name))
	b.must(err)
	return string(text)
}

// sh runs a script in the workspace.
func (b *bed) sh(script string, env ...string) {
	b.t.Helper()
	cmd := exec.CommandContext(b.t.Context(), "sh", "-ec", script)
	cmd.Dir, cmd.Env = b.ws.Dir, slices.Concat(b.ws.Env, env)
	out, err := cmd.CombinedOutput()
	b.t.Logf("%s\n%s", script, out)
	b.must(err)
}

// publish adds a release of every provider and module.
func (b *bed) publish(version string) {
	b.publishWidget(version)
	host := b.reg.Host("registry.acme.dev")
	host.Provider("acme/gadget").Version(version, registry.Platforms("linux_"+runtime.GOARCH))
	for name, text := range map[string]string{"acme/net/aws": netModule, "acme/subnet/aws": "# empty"} {
		host.Module(name).Version(version, "").Archive(registry.Files{"main.tf": text}.TarGz(), 0)
	}
}

// publishWidget also lists the release in the API that Renovate uses for the public registry.
func (b *bed) publishWidget(version string) {
	host := b.reg.Host("registry.terraform.io")
	host.Provider("acme/widget").Version(version, registry.Platforms("linux_"+runtime.GOARCH))
	b.widgets = append(b.widgets,
		fmt.Sprintf(`{"type": "provider-versions", "attributes": {"version": %q, "published-at": "2026-01-01T00:00:00Z"}}`, version))
	host.File("/v2/providers/acme/widget", []byte(`{"data": {"attributes": {}}, "included": [`+strings.Join(b.widgets, ",")+`]}`))
}

// renovate runs Renovate with the page's config.js, and returns the branches of its pull requests.
func (b *bed) renovate(program string) []string {
	f := startForge(b.t, b.path("origin"))
	b.must(os.WriteFile(b.path("config.js"), []byte(blocks(b.t, "js")[0]), 0o644))
	b.sh("'"+program+"' acme/infra", "RENOVATE_CONFIG_FILE="+b.path("config.js"), "RENOVATE_BASE_DIR="+b.path("renovate"),
		"RENOVATE_PLATFORM=gitea", "RENOVATE_ENDPOINT="+f.URL, "RENOVATE_TOKEN=made-up", "RENOVATE_PR_HOURLY_LIMIT=0",
		"RENOVATE_ENABLED_MANAGERS=custom.regex,terraform", "NODE_EXTRA_CA_CERTS="+b.reg.CAFile(), "NO_PROXY=127.0.0.1", "no_proxy=127.0.0.1")
	return f.branches()
}

// versions returns lines such as "dev widget 1.0.0".
func (b *bed) versions() (lines []string) {
	block := regexp.MustCompile(`acme/(\w+).*\n +version = "(.*)"`)
	for _, dir := range []string{"dev", "prod"} {
		for _, match := range block.FindAllStringSubmatch(b.read("ws/live/"+dir+"/locked.tfversions"), -1) {
			lines = append(lines, dir+" "+match[1]+" "+match[2])
		}
	}
	return lines
}
