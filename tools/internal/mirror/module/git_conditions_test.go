package module_test

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/support/debuglog/debuglogtest"
)

const (
	companyHost, otherHost = "git.acme.dev", "git.other.dev"
	companyModule          = "git::https://" + companyHost + "/net.git?ref=v1"

	inCompany   = "gitdir:~/company/"
	fromCompany = "hasconfig:remote.*.url:https://" + companyHost + "/**"
	fromOther   = "hasconfig:remote.*.url:https://" + otherHost + "/**"
)

func includeIf(condition, file string) string {
	return fmt.Sprintf("[includeIf %q]\npath = %s\n", condition, file)
}

func submodule(name, path, url string) string {
	return fmt.Sprintf("[submodule %q]\npath = %s\nurl = %s\n", name, path, url)
}

func header(name string) string { return "[http]\nextraHeader = X-" + name + ": s3cret\n" }

func credentialHelper(password string) string {
	return "[credential]\nhelper = \"!f() { echo username=ci; echo password=" + password + "; }; f\"\n"
}

func writeHome(w *moduletest.World, files map[string]string) {
	for name, text := range files {
		must(w, os.WriteFile(filepath.Join(os.Getenv("HOME"), name), []byte(text), 0o644))
	}
}

// companyCheckout publishes companyModule, with submodules on both hosts, and returns the workspace ~/company/infra. That is a linked
// worktree of ~/private, on the branch deploy, and its repository has a remote and a header of its own.
func companyCheckout(w *moduletest.World) string {
	files := registry.Files{"main.tf": "", "a.up": "text", ".gitattributes": "*.up filter=up\n"}
	files["part/"] = w.Host(otherHost).Repository("inner").Commit(files)
	files[".gitmodules"] = submodule("part", "part", "../inner.git")
	files["part/"] = w.Host(otherHost).Repository("part").Commit(files)
	files["*/"] = w.Host(companyHost).Repository("first").Commit(registry.Files{"main.tf": ""})
	files["skipped/"] = files["*/"]
	files[".gitmodules"] = submodule("overridden", "part", "../first.git") + submodule("part", "part", "https://"+otherHost+"/part.git") +
		submodule("first", "*", "../first.git") + submodule("skipped", "skipped", "../absent.git") + "update = none\n"
	repository := w.Host(companyHost).Repository("net")
	repository.Tag("v1", repository.Commit(files))
	home := os.Getenv("HOME")
	run(w, home, "git", "clone", "--config", "http.extraHeader=X-Checkout: s3cret", repository.URL(), "private")
	run(w, home, "git", "-C", "private", "worktree", "add", "-b", "deploy", "../company/infra")
	workspace := filepath.Join(home, "company", "infra")
	w.Setenv("BUILD_WORKSPACE_DIRECTORY", workspace)
	return workspace
}

// loginsAt returns the headers of these tests that a host has received.
func loginsAt(w *moduletest.World, host string) string {
	names := map[string]bool{}
	for _, request := range w.Select(registry.Filter{Host: host, Endpoint: registry.EndpointGit}) {
		for _, name := range request.Headers {
			if short, isOurs := strings.CutPrefix(name, "X-"); isOurs || name == "Authorization" {
				names[short] = true
			}
		}
	}
	return strings.Join(slices.Sorted(maps.Keys(names)), " ")
}

func needHasConfig(t *testing.T) {
	var major, minor int
	_, _ = fmt.Sscanf(run(t, ".", "git", "version"), "git version %d.%d", &major, &minor)
	if major == 2 && minor < 36 {
		t.Skip("hasconfig needs Git 2.36")
	}
}

func TestConditionalIncludes(t *testing.T) {
	testtools.Long(t)
	needHasConfig(t)
	w := moduletest.New(t, provider.Terraform)
	workspace := companyCheckout(w)
	want := w.Package(companyModule)
	writeHome(w, map[string]string{
		"company/infra/main.tf": moduletest.Call("net", companyModule, ""),

		"a": header("A"), "b": header("B"), "c": header("C"),
		"reset":   "[http]\nextraHeader =\n" + header("B"),
		"by-url":  includeIf(fromCompany, "a") + includeIf(fromOther, "~/b"),
		"by-tmp":  includeIf("gitdir:temporary/", "a"),
		"email":   "[user]\nemail = a@acme.dev\n",
		"by-dir":  includeIf(inCompany, "c"),
		"helper":  credentialHelper("s3cret"),
		"rewrite": "[url \"https://ci:s3cret@" + companyHost + "/\"]\ninsteadOf = https://" + companyHost + "/\n",
		"files":   "[filter \"up\"]\nsmudge = tr a-z A-Z\n[submodule \"part\"]\nupdate = none\n" + configuredHook,
	})
	temporary := filepath.Join(t.TempDir(), "temporary")
	must(t, os.Mkdir(temporary, 0o755))
	t.Setenv("TMPDIR", temporary)
	login := registry.Auth{User: "ci", Password: "s3cret"}
	for name, c := range map[string]struct {
		config         string
		required       registry.Auth
		company, other string // the headers that each host gets
	}{
		"no condition": {config: header("A"), company: "A", other: "A"},
		"order":        {config: header("A") + includeIf(inCompany, "reset") + header("C"), company: "B C", other: "B C"},
		"the workspace's repository": {
			config: includeIf("gitdir:~/private/", "a") + includeIf("onbranch:deploy", "b") + includeIf(fromCompany, "c"), company: "C",
		},
		"our directories": {
			config: includeIf("gitdir:temporary/", "a") + includeIf("gitdir:~/private/", "b") + includeIf(inCompany, "c"), company: "C", other: "C",
		},
		"TMPDIR, nested": {config: includeIf(inCompany, "by-tmp")},
		"a helper that reads the global file": {
			config: "stray = 1\n[my]\ntoken = s3cret\n" + includeIf("gitdir:~/", "email") + credentialHelper("$(git config --global my.token)") +
				includeIf(inCompany, "a"),
			required: login, company: "A Authorization", other: "A",
		},
		"nested":  {config: includeIf("gitdir/i:COMPANY/", "by-url") + includeIf(fromOther, "by-dir"), company: "A", other: "B C"},
		"helper":  {config: includeIf(inCompany, "helper") + credentialHelper("wrong"), required: login, company: "Authorization"},
		"rewrite": {config: includeIf(inCompany, "rewrite"), required: login, company: "Authorization"},
		"files":   {config: includeIf(inCompany, "files") + includeIf(fromCompany, "files") + includeIf(fromOther, "files")},
	} {
		configureGit(w, c.config)
		w.Host(companyHost).RequireAuth(c.required, registry.EndpointGit)
		checkLogins := func(t *testing.T) {
			if company, other := loginsAt(w, companyHost), loginsAt(w, otherHost); company != c.company || other != c.other {
				t.Errorf("%s: the hosts got %q and %q, want %q and %q", name, company, other, c.company, c.other)
			}
		}
		inRepository := func(o *module.Options) { o.Archives = filepath.Join(os.Getenv("HOME"), "private") }
		if got := w.Package(companyModule, moduletest.Again, inRepository); got != want {
			t.Errorf("%s: the package is %+v, want %+v", name, got, want)
		}
		checkLogins(t)
		t.Run(name+" in terraform", func(t *testing.T) {
			w.Reset()
			run(t, workspace, testtools.Terraform(t), "get", "-update")
			checkLogins(t)
		})
	}
}

// The workspace is read-only and behind a link. Each source takes other commands: a fetch, a whole clone, and a branch's history.
func TestConditionalKey(t *testing.T) {
	w := moduletest.New(t, provider.Terraform)
	workspace, link := companyCheckout(w), filepath.Join(t.TempDir(), "link")
	must(t, os.Symlink(workspace, link))
	must(t, os.Chmod(workspace, 0o555))
	t.Cleanup(func() { must(t, os.Chmod(workspace, 0o755)) })
	addProgram(w, "ssh", `echo "$1" >~/ssh-option
[ "$1" = -iwork-key ] || { echo "Permission denied" >&2; exit 255; }
case "$*" in *first.git*) exec git upload-pack ~/first.git ;; esac
exec git upload-pack ~/private`)
	run(t, os.Getenv("HOME"), "git", "clone", "--bare", "https://"+companyHost+"/first.git")
	writeHome(w, map[string]string{".gitconfig": includeIf(inCompany, "key"), "key": "[core]\nsshCommand = ssh -iwork-key\n"})
	const source = "git::ssh://git@" + companyHost + "/net"

	wantNoKey := func(why string) {
		w.Refuses(source, fact.Unauthorized, "", moduletest.Again)
		if option, _ := os.ReadFile(filepath.Join(os.Getenv("HOME"), "ssh-option")); string(option) != "-oBatchMode=yes\n" {
			t.Errorf("%s, ssh got %q", why, option)
		}
	}
	t.Setenv("BUILD_WORKSPACE_DIRECTORY", t.TempDir())
	wantNoKey("in another workspace")

	t.Setenv("BUILD_WORKSPACE_DIRECTORY", link)
	p := w.Package(source)
	run(t, os.Getenv("HOME"), "git", strings.Fields("-C private -c user.name=a -c user.email=a@acme.dev commit --allow-empty -m a")...)
	w.Package(source, moduletest.Again)
	install(w, source, p)
	w.Package(source + "?ref=" + p.Commit[:10])

	addProgram(w, "git", `[ "$3" != version ] || { echo git version 2.31.1; exit; }
PATH=${PATH#*:}
exec git "$@"`)
	wantNoKey("with Git 2.31")
}

// A killed run leaves its scratch directory, as one with Downloads does.
func TestConditionalSecretsStayInMemory(t *testing.T) {
	debuglogtest.Forbid(t, "s3cret")
	w := moduletest.New(t, provider.Terraform)
	companyCheckout(w)
	left := t.TempDir()
	writeHome(w, map[string]string{
		".gitconfig": "stray = 1\n" + includeIf(inCompany, "b") + header("A") + "[core]\neditor = \"\\\"a\\\\b\"\n" +
			"[filter \"up\"]\nsmudge = tr a-z A-Z\n[filter \"crypt\"]\nsmudge = openssl -k s3cret\n[hook \"a\"]\ncommand = notify s3cret\n" +
			"[submodule \"other\"]\nurl = https://s3cret@" + otherHost + "\n",
		"b": header("B"),
	})
	t.Setenv("GIT_TRACE", filepath.Join(left, "arguments"))
	t.Setenv("TMPDIR", left)
	w.Package(companyModule, func(o *module.Options) { o.Archives, o.Downloads = left, &module.Downloads{} })
	filtered := 0
	must(t, filepath.WalkDir(left, func(path string, _ os.DirEntry, err error) error {
		text, _ := os.ReadFile(path)
		if strings.Contains(string(text), "s3cret") {
			t.Errorf("%s has the secret", path)
		}
		if string(text) == "TEXT" {
			filtered++
		}
		return err
	}))
	if got := loginsAt(w, companyHost); got != "A B" || filtered != 3 {
		t.Errorf("the host got %q, and the unconditional filter has changed %d files", got, filtered)
	}
}

func TestConditionalIncludesInLFS(t *testing.T) {
	needProgram(t, "git-lfs")
	needHasConfig(t)
	w := moduletest.New(t, provider.Terraform)
	workspace := companyCheckout(w)
	guarded := func(wanted, unwanted string) registry.Files {
		files := lfsFiles(t, wanted)
		_, address, _ := strings.Cut(strings.TrimSpace(files[".lfsconfig"]), "url = ")
		target, err := url.Parse(address)
		must(t, err)
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get(wanted) == "" || r.Header.Get(unwanted) != "" {
				t.Errorf("the server for %s got %v", wanted, r.Header)
			}
			httputil.NewSingleHostReverseProxy(target).ServeHTTP(w, r)
		}))
		t.Cleanup(server.Close)
		files[".lfsconfig"] = "[lfs]\nurl = " + server.URL + "\n"
		return files
	}
	files := guarded("X-A", "X-B")
	files["fn/"] = w.Host(otherHost).Repository("fn").Commit(guarded("X-B", "X-A"))
	files[".gitmodules"] = submodule("fn", "fn", "https://"+otherHost+"/fn.git")
	repository := w.Host(companyHost).Repository("net")
	repository.Tag("v1", repository.Commit(files))
	writeHome(w, map[string]string{
		".gitconfig": "[filter \"lfs\"]\nprocess = git-lfs filter-process\nrequired = true\n" + includeIf(inCompany, "by-url"),
		"by-url":     includeIf(fromCompany, "a") + includeIf(fromOther, "b"), "a": header("A"), "b": header("B"),

		"company/infra/main.tf": moduletest.Call("net", companyModule, ""),
	})
	w.Package(companyModule)
	run(t, workspace, w.Program(), "get")
}
