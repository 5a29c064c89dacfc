package graph

import (
	"strings"
	"testing"
)

// configuration takes options such as "copt=[-a]". Without a dump, only its checksum shows them.
func configuration(text string, hasDump bool) Configuration {
	c := Configuration{ID: "id" + text, Settings: map[string]string{}}
	if hasDump {
		c.Options = map[string]string{}
		for option := range strings.FieldsSeq(text) {
			name, value, _ := strings.Cut(option, "=")
			c.Options[name] = conceal(strings.ReplaceAll(value, ",", ", "))
		}
	}
	return c
}

func TestLostFlags(t *testing.T) {
	for _, c := range []struct {
		run, built, byDefault string
		hasDump               bool
		want                  string
	}{
		{"mode=opt", "mode=opt", "mode=opt", true, ""},
		{"mode=opt stamp=1", "", "", true, "mode stamp"},
		{"mode=opt stamp=1", "mode=opt", "", true, "stamp"},
		{"mode=opt", "mode=opt stamp=1", "", true, ""},
		{"mode=opt", "mode=dbg", "", true, ""},
		{"", "mode=opt", "", true, ""},
		{"", "//:flag=x", "//:flag=x", true, "//:flag"},
		{"copt=[-a]", "copt=[-b]", "copt=[]", true, "copt"},
		{"copt=[-a]", "copt=[-a,-b]", "copt=[]", true, ""},
		{"--platforms=[a]", "--platforms=[b]", "--platforms=[]", true, ""},
		{"--platforms=[a]", "--platforms=[]", "--platforms=[]", true, "--platforms"},
		{"mode=opt", "", "", false, unnamedOption},
		{"mode=opt", "mode=opt", "", false, ""},
		{"", "mode=opt", "", false, ""},
	} {
		got := lostFlags(configuration(c.run, c.hasDump), configuration(c.built, c.hasDump), configuration(c.byDefault, c.hasDump))
		if strings.Join(got, " ") != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestConfigurableInput(t *testing.T) {
	g := &Graph{Rules: map[string]*Rule{}}
	add := func(label, kind string, inputs ...string) *Rule {
		g.Rules[label] = &Rule{Label: label, Kind: kind, Inputs: inputs}
		return g.Rules[label]
	}
	add("//:zip", "genrule")
	add("//:opt", "config_setting")
	add("//:check", "tf_check", "//:zip")
	add("//:files", "filegroup", "//:main.tf")
	add("//:tf_glob", "tf_glob_files", "//:index.html")
	add("//:module", ModuleKind, "//:files", "//:tf_glob")
	add("//:plain", RootKind, "//:module", "//:check", "@rules_tf_mirror//tf:fast_plans")
	add("//:deploys", RootKind, "//:zip").Attributes = []Attribute{{Name: "tfvars_deps", ByLabel: []Entry{{Key: "//:zip"}}}}
	add("//:selects", RootKind, "//:opt")
	add("//:by_system", RootKind, "@bazel_tools//src/conditions:linux")
	add("//:after_deploys", RootKind, "//:deploys")
	add("//:after_selects", RootKind, "//:selects")
	for root, want := range map[string]string{
		"//:plain": "", "//:after_deploys": "", "//:deploys": "//:zip", "//:selects": "//:opt", "//:after_selects": "//:opt",
		"//:by_system": "@bazel_tools//src/conditions:linux",
	} {
		if _, got := g.ConfigurableInput([]string{root}, nil); got != want {
			t.Errorf("%s: got %q, want %q", root, got, want)
		}
	}
}
