//go:build unix

// Package roots tests and measures //tf:roots with the real Bazel, git and terraform.
package roots

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tests/harness/workspace"
)

const (
	target   = "@rules_tf_mirror//tf:roots"
	platform = runtime.GOOS + "_" + runtime.GOARCH
	load     = `load("@rules_tf_mirror//tf:defs.bzl", "tf_module", "tf_root_module")` + "\n"
	public   = `package(default_visibility = ["//visibility:public"])` + "\n"
	host     = "registry.example.test"
)

// Under nohup or in the background of a script, the tests inherit signals as ignored, and would pass that on to the commands
// that they interrupt. A signal that has a handler here is reset for those.
func TestMain(m *testing.M) {
	for _, ignorable := range []os.Signal{syscall.SIGHUP, syscall.SIGINT} {
		if signal.Ignored(ignorable) {
			signal.Notify(make(chan os.Signal, 1), ignorable)
		}
	}
	isolate.Run(m)
}

// monorepo is a git repository with a Bazel workspace. Its commands find `bazel`, `terraform` and `roots` on PATH.
type monorepo struct {
	testing.TB
	*workspace.Workspace
	top string
	reg *registry.Registry
}

func newMonorepo(t testing.TB, startup []string, mirror ...string) monorepo {
	bazel, terraform := testtools.RequireBazel(t), testtools.Terraform(t)
	top, err := filepath.EvalSymlinks(t.TempDir())
	source, errSource := filepath.Abs("../..")
	m := monorepo{TB: t, top: top, reg: registry.Start(t), Workspace: &workspace.Workspace{
		Bazel: bazel, Dir: top + "/ws", Startup: startup, Env: isolate.Environ(top,
			"PATH="+top+"/bin:"+os.Getenv("PATH"), "BUILD_WORKSPACE_DIRECTORY="+top+"/ws",
		),
	}}
	for _, name := range []string{"GOGC", "GOMEMLIMIT", "JAVA_HOME"} {
		if value, ok := os.LookupEnv(name); ok {
			m.Env = append(m.Env, name+"="+value)
		}
	}
	m.must(err, errSource, m.Connect(m.reg), os.Mkdir(top+"/bin", 0o755), os.Symlink(terraform, top+"/bin/terraform"))
	testtools.WriteScript(t, top+"/bin/bazel", fmt.Sprintf("#!/bin/sh\nexec %q \"$@\"\n", bazel))
	m.write(".bazelrc", fmt.Sprintf("startup --output_base=%s/output --max_idle_secs=300 %s\ncommon --repository_cache=%[1]s/cache\n",
		top, strings.Join(m.Startup, " ")))
	if m.Bazelrc != "" {
		m.must(m.Append(".bazelrc", "import "+m.Bazelrc+"\n"))
	}
	m.write(".gitignore", "/bazel-*\n.terraform/\n*.tfstate*\n")
	m.write("helper/BUILD.bazel", `exports_files(["tfmirror"])`)
	m.write("helper/.gitignore", "tfmirror\n")
	m.write("MODULE.bazel", workspace.Module{
		Source: source, Mirror: mirror, Register: true, Attrs: []string{fmt.Sprintf("platforms = [%q]", platform)}, Deps: []string{
			fmt.Sprintf("tf.local(terraform = %q)", terraform),
			`helper = use_extension("@rules_tf_mirror//tf:extensions.bzl", "tfmirror")`,
			fmt.Sprintf(`helper.local(binary = "//helper:tfmirror", platform = %q)`, platform),
		},
	}.String())
	testtools.CopyProgram(t, testtools.Helper(t), m.Path("helper/tfmirror"))
	t.Cleanup(func() {
		m.sh(0, "bazel shutdown")
		m.must(workspace.RemoveAll(top))
	})
	m.sh(0, "git init -q")
	return m
}

// in returns the monorepo for a subtest.
func (m monorepo) in(t testing.TB) monorepo {
	m.TB = t
	return m
}

func (m monorepo) must(errs ...error) {
	m.Helper()
	if err := errors.Join(errs...); err != nil {
		m.Fatal(err)
	}
}

func (m monorepo) equal(got, want any) {
	m.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		m.Fatalf("-want +got:\n%s", diff)
	}
}

func (m monorepo) write(name, text string) { m.Helper(); m.must(m.Write(name, text)) }

func (m monorepo) read(name string) string {
	text, _ := os.ReadFile(m.Path(name))
	return string(text)
}

func (m monorepo) replace(name, old, new string) {
	m.write(name, strings.ReplaceAll(m.read(name), old, new))
}

// root writes the package of //dir:tf, with attributes of its tf_module and its tf_root_module.
func (m monorepo) root(dir, configuration, module, root string) {
	m.write(dir+"/main.tf", configuration+"\n")
	m.write(dir+"/BUILD.bazel", load+public+
		fmt.Sprintf("tf_module(name = \"module\", %s)\ntf_root_module(name = \"tf\", module = \":module\", %s)\n", module, root))
}

// publish serves a real provider of an unpacked mirror as acme/NAME.
func (m monorepo) publish(mirror, name string) {
	m.publishAs(m.reg.Host(host).Provider("acme/"+name).Version("1.0.0", []string{platform}), mirror, name)
}

func (m monorepo) publishAs(v *registry.Version, mirror, name string) {
	found, _ := filepath.Glob(mirror + "/*/hashicorp/" + name + "/*/" + platform + "/terraform-provider-*")
	if len(found) == 0 {
		m.Fatalf("%s lacks hashicorp/%s", mirror, name)
	}
	binary, err := os.ReadFile(found[0])
	m.must(err)
	// A file, since the registry hashes content in memory at every request.
	file, err := os.Create(m.top + "/" + name + ".zip")
	m.must(err)
	archive, header := zip.NewWriter(file), &zip.FileHeader{Name: v.ExecutableName(), Method: zip.Deflate}
	header.SetMode(0o755)
	entry, err := archive.CreateHeader(header)
	m.must(err)
	_, err = entry.Write(binary)
	m.must(err, archive.Close(), file.Close())
	v.Zip(platform).RawFile(file.Name())
}

func (m monorepo) commit() { m.sh(0, "git add -A && git commit -q --allow-empty -m change") }

func (m monorepo) command(script string) *exec.Cmd {
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir, cmd.Env = m.Dir, m.Env
	return cmd
}

// sh runs a script that must end with an exit code.
func (m monorepo) sh(code int, script string) (stdout, stderr string) {
	m.Helper()
	var log bytes.Buffer
	cmd := m.command(script)
	cmd.Stderr = &log
	out, err := cmd.Output()
	if cmd.ProcessState.ExitCode() != code {
		m.Fatalf("%s: %v, want exit code %d\n%s%s", script, err, code, &log, out)
	}
	return string(out), log.String()
}

// result is what --json prints.
type result struct {
	Layers [][]struct{ Label, Reason string }
	Roots  []struct {
		Label, Status, Note string
		State               struct{ Location string }
		Partial             bool
	}
	Deleted []string
	Total   map[string]int
}

func (m monorepo) decode(text string) (r result) {
	m.Helper()
	m.must(json.Unmarshal([]byte(text), &r))
	return r
}

func name(label string) string { return filepath.Base(strings.TrimSuffix(label, ":tf")) }

// statuses returns a text such as "net=applied app=waiting".
func (r result) statuses() string {
	var all []string
	for _, root := range r.Roots {
		all = append(all, name(root.Label)+"="+root.Status)
	}
	return strings.Join(all, " ")
}

func (r result) listed() (names []string) {
	for _, layer := range r.Layers {
		for _, root := range layer {
			names = append(names, name(root.Label))
		}
	}
	return names
}
