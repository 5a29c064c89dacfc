package e2e

import (
	"archive/zip"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tests/harness/testtools"
)

// Workspaces that are written for rules_tf work after what docs/targets/from-rules-tf.md says. The test follows that page
// literally: it writes its files, makes its changes and runs its commands.
func TestMigrating(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile(filepath.Join(moduleDir, "docs", "targets", "from-rules-tf.md"))
	if err != nil {
		t.Fatal(err)
	}
	keep, move, _ := strings.Cut(string(page), "\n## Replace the rules\n")
	m := walkthrough{project: newRunningProject(t, "terraform"), done: map[string]bool{}}
	m.offer("tflint", "0.53.0", testtools.StandIn(t, "tflint.sh"))
	m.offer("terraform-docs", "0.19.0", testtools.StandIn(t, "terraform-docs.sh"))
	buildozer := exec.CommandContext(
		t.Context(), "go", "build", "-o", m.scratch, "github.com/bazelbuild/buildtools/buildozer",
	)
	buildozer.Env = isolate.UserEnviron()
	if out, err := buildozer.CombinedOutput(); err != nil {
		t.Fatalf("go build of buildozer: %v\n%s", err, out)
	}

	// Who keeps the rules changes no other BUILD file. The module in the place of rules_tf reads what its rules read.
	m.unpack("stub", "yanndegat")
	m.follow(keep)
	m.override("rules_tf", "rules_tf")
	result := m.pass("test", "--test_output=all", "//...")
	for _, want := range []string{
		"mirror_versions: registry.terraform.io/acme/demo@1.1.0", "Installed acme/demo v1.1.0", "The configuration is valid",
	} {
		if !strings.Contains(result.Stdout, want) {
			t.Errorf("the tests of rules_tf do not print %q: %s", want, result)
		}
	}

	// Of a dict Bazel hands on only the keys. Nothing is built with other versions.
	m.unpack("yanndegat")
	m.replace("MODULE.bazel", "@rules_tf//", "@rules_tf_mirror//")
	m.replace("MODULE.bazel", `"rules_tf"`, `"rules_tf_mirror"`)
	m.override("rules_tf_mirror", moduleDir)
	m.fail([]string{`is a dict, or lacks namespaces: "random"`}, "build", manifest)

	m.unpack("yanndegat")
	m.follow(move)
	m.pass("test", "//...")

	label := registry.Files{
		"main.tf": "variable \"name\" {\n  type = string\n}\n\noutput \"id\" {\n  value = \"acme-${var.name}\"\n}\n",
	}
	m.reg.Host(terraformHost).Module("acme/label/null").Version("1.0.0", "").Archive(label.TarGz(), 0)
	m.unpack("rillanetwork")
	m.follow(move)
	m.pass("test", "//...")
	plan := m.pass("run", "//live:live.tf", "--", "plan", "-no-color").Stdout
	if !strings.Contains(plan, `+ input  = "acme-prod"`) {
		t.Errorf("the plan has no label:\n%s", plan)
	}
	if !strings.Contains(plan, `"../app/fn.zip v1"`) {
		t.Errorf("the plan does not read the package by the path that the fork passes:\n%s", plan)
	}
	m.checkArchive()
	for _, s := range steps(move) {
		if s.old != "" && !m.done[s.text] {
			t.Errorf("%s of neither example has what this replaces:\n%s", s.file, s.old)
		}
	}
}

// checkArchive builds what replaces the tarball of rules_tf.
func (m *walkthrough) checkArchive() {
	m.t.Helper()
	m.write("dist/BUILD.bazel", `load("@rules_tf_mirror//tf:defs.bzl", "tf_module_archive")

tf_module_archive(name = "live", module = "//live", out = "live.zip")
`)
	m.pass("build", "//dist:live")
	archive, err := zip.OpenReader(m.outputs("//dist:live")[0])
	if err != nil {
		m.t.Fatal(err)
	}
	defer archive.Close()
	var names []string
	for _, file := range archive.File {
		names = append(names, file.Name)
	}
	if want := []string{"app/fn.zip", "live/main.tf", "live/versions.tf.json", "main.tf"}; !slices.Equal(names, want) {
		m.t.Errorf("the archive has %q, want %q", names, want)
	}
}

// walkthrough follows a page of the documentation in a workspace.
type walkthrough struct {
	*project
	done map[string]bool // texts that have replaced others
}

// unpack makes the workspace hold the files of examples, and nothing else.
func (m *walkthrough) unpack(names ...string) {
	m.t.Helper()
	old, err := filepath.Glob(m.ws.Path("*")) // the folder itself stays, or Bazel's server stops
	if err != nil {
		m.t.Fatal(err)
	}
	for _, path := range old {
		if err := os.RemoveAll(path); err != nil {
			m.t.Fatal(err)
		}
	}
	for _, name := range names {
		archive, err := txtar.ParseFile(filepath.Join("testdata", "rules_tf", name+".txtar"))
		if err != nil {
			m.t.Fatal(err)
		}
		for _, file := range archive.Files {
			m.write(file.Name, demo.Replace(string(file.Data)))
		}
	}
}

// demo puts a provider of the tests in the place of the one in the examples. It has a newer version too.
var demo = strings.NewReplacer("hashicorp/random", "acme/demo", "3.3.2", "1.1.0")

// override makes Bazel take a module from a folder.
func (m *walkthrough) override(name, dir string) {
	m.t.Helper()
	override := fmt.Sprintf("\nlocal_path_override(module_name = %q, path = %q)\n", name, dir)
	m.write("MODULE.bazel", m.read("MODULE.bazel")+override)
}

// step is something to do: a file to write, a change of a file (with the old text), or a command (without a file).
type step struct{ file, old, text string }

// The first line of a block names its file.
var stepText = regexp.MustCompile("(?ms)^```(\\w+)\n *# (\\S+)\n(.*?)^```$|^    ((?:buildozer|mkdir) .*?[^\\\\])$")

func steps(page string) []step {
	var all []step
	for _, match := range stepText.FindAllStringSubmatch(page, -1) {
		s := step{file: match[2], text: match[3] + match[4]}
		if match[1] == "diff" {
			text := s.text
			s.old, s.text = "", ""
			for line := range strings.Lines(text) {
				sign, rest := line[:1], line[1:]
				if sign == "\n" {
					sign, rest = " ", line
				}
				if sign != "+" {
					s.old += rest
				}
				if sign != "-" {
					s.text += rest
				}
			}
		}
		all = append(all, s)
	}
	return all
}

// follow does what a part of the page says. A change that is for the other line of rules_tf is left out.
func (m *walkthrough) follow(page string) {
	m.t.Helper()
	for _, s := range steps(page) {
		text, old := demo.Replace(s.text), demo.Replace(s.old)
		switch {
		case s.file == "":
			m.run(text)
		case old == "":
			m.write(s.file, text)
		case strings.Contains(m.read(s.file), old):
			m.replace(s.file, old, text)
			m.done[s.text] = true
		}
	}
	local := fmt.Sprintf("\ntf.local(terraform = %q)\n", testtools.Terraform(m.t))
	m.write("MODULE.bazel", m.read("MODULE.bazel")+local)
	m.override("rules_tf_mirror", moduleDir)
}

// run runs a command line in the workspace.
func (m *walkthrough) run(line string) {
	m.t.Helper()
	cmd := exec.CommandContext(m.t.Context(), "sh", "-c", line)
	cmd.Dir = m.ws.Dir
	cmd.Env = append(os.Environ(), "PATH="+m.scratch+string(os.PathListSeparator)+os.Getenv("PATH"))
	out, err := cmd.CombinedOutput()
	if err != nil && cmd.ProcessState.ExitCode() != 3 { // buildozer had nothing to change
		m.t.Fatalf("%s: %v\n%s", line, err, out)
	}
}
