package cliconfig

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
)

// realCase is a home directory and an environment. The tools and this package must agree who is asked, and with
// which token.
type realCase struct {
	name    string
	rc      string            // ~/.terraformrc
	files   map[string]string // more files below HOME
	helper  string            // a script: the credentials helper x
	environ string            // separated by spaces; {HOME} stands for the home directory
	sources string            // providers that somebody wants, separated by spaces; a.example/acme/widget if empty
	held    string            // a provider of which the working directory has an old package in terraform.d/plugins
	// emptyToken marks a difference on purpose: the tools send a header with an empty token, we send none.
	emptyToken bool
	// refused marks the other one: the tools go on in spite of an error, we ask nobody.
	refused bool
}

// block is a credentials block for a.example.
func block(token string) string {
	return fmt.Sprintf("credentials \"a.example\" {\n  token = %q\n}\n", token)
}

func install(body string) string { return "provider_installation {\n" + body + "\n}\n" }

// mirrorAndDirect is a provider_installation with one more setting in each method.
func mirrorAndDirect(inMirror, inDirect string) string {
	return install(strings.Replace(mirror, "}", inMirror+"\n}", 1) + "direct {\n" + inDirect + "\n}")
}

const (
	mirror      = "network_mirror {\n url = \"https://mirror.example/m/\"\n}\n"
	useHelper   = "credentials_helper \"x\" {}\n"
	helperToken = `echo '{"token":"helper"}'`
	login       = ".terraform.d/credentials.tfrc.json"
	loginToken  = `{"credentials":{"a.example":{"token":"login"}}}`
	both        = "a.example/acme/widget b.example/acme/widget"
)

var realCases = []realCase{
	{name: "nothing"},
	{name: "variable first", rc: block("block") + useHelper, helper: helperToken, environ: "TF_TOKEN_a_example=env"},
	{name: "block second", rc: block("block") + useHelper, helper: helperToken},
	{name: "hyphen", environ: "TF_TOKEN_my__host_example=env", sources: "my-host.example/acme/widget"},
	{name: "hyphen as one underscore", environ: "TF_TOKEN_my_host_example=env", sources: "my-host.example/acme/widget"},
	{name: "punycode", environ: "TF_TOKEN_xn____bcher__kva_example=env", sources: "bücher.example/acme/widget"},
	{name: "empty variable", rc: block("block"), environ: "TF_TOKEN_a_example=", emptyToken: true},
	{name: "empty token", rc: block(""), emptyToken: true},
	{name: "block without token", rc: "credentials \"a.example\" {}\n" + useHelper, helper: helperToken},
	{name: "number as token", rc: "credentials \"a.example\" {\n token = 5\n}"},
	{name: "bad host", rc: block("block") + "credentials \"https://b\" {}", refused: true},
	{name: "two blocks", rc: block("first") + block("second") + "credentials \"a.example\" {\n x = 1\n}"},
	{name: "later file", rc: block("main"),
		files: map[string]string{".terraform.d/a.tfrc": block("a"), login: loginToken}},
	{name: "later file without token", rc: block("main"),
		files: map[string]string{login: `{"credentials":{"a.example":{}}}`}},
	{name: "helper", rc: useHelper, helper: `printf '{"token":"%s"}' "$*"`},
	{name: "helper has none", rc: useHelper, helper: "echo {}"},
	{name: "helper has an empty token", rc: useHelper, helper: `echo '{"token":""}'`, emptyToken: true},
	{name: "helper fails", rc: useHelper, helper: "exit 1"},
	{name: "no helper", rc: useHelper},
	{name: "host block", environ: "TF_TOKEN_a_example=env TF_TOKEN_api_example=other",
		rc: "host \"a.example\" {\n services = {\n \"providers.v1\" = \"https://api.example/tf/\"\n }\n}"},
	{name: "host block, JSON", rc: `{"host":{"a.example":{"services":{"providers.v1":"/v1/providers/"}}}}`},
	{name: "host block without providers", rc: "host \"a.example\" {\n services = {\n \"modules.v1\" = \"/m/\"\n }\n}"},

	{name: ".tofurc", rc: block("terraform"), files: map[string]string{".tofurc": block("tofu")}},
	{name: "XDG", environ: "XDG_CONFIG_HOME={HOME}/x", files: map[string]string{"x/opentofu/tofurc": block("xdg")}},
	{name: "override", rc: block("main"), environ: "TF_CLI_CONFIG_FILE={HOME}/other",
		files: map[string]string{"other": "", login: loginToken}},
	{name: "missing override", rc: block("main"), environ: "TF_CLI_CONFIG_FILE={HOME}/none"},
	{name: "HCL in .json", files: map[string]string{login: block("hcl")}},
	{name: "syntax error", rc: block("main") + "x {", refused: true},

	{name: "equals sign", rc: "provider_installation = {\n" + mirror + "}", refused: true},
	{name: "label", rc: "provider_installation \"x\" {\n" + mirror + "}", refused: true},
	{name: "unknown method", rc: install("mirror {}\ndirect {}"), refused: true},
	{name: "JSON arrays", sources: both, rc: `{"provider_installation":{
		"network_mirror":[{"url":"https://mirror.example/m/","include":["b.example/*/*"]}],"direct":[{}]}}`},
	{name: "JSON object", rc: `{"provider_installation":{"direct":{}}}`, refused: true},
	{name: "JSON mixed", rc: `{"provider_installation":{
		"direct":{},"network_mirror":[{"url":"https://mirror.example/m/"}]}}`},
	{name: "two parts are the default host", rc: mirrorAndDirect(`include = ["*/*"]`, `include = ["a.example/*/*"]`)},
	{name: "bad pattern", rc: mirrorAndDirect(`include = ["a.example/*/widget"]`, ""), refused: true},
	{name: "exclude wins", sources: "a.example/acme/widget a.example/other/widget",
		rc: mirrorAndDirect(`include = ["a.example/*/*"]`, "include = [\"*/*/*\"]\n exclude = [\"a.example/acme/*\"]")},
	{name: "empty block", rc: install("")},
	{name: "mirror alone", rc: install(mirror)},
	{name: "token of the mirror", rc: mirrorAndDirect("", ""),
		environ: "TF_TOKEN_a_example=a TF_TOKEN_mirror_example=m"},
	{name: "implied mirror", held: "a.example/acme/widget", sources: both},
}

// TestAsTheToolsDo runs the real tools. Where an error makes us ask nobody, we still read the rest as the tools do.
func TestAsTheToolsDo(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "darwin" || runtime.GOOS == "windows" {
		t.Skip("the tools trust only the system's certificate store here")
	}
	for _, tool := range []provider.Tool{provider.Terraform, provider.OpenTofu} {
		t.Run(string(tool), func(t *testing.T) {
			t.Parallel()
			find := testtools.Terraform
			if tool == provider.OpenTofu {
				find = testtools.Tofu
			}
			program := find(t)
			for _, test := range realCases {
				t.Run(test.name, func(t *testing.T) {
					t.Parallel()
					compare(t, tool, program, test)
				})
			}
		})
	}
}

func compare(t *testing.T, tool provider.Tool, program string, test realCase) {
	home, work := t.TempDir(), t.TempDir()
	files := map[string]string{}
	for name, content := range test.files {
		files[filepath.Join(home, name)] = content
	}
	if test.rc != "" {
		files[filepath.Join(home, ".terraformrc")] = test.rc
	}
	if test.helper != "" {
		files[filepath.Join(home, ".terraform.d/plugins/terraform-credentials-x")] = "#!/bin/sh\n" + test.helper + "\n"
	}
	if test.held != "" {
		path := filepath.Join("terraform.d/plugins", test.held, "terraform-provider-widget_0.1.0_plan9_386.zip")
		files[filepath.Join(work, path)] = ""
	}
	environ := []string{"PATH=" + os.Getenv("PATH"), "HOME=" + home, "CHECKPOINT_DISABLE=1"}
	for pair := range strings.FieldsSeq(test.environ) {
		environ = append(environ, strings.ReplaceAll(pair, "{HOME}", home))
	}
	reg := registry.Start(t, "mirror.example")
	reg.Host("a.example").ServeAt("api.example", "/tf/")
	manifest := "terraform {\n  required_providers {\n"
	var wanted []provider.Address
	for i, source := range strings.Fields(cmp.Or(test.sources, "a.example/acme/widget")) {
		a := address(t, source, tool)
		reg.Host(a.DisplayHost()).Provider(a.Namespace+"/"+a.Type).Version("1.0.0", registry.Platforms("linux_amd64"))
		// A version that does not exist ends the run after the lists.
		manifest += fmt.Sprintf("    p%d = {\n      source  = %q\n      version = \"99.0.0\"\n    }\n", i, source)
		wanted = append(wanted, a)
	}
	files[filepath.Join(work, "main.tf")] = manifest + "  }\n}\n"
	for path, content := range files {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		testtools.WriteScript(t, path, content)
	}

	s := ThisSystem(environ)
	s.Stat = func(path string) (fs.FileInfo, error) {
		if !filepath.IsAbs(path) {
			path = filepath.Join(work, path)
		}
		return os.Stat(path)
	}
	c := Load(tool, s)
	if refused := c.Err(true) != nil; refused != test.refused {
		t.Errorf("refused: %t, want %t: %v", refused, test.refused, c.Errors)
	}
	methods := c.Implied(nil)
	if c.Installation != nil {
		methods = c.Installation.Methods
	} else if test.held != "" {
		methods = c.Implied([]provider.Address{address(t, test.held, tool)})
	}
	want := expect(c, methods, wanted, reg)
	command := exec.CommandContext(t.Context(), program, "init", "-no-color", "-input=false", "-backend=false")
	command.Dir, command.Env = work, append(environ, reg.Env()...)
	output, _ := command.CombinedOutput()
	got := map[string]bool{}
	for _, r := range reg.Select(registry.Filter{NotEndpoint: registry.EndpointConnect}) {
		token := "without token"
		switch {
		case r.AuthorizationOK:
			token = "with our token"
		case r.HasAuthorization && !test.emptyToken:
			token = "with another token"
		}
		got[r.Host+" "+r.Endpoint+" "+token] = true
	}
	if !maps.Equal(got, want) {
		t.Errorf("the tool asked %v, we say %v\n%s", got, want, output)
	}
}

// expect says from our reading of the configuration who is asked, and makes the registry know the tokens.
func expect(c *Config, methods []Method, wanted []provider.Address, reg *registry.Registry) map[string]bool {
	want := map[string]bool{}
	ask := func(host, asked, endpoint string) {
		token, err := c.Token(context.Background(), host)
		switch {
		case token.Reveal() != "":
			reg.Host(asked).ExpectAuth(registry.Auth{Token: token.Reveal()})
			want[asked+" "+endpoint+" with our token"] = true
		case err == nil || endpoint == registry.EndpointDiscovery: // which is asked even if the helper fails (R-DISC-3)
			want[asked+" "+endpoint+" without token"] = true
		}
	}
	for _, a := range wanted {
		for _, m := range methods {
			switch {
			case !m.Admits(a):
			case m.Kind == NetworkMirror:
				ask(m.URL.Host, m.URL.Host, registry.EndpointOther)
			case m.Kind == Direct && c.Hosts[a.Host].Services == nil:
				ask(a.Host, a.Host, registry.EndpointDiscovery)
				ask(a.Host, a.Host, registry.EndpointVersions)
			case m.Kind == Direct:
				service, _ := c.Hosts[a.Host].Services["providers.v1"].(string)
				if base, err := url.Parse(service); service != "" && err == nil {
					ask(a.Host, cmp.Or(base.Host, a.Host), registry.EndpointVersions)
				}
			}
		}
	}
	return want
}
