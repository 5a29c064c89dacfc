package root

import (
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/fastplan"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/params"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

var forceFastPlans = flag.Bool("fast-plans", false, "use fast plans in every test, although its providers are small")

// project is a checkout with the root module //live:prod, which tests run through the launcher and with the plain tool.
type project struct {
	*testing.T
	target.Params
	top, checkout string
	tool          provider.Tool
	program       string
	mirror        stage.Mirror
	omitted       []string // from srcs
	stdin         string
	terminal      *os.File     // takes the place of stdin
	mayFallBack   bool         // from fast plans to the plain path
	downloads     atomic.Int32 // of remote modules
}

// withBoth runs a test with terraform, and with tofu where TOFU names one.
func withBoth(t *testing.T, test func(*project)) {
	t.Run("terraform", func(t *testing.T) { test(withTerraform(t)) })
	t.Run("tofu", func(t *testing.T) { test(withTofu(t)) })
}

func withTerraform(t *testing.T) *project {
	return newProject(t, provider.Terraform, testtools.Terraform(t))
}
func withTofu(t *testing.T) *project { return newProject(t, provider.OpenTofu, testtools.Tofu(t)) }

func newProject(t *testing.T, tool provider.Tool, program string) *project {
	if runtime.GOOS == "windows" {
		t.Skip("these tests use symbolic links and a POSIX shell")
	}
	top, err := filepath.EvalSymlinks(t.TempDir())
	// So deep that state which escapes the checkout stays in the test's directory.
	p := &project{
		T: t, top: top, checkout: top + "/1/2/3/4/5/ws", tool: tool, program: program,
		Label: "//live:prod", ModuleLabel: "//live:live", Module: "_main/live", Directories: []string{"_main/live"},
		Mirror: "mirror.json", MirrorFiles: map[string]string{}, FastPlans: true,
	}
	p.must(err, os.Mkdir(top+"/plugins", 0o755), fsutil.Save(top+"/prod.params.json", "{}"),
		fsutil.Save(top+"/cli.tfrc", `provider_installation { filesystem_mirror { path = "`+top+`/plugins" } }`))
	p.write("live/main.tf", counter)
	t.Setenv("HOME", top)
	t.Setenv("TF_CLI_CONFIG_FILE", top+"/cli.tfrc")
	t.Setenv("CHECKPOINT_DISABLE", "1")
	t.Setenv("GOGC", "400") // terraform spends about a tenth of a short command on garbage collection
	t.Setenv("BUILD_WORKSPACE_DIRECTORY", p.checkout)
	if *forceFastPlans {
		t.Setenv(fastplan.ModeVariable, "always")
	}
	t.Chdir(p.checkout)
	return p
}

const counter = `variable "text" { default = "one" }
resource "terraform_data" "it" { input = var.text }
output "it" { value = terraform_data.it.output }
`

// keyed returns a resource that is replaced when an expression changes.
func keyed(expression string) string {
	return `resource "terraform_data" "keyed" { triggers_replace = ` + expression + " }\n"
}

func backendBlock(kind, body string) string {
	return "terraform {\nbackend \"" + kind + "\" {\n" + body + "\n}\n}\n"
}

func (p *project) must(errs ...error) {
	p.Helper()
	if err := errors.Join(errs...); err != nil {
		p.Fatal(err)
	}
}

func (p *project) write(name, text string) {
	p.Helper()
	p.must(fsutil.Write(filepath.Join(p.checkout, name), []byte(text), 0o644))
}

// runfile adds a file that Bazel has built or fetched, and returns its name.
func (p *project) runfile(name, text string) string {
	p.must(fsutil.Write(filepath.Join(p.top, "prod.runfiles", name), []byte(text), 0o555))
	p.MirrorFiles[name] = name
	return name
}

// forget makes this a checkout in which no target has run.
func (p *project) forget() { p.must(os.RemoveAll(target.StoreName)) }

// useProviders gives real providers to the mirror and to the plain tool.
func (p *project) useProviders(names ...string) {
	for _, name := range names {
		found, err := filepath.Glob(testtools.Providers(p) + "/registry.terraform.io/hashicorp/" + name + "/*/*")
		p.must(err)
		source, version := p.tool.DefaultHost()+"/hashicorp/"+name, filepath.Base(filepath.Dir(found[0]))
		below := filepath.Join(source, version, filepath.Base(found[0]))
		p.must(fsutil.Link(found[0], filepath.Join(p.top, "plugins", below)),
			fsutil.Link(found[0], filepath.Join(p.top, "prod.runfiles", name, "mirror", below)))
		p.mirror.Packages = append(p.mirror.Packages, stage.Package{
			Source: source, Version: version, Stamp: p.runfile(name+"/package.json", ""), SHA256: digest.Of(name),
		})
	}
}

// run does what `bazel run` does, with the default srcs.
func (p *project) run(args ...string) (code int, out string, err error) {
	p.Helper()
	attributes := p.Params
	for _, dir := range p.Directories {
		entries, _ := os.ReadDir(p.sourcePath(dir))
		for _, e := range entries {
			isSource := filekind.IsConfiguration(e.Name(), p.tool) || filekind.IsAutoLoaded(e.Name()) || e.Name() == stage.LockFile
			if isSource && !slices.Contains(p.omitted, e.Name()) {
				attributes.Files = append(slices.Clip(attributes.Files), path.Join(dir, e.Name()))
			}
		}
	}
	p.runfile(p.Mirror, encode(p.mirror))
	scratch, err := os.MkdirTemp(process.TempDir(), "tf-") // the paths of sockets are limited
	p.must(err)
	defer os.RemoveAll(scratch)
	p.must(fsutil.Save(scratch+"/stdin", p.stdin))
	launcher, errLauncher := params.Open(p.top+"/prod.params.json", os.Getenv)
	stdin, errIn := os.Open(scratch + "/stdin")
	stdout, errOut := os.Create(scratch + "/stdout")
	p.must(errLauncher, errIn, errOut)
	defer stdin.Close()
	defer stdout.Close()
	code, err = Run(p.Context(), target.Invocation{
		Params: attributes, Launcher: launcher, Tool: p.tool, Program: p.program, Shell: os.Environ(), Scratch: scratch,
		Stdin: cmp.Or(p.terminal, stdin), Stdout: stdout, Stderr: stdout, Foreground: func(bool) {},
	}, args)
	out = fsutil.Load(stdout.Name())
	if *forceFastPlans && !p.mayFallBack && strings.Contains(out, "Fast plans are not used") {
		p.Errorf("%q took the plain path:\n%s", args, out)
	}
	return code, out, err
}

// want runs a command that must end with an exit code and print a text of the tool.
func (p *project) want(code int, text string, args ...string) {
	p.Helper()
	if got, out, err := p.run(args...); got != code || err != nil || !strings.Contains(out, text) {
		p.Fatalf("%q: exit code %d, %v; want %d and %q in:\n%s", args, got, err, code, text, out)
	}
}

func (p *project) ok(args ...string) { p.Helper(); p.want(0, "", args...) }

func (p *project) unchanged(args ...string) {
	p.Helper()
	p.ok(append([]string{"plan", "-detailed-exitcode"}, args...)...)
}

// prompts checks that apply does not use the saved plan.
func (p *project) prompts() { p.Helper(); p.want(1, "approve", "apply", "-input=false") }

// stops runs a command that the launcher must refuse, and returns its message.
func (p *project) stops(kind error, args ...string) string {
	p.Helper()
	code, out, err := p.run(args...)
	if !errors.Is(err, kind) {
		p.Fatalf("%q: exit code %d, %v; want %q\n%s", args, code, err, kind, out)
	}
	return err.Error()
}

// plain runs the tool itself in the module's directory.
func (p *project) plain(args ...string) {
	p.Helper()
	cmd := exec.CommandContext(p.Context(), p.program, args...)
	cmd.Dir = p.sourcePath(p.Module)
	if out, err := cmd.CombinedOutput(); err != nil {
		p.Fatalf("plain %q: %v\n%s", args, err, out)
	}
}

func (p *project) plainApply(args ...string) {
	p.Helper()
	p.plain(append([]string{"init"}, args...)...)
	p.plain(append([]string{"apply", "-auto-approve"}, args...)...)
}

// wantStates checks which files hold resources, anywhere.
func (p *project) wantStates(want ...string) {
	p.Helper()
	var got []string
	p.must(filepath.WalkDir(p.top, func(file string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(file, ".tfstate") && !tfcli.ReadState(file).IsEmpty() {
			got = append(got, fsutil.Relative(p.checkout, file))
		}
		return err
	}))
	if !slices.Equal(got, want) {
		p.Fatalf("state is in %q, want %q", got, want)
	}
}

func (p *project) sourcePath(name string) string {
	return (&target.Root{Checkout: p.checkout}).SourcePath(name)
}

func encode(value any) string {
	text, _ := json.Marshal(value)
	return string(text)
}
