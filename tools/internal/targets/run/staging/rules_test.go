package staging_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

const acme = "registry.acme.dev"

// Each rule of the module protocol that this project implements. docs/contributing/protocol.md has their texts.
func TestModuleRules(t *testing.T) {
	const git = "git::https://github.com/o/r.git"
	files := registry.Files{"main.tf": "", "modules/a/main.tf": ""}
	net := acme + "/acme/net/aws"
	publish := func(w *moduletest.World, versions ...string) *registry.Host {
		for _, version := range versions {
			w.Host(acme).Module("acme/net/aws").Version(version, "").Archive(files.TarGz(), time.Minute)
		}
		return w.Host(acme)
	}
	for _, rule := range []struct {
		name  string
		check func(w *moduletest.World)
	}{
		{"R-MOD-1", func(w *moduletest.World) { // a missing slash is added
			publish(w, "1.0.0").SetDiscovery(0, "application/json", `{"modules.v1": "/v1/modules"}`)
			w.Package(net)
			w.Host("none.acme.dev")
			w.Refuses("none.acme.dev/acme/net/aws", fact.NoRegistry, "offers no module registry")
		}},
		{"R-MOD-2", func(w *moduletest.World) { // the first module counts
			publish(w, "1.0.0", "2.0.0").Fail(registry.EndpointModuleVersions, registry.Fault{Body: []byte(
				`{"modules": [{"versions": [{"version": "1.0.0"}]}, {"versions": [{"version": "2.0.0"}]}]}`)})
			wantVersion(w, net, "1.0.0")
		}},
		{"R-MOD-3", func(w *moduletest.World) {
			publish(w, "1.0.0")
			w.Package(net)
			wantPath(w, registry.EndpointModuleDownload, "/v1/modules/acme/net/aws/1.0.0/download")
		}},
		{"R-MOD-4", func(w *moduletest.World) { // the archive is asked for without token and version
			publish(w, "1.0.0").RequireToken("letmein")
			w.Refuses(net, fact.Unauthorized, "TF_TOKEN_registry_acme_dev")
			w.Environ = []string{"TF_TOKEN_registry_acme_dev=letmein"}
			w.Package(net)
			for _, r := range w.Requests() {
				isRegistry := r.Endpoint == registry.EndpointModuleVersions || r.Endpoint == registry.EndpointModuleDownload
				if r.Endpoint == registry.EndpointModuleArchive && (r.HasAuthorization || r.TerraformVersion != "") ||
					isRegistry && (!r.AuthorizationOK || r.TerraformVersion == "") {
					w.Errorf("%+v", r)
				}
			}
		}},
		{"R-MOD-6", func(w *moduletest.World) { // only tofu reads a location in the body
			link := w.Host("files.acme.dev").File("/net.zip", files.Zip())
			w.Host(acme).Module("acme/net/aws").Version("1.0.0", "").JSON(link)
			w.Refuses(net, fact.BadResponse, "without a module location")
			w.Tool = provider.OpenTofu
			w.Package(net)
		}},
		{"R-MOD-8", refuses("a local path", "./net", "..")},
		{"R-MOD-8", refuses("not a local path", "modules/x")},
		{"R-MOD-9", func(w *moduletest.World) {
			publish(w, "1.0.0")
			wantRecords(w, map[string]string{
				"live/main.tf": moduletest.Call("a", ".//b/../a/", ""), "live/a/x.tf": moduletest.Call("net", net, ""),
			}, "a ./a  a", "a.net "+net+" 1.0.0 .terraform/modules/a.net")
		}},
		{"R-MOD-10", func(w *moduletest.World) {
			w.Refuses("git::https://h.dev/r ~> 1.0", fact.BadAddress, "version applies only to registry modules")
		}},
		{"R-MOD-11", normalizes("Acme/x/aws", "registry.terraform.io/Acme/x/aws")},
		{"R-MOD-11", refuses("not a local path", "acme/x/AWS")},
		{"R-MOD-12", normalizes("Registry.Acme.dev/acme/x/aws//a/../b", "registry.acme.dev/acme/x/aws//b")},
		{"R-MOD-12", normalizes("gitlab.com/group/project/sub", "gitlab.com/group/project/sub")},
		{"R-MOD-12", refuses("after the hostname", "gitlab.com/group/project")},
		{"R-MOD-12", refuses("not a local path", "acme/x/aws?ref=1")},
		{"R-MOD-13", normalizes("https://h.dev/x.zip//a/../b?k=1", "https://h.dev/x.zip//b?k=1")},
		{"R-MOD-13", normalizes("https://h.dev/x.zip//?v=1", "https://h.dev/x.zip?v=1")},
		{"R-MOD-13", refuses("outside", "https://h.dev/x.zip//../b")},
		{"R-MOD-14", normalizes("github.com/o/r", git)},
		{"R-MOD-14", normalizes("github.com/o/r.git", git)},
		{"R-MOD-14", normalizes("github.com/o/r/a/b?ref=v1", git+"//a/b?ref=v1")},
		{"R-MOD-14", normalizes("github.com/o/r//a/b?ref=v1", git+"//a/b?ref=v1")},
		{"R-MOD-14", normalizes("bitbucket.org/o/r", "git::https://bitbucket.org/o/r.git")},
		{"R-MOD-14", normalizes("git@h.dev:o/r.git//a?ref=v1&depth=1", "git::ssh://git@h.dev/o/r.git//a?depth=1&ref=v1")},
		{"R-MOD-14", normalizes("git::https://h.dev/o/r?ref=v1&depth=1", "git::https://h.dev/o/r?ref=v1&depth=1")},
		{"R-MOD-15", refuses("not a local path", "Github.com/o/r")},
		{"R-MOD-16", refuses("unsupported s", "GIT::https://h.dev/r", "ssh://git@h.dev/r", "zip::https://h.dev/r")},
		{"R-MOD-16", func(w *moduletest.World) {
			w.Refuses(w.Host("github.com").Repository("o/r").URL(), fact.NotFound, "git::")
		}},
		{"R-MOD-17", func(w *moduletest.World) { // branch, tag, commit, and without ref the default branch
			repository := w.Host("github.com").Repository("o/r")
			first := repository.Commit(files)
			repository.Tag("v1", first)
			last := repository.Commit(registry.Files{"main.tf": "# last"})
			for ref, want := range map[string]string{"": last, "?ref=v1": first, "?ref=main": last, "?ref=" + first: first} {
				if p := w.Package("github.com/o/r" + ref); p.Commit != want {
					w.Errorf("%q is commit %s, want %s", ref, p.Commit, want)
				}
			}
		}},
		{"R-MOD-17", refuses("contains credentials", "git::https://h.dev/r?sshkey=abc", "git::https://u:pw@h.dev/r",
			"git::https://ghp_token@h.dev/r", "https://h.dev/x.zip?auth=abc", "https://h.dev/x.zip?pwd=abc")},
		{"R-MOD-18", func(w *moduletest.World) {
			host := w.Host("files.acme.dev")
			good := host.File("/net", files.TarGz()) + "?archive=tgz&checksum="
			w.Refuses(good+"sha256:"+strings.Repeat("a", 64), fact.WrongChecksum, "the source specifies "+strings.Repeat("a", 64))
			w.Package(host.File("/net.zip", files.Zip()))
		}},
		{"R-MOD-18", func(w *moduletest.World) {
			w.Refuses(w.Host("h.dev").File("/x.zip", files.Zip())+"?archive=false", fact.BadResponse, "?archive=zip")
		}},
		{"R-MOD-19", refuses("contains credentials", "s3::https://h.dev/b/k.zip?aws_access_key_id=a&aws_access_key_secret=b")},
		{"R-MOD-20", refuses("absolute paths", "/abs/mod")},
		{"R-MOD-24", func(w *moduletest.World) { // any case, and anything behind the answer
			host := publish(w, "1.0.0")
			for body, words := range map[string]string{
				`{"MODULES": [{"Versions": [{"VERSION": "1.0.0"}]}]} x`: "", `{"modules": []}`: "no module",
				`{"modules": [{}]}`: "no version is listed", `{"modules": [{"versions": [{"version": "1.0.0-a"}]}]}`: "only prereleases",
			} {
				host.Fail(registry.EndpointModuleVersions, registry.Fault{Body: []byte(body)})
				if w.Facts = (fact.Facts{}); words == "" {
					w.Package(net)
				} else if err := w.Resolve([]string{net}).Answers[0].Err; err == nil || !strings.Contains(err.Error(), words) {
					w.Errorf("%s: %v, want %q", body, err, words)
				}
			}
			host.Recover()
			w.Refuses(acme+"/acme/gone/aws", fact.NotFound, "not found in the registry")
		}},
		{"R-MOD-25", selects("", "2.1.0", "v1.3.0", "2.1", "latest", " 9.0.0", "9.0.0_1")},
		{"R-MOD-26", selects("~> 1", "3.0.0", "1.0", "2.1", "3.0")},
		{"R-MOD-26", selects("v1.2.0", "1.2.0", "1.2.0", "3.0")},
		{"R-MOD-26", selects("1.2.3.4", "1.2.3.4", "1.2.3", "1.2.3.4")},
		{"R-MOD-26", selects("1.0.0+c", "1.0.0+b", "1.0.0+b", "1.0.0", "1.0.0+c")},
		{"R-MOD-27", selects("2.0.0-beta1", "2.0.0-beta1", "1.0.0", "2.0.0-beta1")},
		{"R-MOD-27", selects("= 2.0.0-beta1", "", "1.0.0", "2.0.0-beta1")},
		{"R-MOD-27", selects(">= 1.0.0, 2.0.0-beta1", "", "1.0.0", "2.0.0-beta1")},
		{"R-MOD-28", func(w *moduletest.World) { // here nothing is downloaded
			publish(w, "1.0.0")
			w.Refuses(net+" latest", fact.BadConstraint, `invalid version constraint "latest"`)
		}},
		{"R-MOD-29", func(w *moduletest.World) { // each question once
			publish(w, "1.0.0", "2.0.0")
			w.Resolve([]string{net + " ~> 1.0", net + " < 2", net + "//modules/a 1.0.0", net})
			want := map[string]int{
				registry.EndpointModuleVersions: 1, registry.EndpointModuleDownload: 2, registry.EndpointModuleArchive: 2,
				registry.EndpointDiscovery: 1,
			}
			got := w.Counts()
			if delete(got, registry.EndpointConnect); !maps.Equal(got, want) {
				w.Errorf("requests %v, want %v", got, want)
			}
		}},
		{"R-MOD-30", func(w *moduletest.World) { // of a redirect the last answer counts
			host := publish(w, "1.0.0").Forward("/moved/", acme)
			host.FailNext(registry.EndpointModuleDownload, 1, registry.Fault{
				Redirect: "/moved{path}", Header: http.Header{"X-Terraform-Get": {"https://wrong.acme.dev/x.zip"}},
			})
			w.Package(net)
		}},
		{"R-MOD-31", func(w *moduletest.World) {
			host := w.Host(acme)
			host.File("/v1/files/net.zip", files.Zip())
			for location, words := range map[string]string{
				"/v1/files/net.zip": "", "../../../../../files/net.zip": "", "file:///etc": "unusable module source",
				"acme/other/aws": "another registry address",
			} {
				host.Module("acme/net/aws").Version("1.0.0", location)
				if w.Facts = (fact.Facts{}); words == "" {
					w.Package(net)
				} else {
					w.Refuses(net, fact.BadResponse, words)
				}
			}
		}},
		{"R-MOD-32", func(w *moduletest.World) { // folders add up
			link := w.Host("files.acme.dev").File("/net.zip", files.Zip())
			w.Host(acme).Module("acme/net/aws").Version("1.0.0", link+"//modules")
			wantRecords(w, map[string]string{"live/main.tf": moduletest.Call("net", net+"//a", "")},
				"net "+net+"//a 1.0.0 .terraform/modules/net/modules/a")
		}},
		{"R-MOD-33", func(w *moduletest.World) { // a registry that names commits pins them itself
			repository := w.Host("github.com").Repository("o/r")
			commit := repository.Commit(files)
			w.Host(acme).Module("acme/net/aws").Version("1.0.0", git+"?ref="+commit)
			repository.Commit(registry.Files{"main.tf": "# later"})
			if p := w.Package(net); p.Commit != commit {
				w.Errorf("commit %s, want %s", p.Commit, commit)
			}
		}},
		{"R-MOD-35", func(w *moduletest.World) { // the secret of a link is nowhere, and the link is new each time
			publish(w, "1.0.0")
			p := w.Package(net)
			w.ExpireURLs()
			if _, err := module.Fetch(w.Context(), w.Source, w.Tool, net+"/1.0.0", p, w.TempDir()); err != nil {
				w.Error(err)
			}
			text, _ := json.Marshal(w.Facts)
			for _, secret := range w.Secrets() {
				if strings.Contains(string(text), secret) {
					w.Errorf("a secret was recorded: %s", text)
				}
			}
		}},
		{"R-MOD-37", func(w *moduletest.World) { // and 41, 43, 44: everything is recorded, relative to the root module
			publish(w, "1.0.0")
			wantRecords(w, map[string]string{
				"live/main.tf": moduletest.Call("b", "../b", "") + moduletest.Call("a", net, "~> 1.0"),
				"b/main.tf":    moduletest.Call("a", net, ""),
			}, "a "+net+" 1.0.0 .terraform/modules/a", "b ../b  ../b", "b.a "+net+" 1.0.0 .terraform/modules/b.a")
		}},
		{"R-MOD-41", func(w *moduletest.World) { // local modules too, or init forgets what they call
			publish(w, "1.0.0")
			wantRecords(w, map[string]string{
				"live/main.tf": moduletest.Call("a", "./a", ""), "live/a/x.tf": moduletest.Call("b", "../b", "") + moduletest.Call("net", net, ""),
				"live/b/x.tf": "",
			}, "a ./a  a", "a.b ../b  b", "a.net "+net+" 1.0.0 .terraform/modules/a.net")
		}},
		{"R-MOD-46", func(w *moduletest.World) { // init writes to the file, so it is no link to that of another run
			publish(w, "1.0.0")
			live, problem := layOut(w, map[string]string{"live/main.tf": moduletest.Call("net", net, "")}, net)
			info, err := os.Lstat(filepath.Join(live, stage.DataFolder, stage.ModulesFile))
			if problem != "" || err != nil || !info.Mode().IsRegular() || info.Mode()&0o200 == 0 {
				w.Errorf("%v, %v, %s", info, err, problem)
			}
		}},
		{"R-MOD-51", func(w *moduletest.World) {
			for host, archive := range map[string]string{"github.com": "/archive/%s.tar.gz", "bitbucket.org": "/get/%s.tar.gz"} {
				commit := w.Host(host).Repository("o/r").Commit(files)
				p := w.Package("git::https://" + host + "/o/r.git")
				if want := "https://" + host + "/o/r" + fmt.Sprintf(archive, commit); p.DownloadURL != want || p.StripPrefix == "" {
					w.Errorf("%+v, want %s", p, want)
				}
			}
		}},
		{"R-MOD-55", func(w *moduletest.World) { // one hash for all kinds of archives
			w.Host("github.com").Repository("o/r").Commit(files)
			want := w.Package(git).Content
			host := w.Host("files.acme.dev")
			for name, archive := range map[string][]byte{"/x.zip": files.Zip(), "/x.tar.gz": files.TarGz()} {
				if p := w.Package(host.File(name, archive)); p.Content != want {
					w.Errorf("%s has %s, want %s", name, p.Content, want)
				}
			}
		}},
		{"R-MOD-56", func(w *moduletest.World) { // links in a package, also such as lead nowhere or round in circles
			repository := w.Host("github.com").Repository("o/r")
			repository.Commit(registry.Files{
				"main.tf": "", "more.tf@": "main.tf", "gone@": "nowhere", "a/b/top@": "../..", "c@": "a", "host@": "/etc/none",
			})
			live, problem := layOut(w, map[string]string{"live/main.tf": moduletest.Call("r", "github.com/o/r", "")}, "github.com/o/r")
			if _, err := os.Stat(filepath.Join(live, ".terraform/modules/r/more.tf")); problem != "" || err != nil {
				w.Errorf("problem %q, %v", problem, err)
			}
		}},
		{"R-MOD-48", func(w *moduletest.World) { // what is missing is named, since init would go to the network
			_, problem := layOut(w, map[string]string{"live/main.tf": "\n" + moduletest.Call("net", net, "~> 1.0")})
			if want := `tf.module(source = "` + net + `", version = "~> 1.0")`; !strings.Contains(problem, "main.tf:2: module.net") ||
				!strings.Contains(problem, want) {
				w.Errorf("%s\nlacks %s", problem, want)
			}
		}},
		{"R-MOD-49", func(w *moduletest.World) {
			publish(w, "1.0.0")
			wantRecords(w, map[string]string{
				"live/main.tf":               "",
				"live/tests/unit.tftest.hcl": "run \"setup\" {\n  module {\n    source = \"" + net + "\"\n  }\n}\n",
			}, "test.tests.unit.setup "+net+" 1.0.0 .terraform/modules/test.tests.unit.setup")
		}},
		{"R-MOD-52", func(w *moduletest.World) { // where the archive is not the commit, git serves it
			repository := w.Host("github.com").Repository("o/r")
			repository.Commit(registry.Files{"main.tf": "", ".gitattributes": "main.tf export-ignore\n"})
			live, problem := layOut(w, map[string]string{"live/main.tf": moduletest.Call("r", "github.com/o/r", "")}, "github.com/o/r")
			if _, err := os.Stat(filepath.Join(live, ".terraform/modules/r/main.tf")); err != nil {
				w.Error(problem, err)
			}
		}},
		{"R-MOD-62", func(w *moduletest.World) { // modules that call themselves
			repository := w.Host("github.com").Repository("o/r")
			repository.Commit(registry.Files{"main.tf": moduletest.Call("again", "github.com/o/r", "")})
			if result := w.Resolve([]string{"github.com/o/r"}); len(result.Answers) != 2 || result.Answers[1].Err != nil {
				w.Errorf("%d answers", len(result.Answers))
			}
		}},
		{"R-MOD-62", func(w *moduletest.World) { // and the test of who calls them says so
			repository := w.Host("github.com").Repository("o/r")
			repository.Commit(registry.Files{"main.tf": moduletest.Call("again", "github.com/o/r", "")})
			_, problem := layOut(w, map[string]string{"live/main.tf": moduletest.Call("r", "github.com/o/r", "")}, "github.com/o/r")
			if !strings.Contains(problem, "module.r.module.again: the module calls itself") {
				w.Errorf("problem %q", problem)
			}
		}},
		{"R-MOD-63", func(w *moduletest.World) { // and none outside of the package
			link := w.Host("files.acme.dev").File("/x.zip", registry.Files{"a/main.tf": moduletest.Call("b", "../../b", "")}.Zip())
			w.Refuses(link+"//a", fact.BadResponse, "outside the module package")
		}},
		{"R-MOD-63", func(w *moduletest.World) { // only folders that are called count
			link := w.Host("files.acme.dev").File("/x.zip", registry.Files{
				"main.tf": "", "examples/a.tf": moduletest.Call("gone", acme+"/acme/gone/aws", ""),
			}.Zip())
			if result := w.Resolve([]string{link}); len(result.Answers) != 1 {
				w.Errorf("%d answers", len(result.Answers))
			}
		}},
		{"R-MOD-64", func(w *moduletest.World) {
			link := w.Host("files.acme.dev").File("/x.zip", registry.Files{
				"main.tf": moduletest.Requires("acme/widget", "~> 1.0") + "resource \"random_id\" \"a\" {}\n",
			}.Zip())
			w.Package(link)
			calls, _, err := w.Facts.ModuleCalls(link, "", w.Tool)
			want := map[string]string{
				"registry.terraform.io/acme/widget": "~> 1.0", "registry.terraform.io/hashicorp/random": "",
			}
			if err != nil || !maps.Equal(calls.Providers, want) {
				w.Errorf("providers %v (%v), want %v", calls.Providers, err, want)
			}
		}},
	} {
		t.Run(rule.name, func(t *testing.T) { rule.check(moduletest.New(t, provider.Terraform)) })
	}
}

// normalizes checks the normal form of a source.
func normalizes(text, want string) func(*moduletest.World) {
	return func(w *moduletest.World) {
		for _, text := range []string{text, want} { // it is its own normal form
			if s, err := module.ParseSource(text, w.Tool); err != nil || s.String() != want {
				w.Errorf("%q is %q (%v), want %q", text, s, err, want)
			}
		}
	}
}

// refuses checks that sources are no good, and why.
func refuses(words string, sources ...string) func(*moduletest.World) {
	return func(w *moduletest.World) {
		for _, text := range sources {
			if _, err := module.ParseSource(text, w.Tool); err == nil || !strings.Contains(err.Error(), words) {
				w.Errorf("%q: %v, want %q", text, err, words)
			}
		}
	}
}

// selects checks which of the listed versions a constraint selects.
func selects(constraint, want string, listed ...string) func(*moduletest.World) {
	return func(w *moduletest.World) {
		if got, err := module.Select(listed, constraint); err != nil || got != want {
			w.Errorf("%q selects %q (%v), want %q", constraint, got, err, want)
		}
	}
}

func wantVersion(w *moduletest.World, call, want string) {
	w.Helper()
	if a := w.Resolve([]string{call}).Answers[0]; a.Err != nil || a.Selected != want {
		w.Errorf("%s selects %q (%v), want %s", call, a.Selected, a.Err, want)
	}
}

func wantPath(w *moduletest.World, endpoint, want string) {
	w.Helper()
	if found := w.Select(registry.Filter{Endpoint: endpoint}); len(found) != 1 || found[0].Path != want {
		w.Errorf("requests %+v, want %s", found, want)
	}
}

// wantRecords lays out the module in live/ with all that it calls, and compares modules.json without the root module. A
// record is its key, source, version and folder.
func wantRecords(w *moduletest.World, files map[string]string, want ...string) {
	w.Helper()
	var calls []string
	for _, text := range files {
		for _, block := range strings.Split(text, "source")[1:] {
			source, version := strings.Split(block, `"`)[1], ""
			if _, rest, ok := strings.Cut(block, "version"); ok {
				version = strings.Split(rest, `"`)[1]
			}
			if !config.IsLocal(source) {
				calls = append(calls, source+" "+version)
			}
		}
	}
	live, problem := layOut(w, files, calls...)
	if problem != "" {
		w.Fatal(problem)
	}
	var record struct{ Modules []config.ModuleEntry }
	if err := json.Unmarshal([]byte(read(w.T, filepath.Join(live, stage.DataFolder, stage.ModulesFile))), &record); err != nil {
		w.Fatal(err)
	}
	var got []string
	for _, m := range record.Modules[1:] {
		got = append(got, strings.Join([]string{m.Key, m.Source, m.Version, m.Dir}, " "))
	}
	if !slices.Equal(got, want) {
		w.Errorf("records\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}
