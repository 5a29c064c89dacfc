// Package starlark_test tests the module's .bzl files without Bazel.
package starlark_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	"go.starlark.net/starlark"
	"rules_tf_mirror/tests/starlark/fakebazel"
)

const (
	moduleRoot   = "../.."
	extensionID  = "@@rules_tf_mirror+//tf:extensions.bzl%tf_repositories"
	helperLabel  = "@@rules_tf_mirror++tfmirror+tfmirror_host//:anchor"
	helperFile   = "/output_base/external/tfmirror_host/tfmirror"
	lockfile     = "/ws/MODULE.bazel.lock"
	acmeKey      = "0123456789ABCDEF0123456789ABCDEF01234567"
	otherKey     = "89ABCDEF0123456789ABCDEF0123456789ABCDEF"
	randomSource = "registry.terraform.io/hashicorp/random"
	widgetSource = "registry.acme.dev/acme/widget"
)

var linux = fakebazel.Host{Name: "linux", Arch: "amd64"}

type (
	m = map[string]any
	l = []any
)

func sha(digit string) string { return strings.Repeat(digit, 64) }

// call calls a function of a file below //tf/private.
func call(t *testing.T, file, function string, args ...any) any {
	t.Helper()
	result, err := try(file, function, args...)
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func try(file, function string, args ...any) (any, error) {
	i := fakebazel.NewInterpreter(moduleRoot)
	globals, err := i.Load("//" + path.Dir("tf/private/"+file) + ":" + path.Base(file))
	if err != nil {
		return nil, err
	}
	return i.Call(globals[function], args...)
}

func same(t *testing.T, what string, want, got any) {
	t.Helper()
	if diff := gocmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

// fails checks that an error has some words.
func fails(t *testing.T, err error, words ...string) {
	t.Helper()
	for _, word := range words {
		if err == nil || !strings.Contains(err.Error(), word) {
			t.Errorf("got error %v, want one with %q", err, word)
		}
	}
}

// evaluation is one evaluation of the extension.
type evaluation struct {
	hasShell bool     // otherwise messages go to print
	said     []string // the messages that the shell has printed

	t       *testing.T
	tag     m                  // the root module's tf.download
	modules []fakebazel.Module // instead of tag
	facts   m                  // recorded ones
	noFacts bool               // a Bazel without facts
	host    fakebazel.Host     // default: linux
	environ m                  // instead of the default variables
	files   fakebazel.Files
	labels  map[string]string
	helper  func(request m) m                        // answers requests; nil: the helper must not be started
	tools   func(request m, files fakebazel.Files) m // the same for requests about tools
	remote  func(request m) m                        // the same for requests about remote modules
	serve   func(url string) (string, bool)          // plays the downloader
	parses  bool                                     // the helper may be started to parse, even if it may not resolve

	interpreter *fakebazel.Interpreter
	ctx         *fakebazel.ModuleContext
	requests    []m
}

func (e *evaluation) run() *evaluation {
	e.t.Helper()
	if err := e.try(); err != nil {
		e.t.Fatal(err)
	}
	return e
}

func (e *evaluation) try() error {
	e.interpreter = fakebazel.NewInterpreter(moduleRoot)
	globals, err := e.interpreter.Load("//tf:extensions.bzl")
	if err != nil {
		return err
	}
	extension := globals["tf_repositories"].(*fakebazel.Definition)
	if e.modules == nil {
		e.modules = []fakebazel.Module{{Name: "ws", Root: true, Tags: map[string][]m{"download": {e.tag}}}}
	}
	if e.host.Name == "" {
		e.host = linux
	}
	if e.ctx, err = fakebazel.NewModuleContext(extension, e.modules, e.host); err != nil {
		return err
	}
	if e.noFacts {
		delete(e.ctx.Members, "facts")
	}
	if e.environ != nil {
		e.ctx.Members["os"] = fakebazel.ToStarlark(fakebazel.Struct{"name": e.host.Name, "arch": e.host.Arch, "environ": e.environ})
	}
	e.ctx.Files["/output_base/DO_NOT_BUILD_HERE"] = "/ws\n"
	if e.facts != nil {
		text, _ := json.Marshal(m{"facts": m{extensionID: e.facts}})
		e.ctx.Files[lockfile] = string(text)
	}
	maps.Copy(e.ctx.Files, e.files)
	maps.Copy(e.ctx.Labels, e.labels)
	e.ctx.Serve = e.serve
	if e.helper != nil || e.tools != nil || e.remote != nil || e.parses {
		e.ctx.Labels[helperLabel] = helperFile
		e.ctx.Exec = e.exec
	}
	if e.hasShell {
		e.ctx.Which["sh"] = "/bin/sh"
	}
	_, err = e.interpreter.Call(extension.Args["implementation"], e.ctx)
	return err
}

// exec plays `tfmirror resolve`, `tfmirror tool` and `tfmirror module`.
func (e *evaluation) exec(argv []string) (int, string) {
	if argv[0] == "/bin/sh" {
		e.said = append(e.said, argv[3])
		return 0, ""
	}
	if argv[1] == "parse" {
		return e.parse()
	}
	more := map[string][]string{
		"module":  {"--archives", "modules"},
		"resolve": nil,
		"tool":    {"--files", "tools"},
	}
	if !e.noFacts {
		more[argv[1]] = append(more[argv[1]], "--lockfile", lockfile, "--extension", extensionID)
	}
	command := argv[1]
	want := append([]string{helperFile, command, "--request", "request.json", "--response", "response.json"}, more[command]...)
	if !slices.Equal(argv, want) {
		return 2, fmt.Sprintf("got %v, want %v", argv, want)
	}
	var request m
	if err := json.Unmarshal([]byte(e.ctx.Files[e.ctx.Dir+"/request.json"]), &request); err != nil {
		return 2, err.Error()
	}
	var answer m
	switch command {
	case "tool":
		answer = e.tools(request, e.ctx.Files)
	case "module":
		answer = e.remote(request)
	default:
		answer = e.helper(request)
	}
	if command != "tool" {
		e.requests = append(e.requests, request)
	}
	response, _ := json.Marshal(answer)
	e.ctx.Files[e.ctx.Dir+"/response.json"] = string(response)
	return 0, ""
}

func (e *evaluation) newFacts() m {
	facts, _ := e.ctx.Metadata["facts"].(m)
	return facts
}

// packages returns the attributes of repositories by "<type> <version> <platform>".
func (e *evaluation) packages() map[string]fakebazel.Struct {
	found := map[string]fakebazel.Struct{}
	for _, repo := range e.interpreter.Declared {
		if strings.HasSuffix(repo.Name, "_zip") { // see TestArchiveRepositories
			continue
		}
		if source, ok := repo.Attrs["source"].(string); ok {
			name := source[strings.LastIndex(source, "/")+1:]
			found[fmt.Sprintf("%s %s %s", name, repo.Attrs["version"], repo.Attrs["platform"])] = repo.Attrs
		} else if repo.Name != "tf_toolchains" {
			found[repo.Name] = repo.Attrs
		}
	}
	return found
}

// errors returns why packages cannot be had, sorted.
func (e *evaluation) errors() []string {
	var texts []string
	for _, pkg := range e.hub()["packages"].(l) {
		if text := pkg.(m)["error"].(string); text != "" {
			texts = append(texts, text)
		}
	}
	return slices.Sorted(slices.Values(texts))
}

// hub returns the description that the hub was declared with.
func (e *evaluation) hub() m {
	e.t.Helper()
	hub := e.interpreter.Declared[len(e.interpreter.Declared)-1]
	var description m
	if err := json.Unmarshal(
		[]byte(hub.Attrs["description"].(string)),
		&description,
	); err != nil ||
		hub.Name != "tf_toolchains" {
		e.t.Fatalf("%s: %v", hub.Name, err)
	}
	return description
}

// registry plays the helper: it answers for every provider, unless errors or missing names it.
type registry struct {
	digit   string            // of the packages' hashes
	newest  string            // what a constraint selects
	errors  map[string]string // by "<source>", or by "<source> <platform>" for one package
	missing map[string]bool   // by "<source> <platform>"
	tier    string            // default: community
}

func (r registry) answer(request m) m {
	facts, providers := m{}, l{}
	for _, p := range request["providers"].(l) {
		entry := p.(m)
		source := entry["source"].(string)
		constraint, _ := entry["version"].(string)
		answer := m{"source": source, "constraint": constraint, "version": "", "packages": m{}, "error": nil}
		providers = append(providers, answer)
		if message, ok := r.errors[source]; ok {
			answer["error"] = m{"kind": "network", "message": message}
			continue
		}
		version := constraint + ".0.0"[2*strings.Count(constraint, "."):]
		if constraint == "" || constraint[0] < '0' || constraint[0] > '9' {
			version = r.newest
			facts["resolve/"+source+"/"+cmp.Or(constraint, "latest")] = m{"version": version}
		}
		answer["version"] = version
		zh := m{}
		for _, q := range request["platforms"].(l) {
			platform := q.(string)
			key := "package/" + source + "/" + version + "/" + platform
			switch message := r.errors[source+" "+platform]; {
			case message != "":
				answer["packages"].(m)[platform] = m{"error": m{"kind": "response", "message": message}}
			case r.missing[source+" "+platform]:
				facts[key] = m{"unavailable": true}
			default:
				facts[key] = packageFact(r.digit, platform)
				zh[platform] = sha(r.digit)
			}
		}
		tier, signer := r.tier, ""
		if tier == "" {
			tier, signer = "community", acmeKey
		}
		facts["verified/"+source+"/"+version] = m{"zh": zh, "other": l{}, "signer": signer, "tier": tier}
		facts["signer/"+source] = m{"fingerprints": l{signer}, "tier": tier}
	}
	return m{"schema": 1, "facts": facts, "providers": providers, "warnings": l{}}
}

func packageFact(digit, platform string) m {
	return m{
		"download_url": "https://releases.example/" + platform + ".zip",
		"filename":     platform + ".zip",
		"sha256":       sha(digit),
	}
}

// recorded returns all facts about one version of a source on linux_amd64 and windows_amd64, signed by acmeKey.
func recorded(source, version string) m {
	request := m{"providers": l{m{"source": source, "version": version}}, "platforms": l{"linux_amd64", "windows_amd64"}}
	return registry{digit: "a"}.answer(request)["facts"].(m)
}

// recordedTool returns all facts about a version of terraform on linux_amd64 and windows_amd64.
func recordedTool(version string) m {
	facts := m{}
	for _, platform := range []string{"linux_amd64", "windows_amd64"} {
		facts["tool/terraform/"+version+"/"+platform] = m{
			"download_url": "https://releases.example/" + platform, "sha256": sha("c"), "tier": "official",
		}
	}
	return facts
}

// method is a function of a context that a test plays.
func method(name string, f func(args l, kwargs m) any) *starlark.Builtin {
	return starlark.NewBuiltin(
		name,
		func(_ *starlark.Thread, _ *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
			named := m{}
			for _, pair := range kwargs {
				named[string(pair[0].(starlark.String))] = fakebazel.ToGo(pair[1])
			}
			return fakebazel.ToStarlark(f(fakebazel.ToGo(args).(l), named)), nil
		},
	)
}
