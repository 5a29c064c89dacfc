package main

import (
	"strings"
	"testing"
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
	for dir := range strings.FieldsSeq("a b c d e f g last") {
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
	renames := []string{"--moved=//app:dev=//app:test", "--moved=//app:prod=//app:production"}
	for _, edit := range []struct {
		text, directive, dev, prod string
		flags                      []string
	}{
		{committed, "envs=test,production", "test", "production", renames},
		{withoutRoots, "envs=test,production", "test", "production", renames},
		{withoutRoots, "envs=dev,prod", "dev", "prod", nil},
		{withoutRoots, "envs=dev,prod name=x-{env}-y", "x-dev-y", "x-prod-y", nil}, // they have the same states
	} {
		w.git("checkout", ".")
		w.write("app/BUILD.bazel", strings.Replace(edit.text, "envs=dev,prod", edit.directive, 1))
		if edit.text == committed { // the former rules would have the same states
			w.sync(codeInput, edit.flags...)
			w.deleteRoot("app", "dev")
			w.deleteRoot("app", "prod")
			edit.flags = nil
		}
		w.sync(0, edit.flags...)
		w.expect("app:"+edit.dev, "widget:1.1.0")
		w.expect("app:"+edit.prod, "widget:1.0.0")
	}
}
