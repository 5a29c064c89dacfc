package modinstall_test

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/serve/checkout/locate"
	"rules_tf_mirror/tools/internal/serve/checkout/records/recordstest"
	"rules_tf_mirror/tools/internal/serve/copies/modinstall"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets"
)

const (
	net     = "acme/net/aws"
	fullNet = "registry.terraform.io/" + net
)

var call = moduletest.Call

// bed is a workspace with a root module in live, and the servers of its modules.
type bed struct {
	*moduletest.World
	workspace string
	mirror    stage.Mirror
	dataDir   string
}

func newBed(t *testing.T, tool provider.Tool) *bed {
	return &bed{World: moduletest.New(t, tool), workspace: fsutil.RealPath(t.TempDir())}
}

func forTools(t *testing.T, test func(*bed)) {
	for _, tool := range []provider.Tool{provider.Terraform, provider.OpenTofu} {
		t.Run(string(tool), func(t *testing.T) {
			b := newBed(t, tool)
			b.Program() // skips a short run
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

func (b *bed) path(name string) string { return filepath.Join(b.workspace, "live", name) }

func (b *bed) write(name, text string) { b.must(fsutil.Write(b.path(name), []byte(text), 0o644)) }

// publish adds versions of net, whose main.tf names the version.
func (b *bed) publish(versions ...string) {
	m := b.Host(b.Tool.DefaultHost()).Module(net)
	for _, v := range versions {
		m.Version(v, "").Archive(registry.Files{"main.tf": "# " + v, "user_data.sh": "true"}.TarGz(), 0)
	}
}

// lock replaces the locked modules with those of some calls, each a source with a constraint behind a space.
func (b *bed) lock(calls ...string) {
	b.Helper()
	b.mirror.Modules = nil
	result := b.Resolve(calls, moduletest.Upgrade)
	for _, a := range result.Answers {
		b.must(a.Err)
		isSame := func(m stage.RemoteModule) bool { return m.Source == a.Package() && m.Version == a.Selected }
		if i := slices.IndexFunc(b.mirror.Modules, isSame); i >= 0 {
			b.mirror.Modules[i].Constraints = append(b.mirror.Modules[i].Constraints, a.Version)
			continue
		}
		archive, p := b.Download(result, a.Name)
		b.mirror.Modules = append(b.mirror.Modules, stage.RemoteModule{
			Source: a.Package(), Version: a.Selected, Constraints: []string{a.Version}, Archive: archive, Package: p,
		})
	}
}

func (b *bed) in(dir string) *modinstall.Locked {
	return modinstall.For(locate.Find(b.path(dir), b.workspace, ""), b.mirror, b.Tool, targets.RootsOf)
}

func (b *bed) try(args ...string) (modinstall.Result, error) {
	line, err := tfcli.Parse(args, func(string) string { return "" })
	b.must(err)
	inputs := config.Inputs{Arguments: line.VariableArguments()}
	return b.in(".").Install(b.Context(), modinstall.Command{DataDir: b.dataDir, Line: line, Inputs: inputs})
}

// serve prepares a command, which must give a number of warnings.
func (b *bed) serve(warnings int, args ...string) modinstall.Result {
	b.Helper()
	result, err := b.try(args...)
	b.must(err)
	if len(result.Warnings) != warnings {
		b.Fatalf("%q warns %q, want %d warnings", args, result.Warnings, warnings)
	}
	return result
}

// refresh prepares a command such as plan.
func (b *bed) refresh() modinstall.Result {
	b.Helper()
	result, err := b.in(".").Refresh(b.Context(), modinstall.Command{})
	b.must(err)
	return result
}

func (b *bed) bare(args ...string) {
	b.Helper()
	cmd := exec.CommandContext(b.Context(), b.Program(), append(args, "-no-color")...)
	cmd.Dir = b.path(".")
	cmd.Env = append(os.Environ(), "TF_DATA_DIR="+b.dataDir)
	if out, err := cmd.CombinedOutput(); err != nil {
		b.Fatalf("%q: %v\n%s", args, err, out)
	}
}

// offline runs a command as the wrapper does, and fails at any request.
func (b *bed) offline(args ...string) {
	b.Helper()
	b.Reset()
	b.bare(append(args, tfcli.CommandLine{Flags: b.serve(0, args...).Flags}.Args()...)...)
	if n := b.Count(registry.Filter{}); n != 0 {
		b.Errorf("%q has made %d requests", args, n)
	}
}

func (b *bed) wantFile(name, want string) {
	b.Helper()
	if got := fsutil.Load(b.path(".terraform/modules/" + name)); got != want {
		b.Errorf("%s has %q, want %q", name, got, want)
	}
}

// tree returns the modes and the contents of the installed files, without those of Git and our stamps.
func (b *bed) tree(dir string) map[string]string {
	files := map[string]string{}
	for _, name := range fsutil.ListFiles(dir) {
		info, err := os.Lstat(filepath.Join(dir, name))
		b.must(err)
		if !strings.HasPrefix(name, ".tfmirror") {
			files[name] = info.Mode().String() + " " + strings.ReplaceAll(fsutil.Load(filepath.Join(dir, name)), "},", "},\n")
		}
	}
	return files
}

// The served files are those that the real tools download. They then ask no server, whatever the command.
func TestInstallsWhatTheToolsDo(t *testing.T) {
	forTools(t, func(b *bed) {
		base := b.Host("git.acme.dev").Repository("infra/base")
		base.Tag("v1", base.Commit(registry.Files{"main.tf": "", "modules/more/a.tf": call("up", "../..", "")}))
		b.Host(b.Tool.DefaultHost()).Module(net).Version("5.8.1", "").Archive(registry.Files{
			"main.tf":          call("sub", "./modules/sub", ""),
			"modules/sub/a.tf": call("base", "git::"+base.URL()+"//modules/more?ref=v1", ""),
		}.TarGz(), 0)
		zip := b.Host("files.acme.dev").File("/x.zip", registry.Files{"top/main.tf": "", "top/.hidden": "", "top/deep/b.tf": ""}.Zip())
		b.lock(net+" ~> 5.0", net+"//modules/sub", zip+"//*/deep")

		b.write("main.tf", call("a", "../shared", "")+call("again", "../live/own", "")+call("linked", "./link", "")+
			call("far", "./absolute", "")+call("zip", zip+"//*/deep", "")+call("more", net+"//modules/sub", "")+
			call("git", "git::"+base.URL()+"?ref=v1", ""))
		b.write("own/main.tf", "")
		b.write("../shared/main.tf", call("vpc", net, "~> 5.0")+call("inner", "./inner", ""))
		b.write("../shared/inner/main.tf", "")
		b.must(os.Symlink("../shared", b.path("link")))
		b.must(os.Symlink(b.path("../shared"), b.path("absolute")))
		run := func(name, source string) string {
			return "run \"" + name + "\" {\n  module {\n    source = \"" + source + "\"\n  }\n}\n"
		}
		variants := [][]string{{"", "init"}, {"../data", "get"}, {b.path("../elsewhere"), "init"}}
		if testtools.AtLeast(b.T, b.Program(), "1.6.0") {
			b.write("main.tftest.hcl", run("setup", net))
			b.write("tests/other.tftest.hcl", run("local", "../shared"))
			b.write("checks/unit/third.tftest.hcl", run("third", net))
			variants = append(variants, []string{"", "init", "-test-directory=checks/unit"})
		}
		for _, variant := range variants {
			b.dataDir = variant[0]
			dir, args := fsutil.Absolute(b.path("."), filepath.Join(b.dataDir, "modules")), variant[1:]
			if b.dataDir == "" {
				dir = b.path(".terraform/modules")
			}
			b.bare(args...)
			want := b.tree(dir)
			b.must(os.RemoveAll(dir))
			b.serve(0, args...)
			if diff := cmp.Diff(want, b.tree(dir)); diff != "" {
				b.Errorf("%q (-%s +served):\n%s", variant, b.Tool, diff)
			}
			b.offline(args...)
			b.offline(append(args, map[string]string{"init": "-upgrade", "get": "-update"}[args[0]])...)
			if diff := cmp.Diff(want, b.tree(dir)); diff != "" {
				b.Errorf("%q after the tool (-%s +served):\n%s", variant, b.Tool, diff)
			}
			b.must(os.RemoveAll(dir))
		}
	})
}

func TestTakesOverFromTheTools(t *testing.T) {
	forTools(t, func(b *bed) {
		repo := b.Host("git.acme.dev").Repository("infra/base")
		repo.Branch("main", repo.Commit(registry.Files{"main.tf": "# locked"}))
		source := "git::" + repo.URL() + "?ref=main"
		b.lock(source)
		b.write("main.tf", call("m", source, ""))

		b.bare("init")
		b.write(".terraform/modules/m/built.zip", "for the next apply")
		b.offline("init")
		b.wantFile("m/built.zip", "for the next apply")

		// The tool's newer commit is no edit.
		repo.Branch("main", repo.Commit(registry.Files{"main.tf": "# newer"}))
		b.bare("init", "-upgrade")
		b.serve(0, "init")
		b.wantFile("m/main.tf", "# locked")
		b.wantFile(".tfmirror-replaced/m/main.tf", "# newer")

		// A call that is not locked is the tool's, and keeps its record.
		b.publish("1.0.0")
		b.write("more.tf", call("net", net, ""))
		if warning := b.serve(1, "init").Warnings[0]; !strings.Contains(warning, `tf.module(source = "acme/net/aws")`) {
			b.Errorf("the warning lacks the line that locks the module:\n%s", warning)
		}
		b.bare("init")
		b.wantFile("m/main.tf", "# locked")
		b.wantFile("net/main.tf", "# 1.0.0")
		b.Reset()
		b.serve(1, "init")
		b.bare("init")
		if n := b.Count(registry.Filter{}); n != 0 {
			b.Errorf("the second init has made %d requests", n)
		}

		if flags := b.serve(1, "init", "-upgrade").Flags; flags != nil {
			b.Errorf("with a call that is not locked, an upgrade gets %v", flags)
		}
		b.bare("init", "-upgrade")
		b.wantFile("m/main.tf", "# newer")
	})
}

// A repeated init lists only those copies again in which a directory has changed.
func TestConfigurationAddedBelowACopyIsNoticed(t *testing.T) {
	b := newBed(t, provider.Terraform)
	b.write("main.tf", call("m", net, "~> 1.0"))
	b.publish("1.0.0")
	b.lock(net + " ~> 1.0")
	b.serve(0, "init")
	b.write(".terraform/modules/m/nested/data", "written by the module")
	time.Sleep(50 * time.Millisecond) // until the directories are old enough to be remembered
	b.serve(0, "init")
	b.serve(0, "init")
	b.write(".terraform/modules/m/nested/added.tf", "# mine")
	b.serve(1, "init")
}

func TestEditedCopyStaysUntilTheLockMoves(t *testing.T) {
	b := newBed(t, provider.Terraform)
	b.write("main.tf", call("m", net, "~> 1.0"))
	moveTo := func(version string) {
		b.publish(version)
		b.lock(net + " ~> 1.0")
	}
	moveTo("1.0.0")
	b.serve(0, "init")
	b.write(".terraform/modules/m/built.zip", "written by the module")
	b.serve(0, "get")
	b.wantFile("m/built.zip", "written by the module")
	b.must(os.Remove(b.path(".terraform/modules/m/user_data.sh")))
	b.serve(0, "init")
	b.wantFile("m/user_data.sh", "true")

	moveTo("1.1.0")
	b.serve(0, "init")
	b.wantFile("m/main.tf", "# 1.1.0")

	for _, edit := range []struct{ name, aside string }{{"main.tf", "m"}, {"user_data.sh", "m~2"}, {"added.tf", "m~3"}} {
		b.write(".terraform/modules/m/"+edit.name, "# mine")
		b.serve(1, "init")
		b.serve(1, "init")
		b.wantFile("m/"+edit.name, "# mine")
		b.serve(1, "init", "-upgrade") // as with the tool
		b.wantFile("m/main.tf", "# 1.1.0")
		b.wantFile(".tfmirror-replaced/"+edit.aside+"/"+edit.name, "# mine")
		b.serve(0, "init")
	}

	b.write(".terraform/modules/m/user_data.sh", "rewritten by the module")
	moveTo("1.2.0")
	if changes := b.serve(1, "init").Changes; len(changes) != 1 || !strings.Contains(changes[0], "1.1.0 → 1.2.0") {
		t.Errorf("the changes are %q", changes)
	}
	b.wantFile("m/main.tf", "# 1.2.0")
	b.wantFile(".tfmirror-replaced/m~4/user_data.sh", "rewritten by the module")

	// The tool would download another copy for a call that no longer fits.
	b.write(".terraform/modules/m/main.tf", "# mine")
	b.lock(net + " 1.0.0")
	b.write("main.tf", call("m", net, "< 1.1"))
	b.serve(1, "init")
	b.wantFile("m/main.tf", "# 1.0.0")
	b.wantFile("m/built.zip", "written by the module")
}

// The tool leaves hidden files out of its second copy of a package.
func TestIncompleteCopyKeepsWhatTheModuleWrote(t *testing.T) {
	forTools(t, func(b *bed) {
		files := registry.Files{"main.tf": "", ".gitignore": "*.pem"}
		b.Host(b.Tool.DefaultHost()).Module(net).Version("1.0.0", "").Archive(files.TarGz(), 0)
		b.lock(net)
		b.write("main.tf", call("a", net, "")+call("b", net, ""))
		b.bare("init")
		b.write(".terraform/modules/a/key.pem", "a")
		b.write(".terraform/modules/b/key.pem", "b")
		b.offline("init")
		b.wantFile("a/key.pem", "a")
		b.wantFile("b/key.pem", "b")
	})
}

// fileset() would still find the file.
func TestNewVersionOnlyRemovesAFile(t *testing.T) {
	b := newBed(t, provider.Terraform)
	b.write("main.tf", call("m", net, "~> 1.0"))
	m := b.Host(b.Tool.DefaultHost()).Module(net)
	m.Version("1.0.0", "").Archive(registry.Files{"main.tf": "# same", "policies/admin.json": "{}"}.TarGz(), 0)
	b.lock(net + " ~> 1.0")
	b.serve(0, "init")
	b.wantFile("m/policies/admin.json", "{}")

	m.Version("1.1.0", "").Archive(registry.Files{"main.tf": "# same"}.TarGz(), 0)
	b.lock(net + " ~> 1.0")
	b.serve(0, "init")
	b.wantFile("m/main.tf", "# same")
	b.wantFile("m/policies/admin.json", "")
}

func TestUpgradeFlagTakesTheLockedVersion(t *testing.T) {
	b := newBed(t, provider.Terraform)
	b.publish("1.0.0", "1.1.0", "1.2.0", "1.3.0", "2.0.0")
	b.lock(net+" 1.0.0", net+" 1.1.0", net+" 1.2.0", net+" 2.0.0")
	selectFor := func(i int) {
		for j := range b.mirror.Modules {
			b.mirror.Modules[j].Constraints = nil
		}
		b.mirror.Modules[i].Constraints = []string{"~> 1.0"}
	}
	selectFor(0)
	b.write("main.tf", call("m", net, "~> 1.0"))
	b.serve(0, "init")
	b.wantFile("m/main.tf", "# 1.0.0")
	b.serve(0, "init", "-upgrade")
	b.wantFile("m/main.tf", "# 1.0.0")
	selectFor(1)
	b.serve(0, "init")
	b.wantFile("m/main.tf", "# 1.1.0")
}

func TestPinsOfRoots(t *testing.T) {
	b := newBed(t, provider.Terraform)
	b.publish("1.0.0", "1.1.0")
	b.lock(net+" ~> 1.0", net+" 1.0.0")
	b.write("main.tf", call("m", net, "~> 1.0"))
	pinFor := func(dir string) { recordstest.Write(t, b.path("../"+dir), recordstest.Module(fullNet, "1.0.0")) }
	root := func(name, version string) string {
		return `tf_root_module(name = "` + name + `", module = ":live", remote_modules = ["` + net + "/" + version + "\"])\n"
	}
	for holder, want := range map[string]string{"live": "# 1.0.0", "other": "# 1.1.0"} {
		b.must(os.RemoveAll(b.path(tfversions.FileName)))
		pinFor(holder)
		b.serve(0, "init")
		b.wantFile("m/main.tf", want)
	}

	recordstest.Write(t, b.path("."), recordstest.Module(fullNet, "1.1.0"))
	b.write("BUILD.bazel", root("prod", "1.0.0"))
	b.serve(0, "init")
	b.wantFile("m/main.tf", "# 1.1.0") // a list does not overrule the record

	section := func(label string) string {
		return "target \"" + label + "\" {\n  module \"" + net + "\" {\n    version = \"1.0.0\"\n  }\n}\n"
	}
	b.write(tfversions.FileName, fsutil.Load(b.path(tfversions.FileName))+section(":prod")+section("//envs:prod"))
	b.write("BUILD.bazel", root("prod", "1.0.0")+root("dev", "1.1.0"))
	_, err := b.try("init")
	if !errors.Is(err, modinstall.ErrPinConflict) || !strings.Contains(err.Error(), "//live:dev: 1.1.0\n    //live:prod: 1.0.0") {
		t.Errorf("want a conflict that names both roots, got %v", err)
	}
	b.must(os.Remove(b.path("BUILD.bazel")))
	b.write("../tf_inventory.json", `{"version": 1, "roots": [{"label": "//envs:prod", "module": "live"}]}`)
	b.must(os.RemoveAll(b.path(".terraform")))
	b.serve(0, "init")
	b.wantFile("m/main.tf", "# 1.0.0")
}

func TestPinsInTerragruntsCopy(t *testing.T) {
	b := newBed(t, provider.Terraform)
	b.publish("1.0.0", "1.1.0")
	b.lock(net+" ~> 1.0", net+" 1.0.0")
	const copied = ".terragrunt-cache/a/b/db"
	b.write(copied+"/main.tf", call("m", net, "~> 1.0"))
	recordstest.Write(t, b.path(copied), recordstest.Module(fullNet, "9.0.0")) // Terragrunt's copy of the file may be outdated
	for _, step := range []struct{ ofSource, own, ownFile, want string }{
		{"1.0.0", "1.1.0", "other.tf", "# 1.0.0"},
		{"1.1.0", "1.0.0", "other.tf", "# 1.1.0"},
		{"1.1.0", "1.0.0", "main.tf", "# 1.0.0"},
	} {
		b.write(step.ownFile, "")
		recordstest.Write(t, b.path("."),
			recordstest.Module(fullNet, step.ofSource, config.UnitSite("~> 1.0")), recordstest.Module(fullNet, step.own, "module.m"))
		_, err := b.in(copied).Install(b.Context(), modinstall.Command{Line: tfcli.CommandLine{Command: "init"}})
		b.must(err)
		if got := fsutil.Load(b.path(copied + "/.terraform/modules/m/main.tf")); got != step.want {
			t.Errorf("for %+v, the copy has %q", step, got)
		}
	}
}

func TestPinOfOtherTestDirectory(t *testing.T) {
	b := newBed(t, provider.Terraform)
	b.publish("1.0.0", "1.1.0")
	b.lock(net+" ~> 1.0", net+" 1.0.0")
	b.write("main.tf", call("m", net, "~> 1.0"))
	b.write("tests/unit/main.tftest.hcl", `run "setup" {`+"\n"+strings.Replace(call("m", net, "~> 1.0"), ` "m"`, "", 1)+"}\n")
	recordstest.Write(t, b.path("tests/unit"), recordstest.Module(fullNet, "1.0.0"))
	b.serve(0, "init", "-test-directory=./tests/unit/")
	b.wantFile("test.tests.unit.main.setup/main.tf", "# 1.0.0")
	b.wantFile("m/main.tf", "# 1.1.0")
}

func TestNeverFallsBack(t *testing.T) {
	b := newBed(t, provider.Terraform)
	b.publish("1.0.0")
	b.lock(net)
	b.write("main.tf", call("m", net, "")+call("unlocked", "acme/other/aws", ""))
	b.must(fsutil.Write(b.mirror.Modules[0].Archive, registry.Files{"main.tf": "# other"}.TarGz(), 0o644))
	for _, args := range [][]string{{"init"}, {"init", "-upgrade"}, {"get"}} {
		if _, err := b.try(args...); err == nil || !strings.Contains(err.Error(), "checksum mismatch") {
			t.Errorf("%q: %v, want a checksum mismatch", args, err)
		}
	}
	if files := fsutil.ListFiles(b.path(".terraform")); files != nil {
		t.Errorf("the failures have left %q", files)
	}

	b.mirror = stage.Mirror{RefusedModules: []stage.RefusedModule{{Source: net, Reason: "its tag has moved"}}}
	if _, err := b.try("init"); err == nil || !strings.Contains(err.Error(), "its tag has moved") {
		t.Errorf("%v, want the reason of the refusal", err)
	}
}

func TestLeavesOtherCommandsAlone(t *testing.T) {
	b := newBed(t, provider.OpenTofu)
	b.publish("1.0.0")
	b.lock(net)
	b.write("main.tf", "variable \"source_of\" {}\nmodule \"m\" {\n  source = var.source_of\n}\n")
	for _, args := range [][]string{{"plan"}, {"init", "-get=false"}, {"init", "-var=source_of=./local"}} {
		b.serve(0, args...)
	}
	b.serve(1, "init", "-from-module="+net)
	b.serve(1, "init")
	const secret = "hunter2"
	warning := b.serve(1, "init", "-var=source_of=https://jo:"+secret+"@files.acme.dev/x.zip").Warnings[0]
	if strings.Contains(warning, secret) {
		t.Errorf("the warning has the password:\n%s", warning)
	}
	if _, err := os.Stat(b.path(".terraform")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf(".terraform: %v, want none", err)
	}

	// The tool reports an error only after it has installed the modules.
	b.write("versions.tf", moduletest.Requires("acme/demo", "not a constraint"))
	b.serve(0, "init", "-var=source_of="+net)
	b.wantFile("m/main.tf", "# 1.0.0")
}
