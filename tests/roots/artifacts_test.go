//go:build unix

package roots

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	ociregistry "github.com/google/go-containerregistry/pkg/registry"

	"rules_tf_mirror/tests/harness/workspace"
)

const artifactsDir = "../../e2e/artifacts"

// The example deploys a package and an image from a second clone, and only those that were planned.
func TestArtifactsExample(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(ociregistry.New(ociregistry.Logger(log.New(io.Discard, "", 0))))
	defer server.Close()
	address := server.Listener.Addr().String()
	m := newArtifactsExample(t, address)
	commands := regexp.MustCompile(`(?m)^    bazel .*`).FindAllString(m.read("README.md"), -1)
	m.equal(len(commands), 3)
	plan, apply, list := commands[0], commands[1], commands[2]

	m.commit()
	m.sh(0, "bazel run //:sync; git diff --exit-code -- '*BUILD.bazel' providers.json")
	m.commit()
	table, _ := m.sh(0, plan)
	m.shows("docs/targets/artifacts.md", strings.TrimPrefix(table, "\n"))
	m.equal(repositories(m, address), 0)
	program := m.read("app/hello.sh")
	m.write("app/hello.sh", program+"echo again\n")
	selected, _ := m.sh(0, list+" --json")
	m.equal(m.decode(selected).listed(), []string{"service"})

	moveToClone(&m)
	m.write("app/hello.sh", program+"echo again\n")
	result, _ := m.sh(1, apply+" --json //stacks/service:all")
	refused := m.decode(result)
	m.equal(refused.statuses(), "service=failed")
	m.equal(strings.Contains(refused.Roots[0].Note, "//app:image "), true)
	m.equal(repositories(m, address), 0)
	m.equal(m.read("stacks/service/terraform.tfstate"), "")

	m.write("app/hello.sh", program)
	result, applied := m.sh(0, apply+" --json")
	m.equal(m.decode(result).statuses(), "dns=applied service=applied")
	m.equal(strings.Contains(applied, `(local-exec): echo "Hello, world"`), true)
	image, _ := m.sh(0, "terraform output -state=stacks/service/terraform.tfstate -raw image")
	m.equal(pullProgram(m, image), program)

	m.run("two builds", testTwoBuilds)
	m.run("build flags", testBuildFlags)
}

// newArtifactsExample returns a copy of the example with local binaries, and the address of the test's registry.
func newArtifactsExample(t *testing.T, address string) monorepo {
	m := newMonorepo(t, workspace.ShortLived())
	settings := m.read(".bazelrc")
	_, binaries, _ := strings.Cut(m.read("MODULE.bazel"), "tf.local(")
	for _, name := range m.filesOf(artifactsDir) {
		m.write(name, strings.ReplaceAll(m.readSource(artifactsDir, name), "localhost:5001", address))
	}
	source, err := filepath.Abs("../..")
	m.must(err, os.Chmod(m.Path("tools/image.sh"), 0o755))
	m.replace("MODULE.bazel", `"../.."`, `"`+source+`"`)
	m.write("MODULE.bazel", m.read("MODULE.bazel")+"tf.local("+binaries+`tf.download(platforms = ["`+platform+"\"])\n")
	m.write(".bazelrc", settings)
	return m
}

// moveToClone continues in another clone with another output base, which gets only the plans.
func moveToClone(m *monorepo) {
	m.sh(0, "bazel shutdown; git clone -q . ../clone; cp -R plans ../clone; cp helper/tfmirror ../clone/helper")
	m.Dir = m.top + "/clone"
	m.replace(".bazelrc", m.top+"/output", m.top+"/output-of-clone")
}

// fromRegistry returns the response to a request of the distribution API.
func fromRegistry(m monorepo, address, path string) []byte {
	response, err := http.Get("http://" + address + "/v2/" + path)
	m.must(err)
	defer response.Body.Close()
	m.equal(response.StatusCode, http.StatusOK)
	body, err := io.ReadAll(response.Body)
	m.must(err)
	return body
}

func repositories(m monorepo, address string) int {
	var catalog struct{ Repositories []string }
	m.must(json.Unmarshal(fromRegistry(m, address, "_catalog"), &catalog))
	return len(catalog.Repositories)
}

// pullProgram returns the first file of an image. The registry has verified the digests of its blobs.
func pullProgram(m monorepo, reference string) string {
	address, digest, _ := strings.Cut(reference, "/hello@")
	text := fromRegistry(m, address, "hello/manifests/"+digest)
	m.equal(fmt.Sprintf("sha256:%x", sha256.Sum256(text)), digest)
	var manifest struct{ Layers []struct{ Digest string } }
	m.must(json.Unmarshal(text, &manifest))
	archive := tar.NewReader(bytes.NewReader(fromRegistry(m, address, "hello/blobs/"+manifest.Layers[0].Digest)))
	_, err := archive.Next()
	m.must(err)
	program, err := io.ReadAll(archive)
	m.must(err)
	return string(program)
}

// twoBuilds has rules that build a target in another compilation mode, and that append a file of their runfiles to $LOG.
const twoBuilds = `_mode = transition(
    implementation = lambda _, attr: {"//command_line_option:compilation_mode": attr.mode},
    inputs = [], outputs = ["//command_line_option:compilation_mode"],
)
for_mode = rule(lambda ctx: DefaultInfo(files = depset(ctx.files.src)), attrs = {"src": attr.label(cfg = _mode), "mode": attr.string()})

def _site(ctx):
    out = ctx.actions.declare_directory(ctx.label.name)
    ctx.actions.run_shell(outputs = [out], command = "echo %s > %s/mode" % (ctx.var["COMPILATION_MODE"], out.path))
    return DefaultInfo(files = depset([out]))

site = rule(_site)

def _report(ctx):
    out = ctx.actions.declare_file(ctx.label.name + ".sh")
    file = "${RUNFILES_DIR:-$0.runfiles}/_main/" + ctx.files.data[0].short_path
    ctx.actions.write(out, '#!/bin/sh\necho $WORD $(cat %s/mode) "$@" >> $LOG\n' % file, True)
    return [DefaultInfo(executable = out, runfiles = ctx.runfiles(ctx.files.data)), RunEnvironmentInfo({"WORD": "push"})]

report = rule(_report, executable = True, attrs = {"data": attr.label_list()})
`

// Builds of one target in two configurations stay apart in every attribute, and reading a root's state builds nothing that it deploys.
func testTwoBuilds(m monorepo) {
	m = m.withEnv("LOG=" + m.top + "/log")
	m.write("modes/rules.bzl", twoBuilds)
	m.write("modes/BUILD.bazel", `load(":rules.bzl", "for_mode", "report", "site")`+"\n"+public+`
site(name = "site")
genrule(name = "zip", outs = ["fn.zip"], cmd = "echo $(COMPILATION_MODE) > $@")
genrule(name = "same", outs = ["same.txt"], cmd = "echo same > $@")
config_setting(name = "is_opt", values = {"compilation_mode": "opt"})
genrule(name = "broken", outs = ["broken.tfvars"], cmd = "exit 1")
genrule(name = "broken_data", outs = ["broken.bin"], executable = True, cmd = "exit 1")
[(
    for_mode(name = mode, mode = mode, src = ":zip"),
    for_mode(name = mode + "_same", mode = mode, src = ":same"),
    for_mode(name = mode + "_site", mode = mode, src = ":site"),
    report(name = mode + "_push", data = [mode + "_site"], args = ["'to %s'" % mode, "$(location :%s_site)" % mode]),
) for mode in ["dbg", "opt"]]
`)
	m.root("first", `output "id" { value = 1 }`, `data = ["//modes:broken_data"]`, `var_files = ["//modes:broken"],
		tfvars_deps = {"a": "//modes:broken", "c": "BUILD.bazel"}, tfvars_contents = {"b": "//modes:broken"},
		before_apply = ["//modes:broken_data"]`)
	m.root("second", `variable "list" {}
variable "map" {}
variable "text" {}
resource "terraform_data" "it" {
  provisioner "local-exec" {
    command = "${var.map.dbg}; ${var.map.opt}; echo $(cat ${join(" ", var.list)} $FILE) ${var.text} ${var.list[1]} >> $LOG"
  }
}`, `data = ["//modes:dbg_same", "//modes:opt_same"]`, `after = ["//first:tf"], before_apply = ["//modes:dbg_push", "//modes:opt_push"],
		env = select({"//modes:is_opt": {"FILE": "$(rootpath //modes:broken)"}, "//conditions:default": {"FILE": "$(rootpath //modes:dbg)"}}),
		tfvars_deps = {"list": ["//modes:dbg", "//modes:opt"], "map": {"dbg": "//modes:dbg_push", "opt": "//modes:opt_push"}},
		tfvars_contents = {"text": "//modes:dbg"}`)
	m.sh(0, "bazel run //:roots -- apply --auto-approve //second:tf")
	m.equal(strings.Split(m.read("../log"), "\n"), []string{
		"push dbg to dbg modes/site", "push opt to opt modes/site", "dbg", "opt", "dbg opt dbg dbg ../../_main/modes/fn.zip", "",
	})
	_, log := m.sh(0, "bazel run //second:tf -- plan -detailed-exitcode")
	m.equal(strings.Contains(log, "State of //first:tf"), true)
}

// The roots are built with the flags of `bazel run`, or the run stops, unless no flag can change them.
func testBuildFlags(m monorepo) {
	m.write("flags/flag.bzl", `flag = rule(lambda ctx: [], build_setting = config.string(flag = True))`)
	m.write("flags/BUILD.bazel", `load(":flag.bzl", "flag")`+"\n"+`flag(name = "tier", build_setting_default = "")`)
	m.root("moded", `variable "mode" {}`+"\n"+`output "mode" { value = var.mode }`, "", `tfvars_contents = {"mode": "//modes:zip"}`)
	m.root("unmoded", `output "id" { value = 1 }`, "", `after = ["//moded:tf"]`)
	m.write(".bazelrc", m.read(".bazelrc")+"build --nobuild_runfile_links\nrun --build_runfile_links\n"+
		"build:release -c opt --stamp --embed_label=1.2.3 --define=a=b --copt=-O3 --action_env=A=b --//flags:tier=prod\n")

	_, log := m.sh(1, "bazel run --config=release //:roots -- apply --auto-approve //moded:tf --build-flag=--compilation_mode=opt")
	_, log, _ = strings.Cut(log, "which has set ")
	m.equal(regexp.MustCompile(`--[^ ,]+`).FindAllString(strings.Split(log, ".\n")[0], -1), []string{
		"--//flags:tier", "--action_env", "--action_env=A", "--copt", "--define=a", "--embed_label", "--stamp",
	})
	m.equal(m.read("moded/terraform.tfstate"), "")

	m.sh(0, "bazel run --config=release --script_path=../script //:roots; ../script plan //unmoded:tf")
	m.sh(1, "../script plan //moded:tf")
	m.sh(0, "../script apply --auto-approve //moded:tf --build-flag=--config=release")
	mode, _ := m.sh(0, "terraform output -state=moded/terraform.tfstate -raw mode")
	m.equal(mode, "opt")
	m.sh(0, "bazel run //:roots -- plan --detailed-exitcode //moded:tf --build-flag=--config=release")
}
