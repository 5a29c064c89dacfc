package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"rules_tf_mirror/tests/registry"
	"rules_tf_mirror/tests/testtools"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
)

func TestEnvironmentsReplaceDefaultRoot(t *testing.T) {
	w := newTeam(t)
	for _, name := range []string{"widget", "gone", "net"} {
		w.publish(name, "1.0.0")
	}
	w.root("app", "widget", "~> 1.0", "gone", "1.0.0", "net", "~> 1.0")
	w.sync(0)
	w.root("app", "widget", "~> 1.0", "net", "~> 1.0")
	w.publish("widget", "1.1.0")
	w.publish("net", "1.1.0")
	w.root("other", "widget", ">= 1.1", "net", ">= 1.1")
	w.sync(0)
	w.commit()

	w.write("app/BUILD.bazel", "# gazelle:tf_environments envs=dev,prod workspace={env}\n\n"+w.read("app/BUILD.bazel"))
	w.sync(0)
	if out := w.sync(1, "--check"); !strings.Contains(out, "//app:tf") {
		t.Errorf("the old root is not named:\n%s", out)
	}
	text := w.read("app/BUILD.bazel")
	w.write("app/BUILD.bazel", text[:strings.Index(text, "tf_root_module(\n")]+text[strings.Index(text, "# Environment dev"):])
	w.sync(0)
	w.settled()
	w.expect("app:dev", "net:1.0.0 widget:1.0.0")
	w.expect("app:prod", "net:1.0.0 widget:1.0.0")
	if got := strings.Count(w.read("app/BUILD.bazel"), "gone:1.0.0"); got != 2 {
		t.Errorf("%d roots keep the provider of the old state, want 2", got)
	}
}

func TestUncommittedDefaultRootIsRemoved(t *testing.T) {
	w := newTeam(t)
	for _, name := range []string{"widget", "gone", "net"} {
		w.publish(name, "1.0.0")
	}
	w.root("app", "widget", "~> 1.0", "gone", "1.0.0", "net", "~> 1.0")
	w.commit()
	w.sync(0)
	w.root("app", "widget", "~> 1.0", "net", "~> 1.0")
	w.publish("widget", "1.1.0")
	w.publish("net", "1.1.0")
	w.write("app/BUILD.bazel", w.read("app/BUILD.bazel")+"# tf:environments envs=dev,prod workspace={env}\n")
	if out := w.sync(0); !strings.Contains(out, "//app:tf") {
		t.Errorf("the removed root is not named:\n%s", out)
	}
	w.settled()
	w.expect("app:dev", "net:1.0.0 widget:1.0.0")
	w.expect("app:prod", "net:1.0.0 widget:1.0.0")
	text := w.read("app/BUILD.bazel")
	if strings.Contains(text, `"tf"`) || strings.Count(text, "gone:1.0.0") != 2 || !strings.Contains(text, "envs=dev,prod") {
		t.Errorf("want the directive, and only two roots, which keep the provider of the old state:\n%s", text)
	}
}

func TestJSONHasWholeWarnings(t *testing.T) {
	w := newTeam(t)
	for _, dir := range strings.Fields("a b c d e f g last") {
		w.write(dir+"/main.tf", "terraform {\n  backend \"s3\" {}\n}\n")
	}
	if out := w.sync(0); strings.Contains(out, "g, last") {
		t.Errorf("the text has the whole list:\n%s", out)
	}
	if out := w.sync(0, "--json"); !strings.Contains(out, "g, last") {
		t.Errorf("the JSON lacks a module:\n%s", out)
	}
}

func TestRenamedEnvironmentsKeepTheirPins(t *testing.T) {
	w := newTeam(t)
	w.publish("widget", "1.0.0")
	w.root("app", "widget", "~> 1.0")
	w.write("app/BUILD.bazel", "# gazelle:tf_environments envs=dev,prod workspace={env}\n")
	w.sync(0)
	w.publish("widget", "1.1.0")
	w.lock(0, "--upgrade", "--root=//app:dev")
	w.commit()
	committed := w.read("app/BUILD.bazel")
	withoutRoots := committed[:strings.Index(committed, "# Environment dev")]
	for _, edit := range []struct{ text, directive, dev, prod string }{
		{committed, "envs=test,production", "test", "production"},
		{withoutRoots, "envs=test,production", "test", "production"},
		{withoutRoots, "envs=dev,prod", "dev", "prod"},
		{withoutRoots, "envs=dev,prod name=x-{env}-y", "x-dev-y", "x-prod-y"},
	} {
		w.write("app/BUILD.bazel", strings.Replace(edit.text, "envs=dev,prod", edit.directive, 1))
		w.sync(0)
		w.expect("app:"+edit.dev, "widget:1.1.0")
		w.expect("app:"+edit.prod, "widget:1.0.0")
	}
}

func unitLock(name, version string) string {
	return "provider \"" + sourceNamed(name) + "\" {\n  version = \"" + version + "\"\n}\n"
}

// writeUnits writes two Terragrunt units of one module, which lock different versions.
func (w *team) writeUnits(name string) {
	w.write("modules/db/main.tf", needs(name, ">= 1.0"))
	w.write("live/terragrunt.hcl", "")
	for unit, version := range map[string]string{"live/dev": "1.1.0", "live/prod": "1.0.0"} {
		w.write(unit+"/terragrunt.hcl", "terraform {\n  source = \"../../modules//db\"\n}\n")
		w.write(unit+"/.terraform.lock.hcl", unitLock(name, version))
	}
}

func TestTerragruntLocksAreMirrored(t *testing.T) {
	w := newTeam(t)
	for _, version := range []string{"1.0.0", "1.1.0", "1.2.0"} {
		w.publish("widget", version)
	}
	w.writeUnits("widget")
	expect := func(version string, want bool) {
		t.Helper()
		if got := w.facts()["verified/"+sourceNamed("widget")+"/"+version] != nil; got != want {
			t.Fatalf("%s is locked: %t\n%s", version, got, w.read("providers.json"))
		}
	}
	if out := w.sync(0); strings.Count(out, "live/dev, live/prod") != 1 {
		t.Errorf("the units are not named once:\n%s", out)
	}
	expect("1.0.0", false)

	w.write("live/BUILD.bazel", "# gazelle:tf_terragrunt\n")
	w.sync(0, "--prune")
	w.lock(0, "--upgrade")
	w.settled()
	expect("1.0.0", true)
	expect("1.1.0", true)

	w.write("live/prod/.terraform.lock.hcl", "provider {")
	w.sync(2)
	expect("1.0.0", true)

	w.write("live/prod/.terraform.lock.hcl", unitLock("widget", "1.1.0"))
	w.sync(1, "--check")
	w.sync(0)
	expect("1.0.0", false)
}

// The commands are those of docs/start/terragrunt.md.
func TestTerragruntRunsOffline(t *testing.T) {
	terragrunt, terraform := testtools.Optional(t, "TERRAGRUNT"), testtools.Terraform(t)
	w := newTeam(t)
	program := demoProgram(t)
	here := runtime.GOOS + "_" + runtime.GOARCH
	for _, version := range []string{"1.0.0", "1.1.0"} {
		v := w.reg.Host(host).Provider("acme/demo").Version(version, registry.Platforms(here)).Key(teamKey()).Protocols("6.0")
		v.Zip(here).Files(registry.File{Name: v.ExecutableName(), Mode: 0o755, Content: program})
	}
	w.writeUnits("demo")
	w.must(os.Remove(w.path("live/terragrunt.hcl")))
	w.write("live/BUILD.bazel", "# gazelle:tf_terragrunt\n")
	request, err := fact.ParseRequest(requestJSON([]string{here}))
	w.must(err)
	request.MirrorJSON = "providers.json"
	w.helper(0, request, "sync", "--manifest=-")

	file, err := mirrorjson.Parse([]byte(w.read("providers.json")))
	w.must(err)
	file.AddTo(request)
	providers := t.TempDir()
	install := tfmirror(t, w.reg, fact.Encode(request), "install", "--request=-", "--plugin-cache-dir", providers)
	if out, err := install.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	w.reg.Reset()

	cmd := exec.CommandContext(t.Context(), terragrunt, "run", "--all", "--non-interactive", "plan")
	cmd.Dir = w.path("live")
	cmd.Env = append(w.reg.Env(), "HOME="+t.TempDir(), "PATH="+os.Getenv("PATH"), "CHECKPOINT_DISABLE=1", "TG_TF_PATH="+terraform,
		"TF_CLI_ARGS_init=-plugin-dir="+filepath.ToSlash(providers))
	out, err := cmd.CombinedOutput()
	if err != nil || strings.Count(string(out), "No changes") != 2 || len(w.reg.Counts()) > 0 {
		t.Fatalf("%v, requests: %v\n%s", err, w.reg.Counts(), out)
	}
	for unit, version := range map[string]string{"live/dev": "1.1.0", "live/prod": "1.0.0"} {
		if lock := w.read(unit + "/.terraform.lock.hcl"); !strings.Contains(lock, `"`+version+`"`) || !strings.Contains(lock, "h1:") {
			t.Errorf("%s did not install %s:\n%s", unit, version, lock)
		}
	}
}
