package staging_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/targets/run/staging"
)

// A module with remote modules of all kinds is laid out as the real tools install them: modules.json has the same text.
// They take it for complete, and ask nobody.
func TestRemoteModules(t *testing.T) {
	for _, tool := range []provider.Tool{provider.Terraform, provider.OpenTofu} {
		t.Run(string(tool), func(t *testing.T) { testRemoteModules(t, tool) })
	}
}

func testRemoteModules(t *testing.T, tool provider.Tool) {
	w := moduletest.New(t, tool)
	program := w.Program()
	base := w.Host("git.acme.dev").Repository("infra/base")
	base.Tag("v1", base.Commit(registry.Files{"main.tf": "", "modules/more/a.tf": moduletest.Call("up", "../..", "")}))
	own := w.Host(tool.DefaultHost())
	own.Module("acme/net/aws").Version("5.8.1", "").Archive(registry.Files{
		"main.tf":          moduletest.Call("sub", "./modules/sub", ""),
		"modules/sub/a.tf": moduletest.Call("base", "git::"+base.URL()+"//modules/more?ref=v1", ""),
	}.TarGz(), 0)
	zip := w.Host("files.acme.dev").File("/x.zip", registry.Files{"top/main.tf": "", "top/deep/b.tf": ""}.Zip())

	files := map[string]string{
		"live/main.tf": moduletest.Call("a", "../net", "") + moduletest.Call("b", "..//net/", "") +
			moduletest.Call("plain", "../plain", "") + moduletest.Call("zip", zip+"//*/deep", "") +
			moduletest.Call("more", "acme/net/aws//modules/sub", "") +
			moduletest.Call("slash", "acme/net/aws//modules/sub/", "~> 5.0") +
			moduletest.Call("dot", "acme/net/aws//./modules/sub", "~> 5.0") +
			moduletest.Call("detour", "acme/net/aws//modules/a/../sub", "~> 5.0") +
			moduletest.Call("upper", strings.ToUpper(tool.DefaultHost())+"/acme/net/aws", "~> 5.0"),
		"net/main.tf":          moduletest.Call("vpc", "acme/net/aws", "~> 5.0"),
		"plain/main.tf":        "",
		"live/main.tftest.hcl": "run \"setup\" {\n  module {\n    source  = \"acme/net/aws\"\n    version = \"5.8.1\"\n  }\n}\n",
	}
	if !testtools.AtLeast(t, program, "1.6.0") {
		delete(files, "live/main.tftest.hcl")
	}
	init := func(dir string) string {
		t.Helper()
		if out, err := exec.CommandContext(t.Context(), program, "-chdir="+dir, "init", "-no-color").CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return read(t, filepath.Join(dir, stage.DataFolder, stage.ModulesFile))
	}
	ws := t.TempDir()
	for name, text := range files {
		write(t, filepath.Join(ws, name), text)
	}
	want := init(filepath.Join(ws, "live"))
	live, problem := layOut(w, files, "acme/net/aws ~> 5.0", "acme/net/aws 5.8.1", "acme/net/aws",
		"acme/net/aws//modules/sub", zip+"//*/deep")
	if problem != "" {
		t.Fatal(problem)
	}
	ours := read(t, filepath.Join(live, stage.DataFolder, stage.ModulesFile))
	if diff := cmp.Diff(want, ours); diff != "" {
		t.Errorf("modules.json (-%s +ours)\n%s", tool, strings.ReplaceAll(diff, "}", "}\n"))
	}
	for _, name := range []string{"zip/top/main.tf", "more/main.tf", "more.base/main.tf"} { // zip, tar and git
		plain, errPlain := os.Stat(filepath.Join(ws, "live/.terraform/modules", name))
		got, err := os.Lstat(filepath.Join(live, ".terraform/modules", name))
		if err != nil || errPlain != nil || got.Mode() != plain.Mode() {
			t.Errorf("%s: %v, %v, want the mode of %v, %v", name, got, err, plain, errPlain)
		}
	}
	w.Reset()
	if got := init(live); got != ours || w.Count(registry.Filter{}) != 0 {
		t.Errorf("after init there were %d requests, and modules.json is\n%s", w.Count(registry.Filter{}), got)
	}
}

// layOut lays out the module in live/ with the remote modules of some calls. It returns its folder, or what is wrong.
func layOut(w *moduletest.World, files map[string]string, calls ...string) (live, problem string) {
	w.Helper()
	ws, out := w.TempDir(), filepath.Join(w.TempDir(), "out")
	m := staging.Module{
		Tool: w.Tool, Label: "//live", Dir: "_main/live", Files: map[string]string{}, Tests: true, Out: out,
	}
	for name, text := range files {
		write(w.T, filepath.Join(ws, name), text)
		m.Files["_main/"+name] = filepath.Join(ws, name)
	}
	result := w.Resolve(calls)
	for _, a := range result.Answers {
		archive, p := w.Download(result, a.Name)
		m.Mirror.Modules = append(m.Mirror.Modules, stage.RemoteModule{
			Source: a.Package(), Version: a.Selected, Constraints: []string{a.Version}, Archive: archive, Package: p,
		})
	}
	if err := staging.Run(m); err != nil {
		w.Fatal(err)
	}
	live, err := staging.Copy(out, m.Dir, w.TempDir())
	if err != nil {
		return "", err.Error()
	}
	return live, ""
}

func write(t *testing.T, path, text string) {
	t.Helper()
	err := os.MkdirAll(filepath.Dir(path), 0o755)
	if err == nil {
		err = os.WriteFile(path, []byte(text), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
