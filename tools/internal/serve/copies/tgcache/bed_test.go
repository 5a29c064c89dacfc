package tgcache_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
	"rules_tf_mirror/tools/internal/serve/checkout/records/recordstest"
	"rules_tf_mirror/tools/internal/serve/copies/tgcache"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/serve/printer"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

const (
	gitHost    = "git.acme.test"
	gitPackage = "git::https://" + gitHost + "/infra/modules.git?ref=v1"
	gitSource  = "git::https://" + gitHost + "/infra/modules.git//net?ref=v1"
)

// bed is a checkout with units, and what Bazel has fetched for it.
type bed struct {
	testing.TB
	home, top string
	tool      provider.Tool
	mirror    stage.Mirror
	facts     map[string]any // of MODULE.bazel.lock

	reg                 *registry.Registry // the proxy of all real tools
	terragrunt, program string
	env                 []string
	isOnDemand          bool
}

func newBed(t testing.TB) *bed {
	b := &bed{TB: t, home: fsutil.RealPath(t.TempDir()), tool: provider.Terraform, facts: map[string]any{}}
	b.top = filepath.Join(b.home, "check out")
	b.mirror.MirrorJSON = "providers.json"
	return b
}

// newRealBed also has Terragrunt, a tool and servers.
func newRealBed(t testing.TB, tool provider.Tool) *bed {
	testtools.Long(t)
	if runtime.GOOS == "windows" {
		t.Skip("the tests need a POSIX shell")
	}
	b := newBed(t)
	b.tool = tool
	b.terragrunt = filepath.Join(b.home, "bin", "terragrunt")
	b.must(fsutil.Link(testtools.Optional(t, "TERRAGRUNT"), b.terragrunt))
	if b.program = testtools.Terraform(t); tool == provider.OpenTofu {
		b.program = testtools.Tofu(t)
	}
	b.reg = registry.Start(t)
	b.env = append(isolate.Environ(b.home, b.reg.Env()...), "PATH="+filepath.Dir(b.terragrunt)+":"+os.Getenv("PATH"),
		"TG_NO_COLOR=true", "TG_NON_INTERACTIVE=true", "GIT_SSH_COMMAND=false", "UNSHIMMED="+b.terragrunt,
		"BUILD_WORKSPACE_DIRECTORY="+b.top, "TG_EXPERIMENT="+os.Getenv("TEST_TG_EXPERIMENT"))
	return b
}

// bothWays runs a test in which Terragrunt downloads a source: with Git clones, and with the store that is the default from 1.1.
func bothWays(t *testing.T, test func(*bed)) {
	t.Parallel()
	for name, variable := range map[string]string{"clone": "TG_NO_CAS=true", "cas": "TG_EXPERIMENT=cas"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newRealBed(t, provider.Terraform)
			b.env = append(b.env, variable)
			test(b)
		})
	}
}

func (b *bed) must(err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

func (b *bed) path(name string) string { return fsutil.Absolute(b.top, name) }

func (b *bed) write(name, text string) { b.must(fsutil.Write(b.path(name), []byte(text), 0o644)) }

func (b *bed) unit(dir, source string, blocks ...string) {
	b.write(dir+"/terragrunt.hcl", fmt.Sprintf("terraform {\n  source = \"%s\"\n}\n%s", source, strings.Join(blocks, "")))
}

func generates(name, ifExists, text string) string {
	return fmt.Sprintf("generate %[1]q {\n  path = %[1]q\n  if_exists = %q\n  contents = %q\n}\n", name, ifExists, text)
}

func dependsOn(dir string) string {
	return fmt.Sprintf("dependency \"d\" {\n  config_path = %q\n}\n", dir)
}

// gives is an output that a plan shows as <word>.
func gives(word string) string { return fmt.Sprintf("output %[1]q { value = \"<%[1]s>\" }\n", word) }

// lock gives a package these files, as a pull does.
func (b *bed) lock(source, version string, files registry.Files) *fact.ModulePackage {
	archive := files.TarGz()
	sum := fmt.Sprintf("%x", sha256.Sum256(archive))
	locked := stage.RemoteModule{
		Source: source, Version: version, Archive: filepath.Join(b.home, sum),
		Package: fact.ModulePackage{Type: "tar.gz", SHA256: sum, Content: "h1:" + sum, Ephemeral: true},
	}
	b.write(locked.Archive, string(archive))
	b.write(b.mirror.MirrorJSON, fmt.Sprintf("[%q]", sum))
	b.facts[fact.ModulePackageKey(locked.FactName())] = locked.Package
	b.saveFacts()
	others := slices.DeleteFunc(b.mirror.Modules, func(m stage.RemoteModule) bool { return m.Source == source && m.Version == version })
	b.mirror.Modules = append(others, locked)
	return &b.mirror.Modules[len(others)].Package
}

// lockCommit is lock for a commit of a branch, under a name with or without that commit.
func (b *bed) lockCommit(name, commit string, files registry.Files) {
	b.lock(name, "", files).Commit = commit
	b.mirror.ModuleEntries = append(b.mirror.ModuleEntries, stage.ModuleEntry{Source: name})
}

// record gives the generated directories of a stack their commits.
func (b *bed) record(stack string, blocks map[string]tfversions.Block) {
	file := tfversions.File{}
	for name, block := range blocks {
		file[".terragrunt-stack/"+name] = &tfversions.Record{Role: tfversions.GeneratedUnit, Blocks: tfversions.Blocks{block}}
	}
	recordstest.WriteFile(b, b.path(stack), file)
}

// tag sets or moves a tag on the server.
func (b *bed) tag(name string, files registry.Files) {
	repository := b.reg.Host(gitHost).Repository("infra/modules")
	repository.Tag(name, repository.Commit(files))
}

func (b *bed) cache() tgcache.Cache {
	return tgcache.Cache{
		Tool: b.tool, Checkout: b.top, Mirror: b.mirror, Records: records.In(b.top, b.mirror, b.tool),
		Printer: &printer.Printer{Stderr: b.Output()},
	}
}

func (b *bed) fill(dir string) {
	b.Helper()
	b.must(b.cache().Fill(b.Context(), tgcache.Command{WorkingDir: b.path(dir)}))
}

func (b *bed) glob(pattern string) []string {
	found, err := filepath.Glob(b.path(pattern))
	b.must(err)
	return found
}

const copies = "/.terragrunt-cache/*/[^.]*"

// copyOf returns the top of a unit's only copy.
func (b *bed) copyOf(unit string) string {
	b.Helper()
	found := b.glob(unit + copies)
	if len(found) != 1 {
		b.Fatalf("%s has the copies %q", unit, found)
	}
	return found[0]
}

// expect checks files below a directory. An empty text stands for no file.
func (b *bed) expect(dir string, files registry.Files) {
	b.Helper()
	for name, want := range files {
		if got := fsutil.Load(filepath.Join(dir, name)); got != want {
			b.Errorf("%s has %q, want %q", name, got, want)
		}
	}
}

// run returns the output of a command at the top of the checkout, which must end with an exit code.
func (b *bed) run(code int, command ...string) string {
	b.Helper()
	cmd := exec.CommandContext(b.Context(), command[0], command[1:]...)
	cmd.Dir = b.top
	cmd.Env = b.env
	output, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code {
		b.Fatalf("%q: %v, want the exit code %d\n%s", command, err, code, output)
	}
	return string(output)
}

func (b *bed) withMirror(code int, command ...string) string {
	b.Helper()
	index := filepath.Join(b.home, "execroot", "index.json")
	flags := []string{"with-mirror", "--tool", string(b.tool), "--program", b.program, "--index", index}
	if !b.isOnDemand {
		b.must(fsutil.SaveJSON(index, b.mirror))
		for _, m := range b.mirror.Modules {
			flags = append(flags, "--archive", m.Archive)
		}
	}
	return b.run(code, slices.Concat([]string{testtools.Helper(b)}, flags, command)...)
}

// sh runs a script through with_mirror, as make would.
func (b *bed) sh(code int, script string) string {
	b.Helper()
	return b.withMirror(code, "sh", "-ec", script)
}

// shows checks that an output has some texts, and lacks those that begin with "!".
func (b *bed) shows(output string, texts ...string) {
	b.Helper()
	for _, text := range texts {
		if part, isUnwanted := strings.CutPrefix(text, "!"); strings.Contains(output, part) == isUnwanted {
			b.Errorf("want %q in:\n%s", text, output)
		}
	}
}

func (b *bed) wasOffline() {
	b.Helper()
	if requests := b.reg.Requests(); len(requests) > 0 {
		b.Errorf("%d requests, the first to %s", len(requests), requests[0].Host)
	}
}
