//go:build unix

package schemacache

import (
	"bytes"
	"encoding/json"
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
	"github.com/rogpeppe/go-internal/txtar"
	"go.yaml.in/yaml/v4"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

const (
	terraformHost = "registry.terraform.io"
	tofuHost      = "registry.opentofu.org"
	random        = terraformHost + "/hashicorp/random"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// recorded is a real provider with its schema file.
type recorded struct {
	name, binary string
	schema       []byte
}

func binaryPath(pluginDir, source string) string {
	return filepath.Join(pluginDir, source, "1.0.0", runtime.GOOS+"_"+runtime.GOARCH, "terraform-provider-"+filepath.Base(source))
}

// record records demo, which speaks protocol 6, or one of HashiCorp's providers, which speak protocol 5.
func record(t *testing.T, name string) recorded {
	t.Helper()
	source, dir := terraformHost+"/hashicorp/"+name, t.TempDir()
	binary, err := findBinary(testtools.Providers(t), source)
	if name == "demo" {
		binary, err = testtools.Provider(t), nil
	}
	must(t, err)
	must(t, fsutil.Link(binary, binaryPath(dir, source)))
	schema, err := Record(t.Context(), dir, source, 0)
	must(t, err)
	return recorded{name, binary, schema}
}

// newModule writes a module with providers, schemas and a lock file, as package stage does.
func newModule(t *testing.T, host, files string, providers ...recorded) Options {
	t.Helper()
	root, err := os.MkdirTemp(process.TempDir(), "tf-")
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(root) })
	o := Options{
		Args: []string{"validate"}, Environ: []string{"HOME=" + root, "CHECKPOINT_DISABLE=1"}, Log: t.Output(),
		Dir: root + "/src/module", Sources: root + "/src", PluginDir: root + "/providers", Schemas: root + "/schemas", Scratch: root,
	}
	var required, lock string
	for _, p := range providers {
		source := host + "/hashicorp/" + p.name
		must(t, fsutil.Link(p.binary, binaryPath(o.PluginDir, source)))
		must(t, fsutil.Write(filepath.Join(o.Schemas, source), p.schema, 0o644))
		required += fmt.Sprintf("%s = { source = %q }\n", p.name, source)
		lock += fmt.Sprintf("provider %q { version = \"1.0.0\" }\n", source)
	}
	files += "\n-- versions.tf --\nterraform {\nrequired_providers {\n" + required + "}\n}\n-- .terraform.lock.hcl --\n" + lock
	for _, file := range txtar.Parse([]byte(files)).Files {
		must(t, fsutil.Write(filepath.Join(o.Dir, file.Name), file.Data, 0o644))
	}
	return o
}

// outcome is the -json output of a command without timestamps. Diagnostics are sorted, because the graph walk is concurrent.
type outcome struct {
	Exit              int
	Diagnostics, Runs []string
	Stderr            string
}

func run(t *testing.T, binary string, o Options, environ []string) (result outcome) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	for _, args := range [][]string{{"init", "-backend=false", "-lockfile=readonly", "-plugin-dir=" + o.PluginDir}, o.Args} {
		if result.Exit != 0 {
			t.Fatalf("init failed:\n%s%s", &stdout, &stderr)
		}
		stdout.Reset()
		stderr.Reset()
		cmd := exec.CommandContext(t.Context(), binary, args...)
		cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = o.Dir, environ, &stdout, &stderr
		var err error
		result.Exit, err = process.ExitCode(cmd.Run())
		must(t, err)
	}
	for decoder := json.NewDecoder(&stdout); decoder.More(); {
		var event struct {
			Diagnostics []json.RawMessage
			Diagnostic  json.RawMessage
			Run         struct{ Run, Status string } `json:"test_run"`
		}
		must(t, decoder.Decode(&event))
		for _, diagnostic := range append(event.Diagnostics, event.Diagnostic) {
			if diagnostic != nil {
				result.Diagnostics = append(result.Diagnostics, string(diagnostic))
			}
		}
		if event.Run.Status != "" {
			result.Runs = append(result.Runs, event.Run.Run+": "+event.Run.Status)
		}
	}
	slices.Sort(result.Diagnostics)
	result.Stderr = stderr.String()
	return result
}

// header is the start of a file in testdata.
type header struct {
	Command     string
	Since       string // the first version with the features
	Exit        int
	Diagnostics int    // at least
	Plain       string // a provider that must not be attached
	Configures  bool   // an attached provider is configured
}

func TestSameResultAsPlainTool(t *testing.T) {
	providers := []recorded{record(t, "demo"), record(t, "local"), record(t, "random")}
	cases, _ := filepath.Glob("testdata/*.txtar")
	if len(cases) == 0 {
		t.Fatal("no cases")
	}
	for _, tool := range []struct {
		name, host string
		find       func(testing.TB) string
	}{
		{"terraform", terraformHost, testtools.Terraform},
		{"oldest", terraformHost, testtools.OldestTerraform},
		{"tofu", tofuHost, testtools.Tofu},
	} {
		t.Run(tool.name, func(t *testing.T) {
			t.Parallel()
			binary := tool.find(t)
			for _, file := range cases {
				text, err := os.ReadFile(file)
				must(t, err)
				h := header{Command: "validate"}
				must(t, yaml.Unmarshal(txtar.Parse(text).Comment, &h))
				if h.Since != "" && !testtools.AtLeast(t, binary, h.Since) {
					continue
				}
				used := slices.DeleteFunc(slices.Clone(providers), func(p recorded) bool {
					return !regexp.MustCompile(p.name + "[_:]").Match(text)
				})
				t.Run(strings.TrimSuffix(filepath.Base(file), ".txtar"), func(t *testing.T) {
					compare(t, binary, tool.host, h, string(text), used)
				})
			}
		})
	}
}

func compare(t *testing.T, binary, host string, h header, files string, providers []recorded) {
	plain, cached := newModule(t, host, files, providers...), newModule(t, host, files, providers...)
	plain.Args, cached.Args = []string{h.Command, "-json"}, []string{h.Command, "-json"}
	want := run(t, binary, plain, plain.Environ)
	if want.Exit != h.Exit || len(want.Diagnostics) < h.Diagnostics {
		t.Errorf("the plain tool returned %+v, want %+v", want, h)
	}
	s := Start(t.Context(), cached)
	got := run(t, binary, cached, s.Environ())
	configured := slices.ContainsFunc(s.proxies, (*proxy).hasDedicated)
	s.Close()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("-plain +cached:\n%s", diff)
	}
	for _, p := range providers {
		_, err := os.Stat(filepath.Join(cached.Dir, ".terraform/providers", host, "hashicorp", p.name))
		if installed := err == nil; installed != (p.name == h.Plain) {
			t.Errorf("%s installed by init: %t", p.name, installed)
		}
	}
	if configured != h.Configures {
		t.Errorf("dedicated processes: %t, want %t", configured, h.Configures)
	}
}

func (p *proxy) hasDedicated() bool {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	return len(p.dedicated) > 0
}
