package verifier_test

import (
	"bytes"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/cliconfig"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/fetch"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/verifier"
)

const (
	login     = "Y2k6aHVudGVyMg==" // ci:hunter2
	proxyBase = "https://proxy.acme.dev/repository/" + login + "/"
	netKey    = "module/package/" + netModule + "/1.4.0"
)

// proxy is an artifact proxy that serves https://HOST/PATH at proxyBase + HOST/PATH, and redirects its clients there too.
type proxy struct {
	origin  http.RoundTripper
	failing string // requests whose path contains it get status, with a message that repeats the path
	status  int
	only    bool // no other host is reachable
}

func (p *proxy) RoundTrip(r *http.Request) (*http.Response, error) {
	rest, isProxied := strings.CutPrefix(r.URL.String(), proxyBase)
	switch {
	case !isProxied && p.only:
		return &http.Response{StatusCode: http.StatusForbidden, Body: http.NoBody}, nil
	case !isProxied:
		return p.origin.RoundTrip(r)
	case p.failing != "" && strings.Contains(rest, p.failing):
		message := `{"errors": ["hunter2 may not read ` + strings.ReplaceAll(r.URL.Path, "=", "%3d") + ` as ` + login + `"]}`
		return &http.Response{StatusCode: p.status, Body: io.NopCloser(strings.NewReader(message))}, nil
	}
	forwarded, err := http.NewRequestWithContext(r.Context(), http.MethodGet, "https://"+rest, nil)
	if err != nil {
		return nil, err
	}
	response, err := p.origin.RoundTrip(forwarded)
	if err != nil || !strings.Contains(rest, "/download") {
		return response, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	header := http.Header{"X-Terraform-Get": {strings.Replace(response.Header.Get("X-Terraform-Get"), "https://", proxyBase, 1)}}
	body = bytes.ReplaceAll(body, []byte("https://"), []byte(proxyBase))
	return &http.Response{StatusCode: response.StatusCode, Header: header, Body: io.NopCloser(bytes.NewReader(body))}, err
}

// withProxy returns a workspace with a provider and a module, and a proxy that its user can put in a host block.
func withProxy(t *testing.T) (*workspace, *proxy) {
	w := newWorkspace(t, widget+":1.4.0")
	w.manifest.Modules = []fact.Module{{Source: netModule, Version: "1.4.0"}}
	w.serveModule("net.tar.gz", netFiles.TarGz())
	p := &proxy{origin: w.transport}
	w.transport = p
	return w, p
}

var netFiles = registry.Files{"main.tf": "# net"}

func (w *workspace) serveModule(name string, archive []byte) {
	w.reg.Host("files.acme.dev").File("/"+name, archive)
	w.reg.Host(host).Module("acme/net/aws").Version("1.4.0", "https://files.acme.dev/"+name)
}

func (w *workspace) useHostBlock(use bool) {
	w.hosts = nil
	if use {
		w.hosts = map[string]cliconfig.Host{host: {Services: map[string]any{
			"providers.v1": proxyBase + host + "/v1/providers/", "modules.v1": proxyBase + host + "/v1/modules/",
		}}}
	}
}

func wantNoLogin(t *testing.T, text string) {
	t.Helper()
	for _, secret := range []string{strings.TrimRight(login, "="), "hunter2", "/repository/"} {
		if strings.Contains(text, secret) {
			t.Errorf("%q is disclosed in:\n%s", secret, text)
		}
	}
}

// wantSteady checks that neither a check nor the lock target objects to the lockfile.
func (w *workspace) wantSteady() {
	w.t.Helper()
	before := w.read(w.lockfile())
	for _, report := range []*verifier.Report{w.run(checkAll), w.run(), w.run(upgrade)} {
		w.wantRows(report, "widget 1.4.0 verified", "aws 1.4.0 verified")
		report.Warnings = slices.DeleteFunc(report.Warnings, func(text string) bool { return strings.Contains(text, "be confirmed") })
		if text := describe(report); text != "" {
			w.t.Errorf("unexpected report: %s", text)
		}
	}
	if after := w.read(w.lockfile()); after != before {
		w.t.Errorf("the lockfile changed from\n%s\nto\n%s", before, after)
	}
}

// wantFetchable fetches the recorded packages, as repository rules do after a cache miss.
func (w *workspace) wantFetchable() {
	w.t.Helper()
	request := w.manifest
	request.Facts = w.facts()
	cache, err := fetch.OpenCache(w.t.TempDir())
	w.must(err)
	defer cache.Close()
	report, err := fetch.Run(w.ctx, fetch.Options{
		Request: &request, Source: w.source(&request), Target: cache, Jobs: 1,
		Step: func(string) {}, Progress: func(string, int64, int64) {},
	})
	w.must(err)
	for _, row := range report.Rows {
		if row.Status != fetch.Fetched {
			w.t.Errorf("%s: %s: %v", row.Platform, row.Status, row.Error)
		}
	}
	recorded, _, err := request.Facts.ModulePackage(netModule + "/1.4.0")
	w.must(err)
	file, err := module.Fetch(w.ctx, w.source(&request), request.Tool, netModule+"/1.4.0", recorded, w.t.TempDir())
	w.must(err)
	if file.SHA256 != recorded.SHA256 {
		recorded.SHA256, recorded.Type, recorded.StripPrefix = file.SHA256, "tar", "module"
	}
	dir := filepath.Join(w.t.TempDir(), "net")
	w.must(module.Extract(file.Path, recorded, dir))
	dir, err = module.Folder(dir, recorded.Subdir)
	w.must(err)
	if got := w.read(filepath.Join(dir, "main.tf")); got != netFiles["main.tf"] {
		w.t.Errorf("main.tf is %q", got)
	}
}

func TestColleaguesShareLockfile(t *testing.T) {
	t.Parallel()
	for _, authorHasBlock := range []bool{true, false} {
		w, p := withProxy(t)
		w.useHostBlock(authorHasBlock)
		w.run()
		if text := w.read(w.lockfile()); strings.Contains(text, "://") == authorHasBlock {
			t.Errorf("with a host block: %v, the lockfile is\n%s", authorHasBlock, text)
		}
		for _, hasBlock := range []bool{true, false} {
			w.useHostBlock(hasBlock)
			p.only = hasBlock
			w.wantSteady()
			w.wantFetchable()
		}

		// The second user's server packs the same files differently.
		w.serveModule("net.zip", netFiles.Zip())
		w.useHostBlock(!authorHasBlock)
		p.only = !authorHasBlock
		w.wantSteady()
		w.wantFetchable()
	}
}

// Servers differ in the top directory of an archive. The base revision has no facts, as for a new module.
func TestColleaguesWithOtherTopDirectory(t *testing.T) {
	t.Parallel()
	serve := func(w *workspace, top, content string) {
		w.reg.Host("files.acme.dev").File("/"+top+"a.tar.gz", registry.Files{top + "main.tf": content}.TarGz())
		location := "https://files.acme.dev/" + top + "a.tar.gz"
		if top != "" {
			location += "//*"
		}
		w.reg.Host(host).Module("acme/net/aws").Version("1.4.0", location)
	}
	for _, tops := range [][2]string{{"", "net-1.4.0/"}, {"net-1.4.0/", ""}, {"net-1.4.0/", "net/"}} {
		for _, authorHasBlock := range []bool{true, false} {
			w, p := withProxy(t)
			w.commit()
			serve(w, tops[0], "# net")
			w.useHostBlock(authorHasBlock)
			w.run()
			serve(w, tops[1], "# net")
			w.useHostBlock(!authorHasBlock)
			p.only = !authorHasBlock
			w.wantDifferences(w.run(checkSince("HEAD")))
			w.wantSteady()
			w.wantFetchable()
			serve(w, tops[1], "# other")
			w.wantRows(w.run(check), "widget 1.4.0 verified", "aws 1.4.0 refused: content_changed")
		}
	}
}

// A check through a block confirms only the content hash, so an archive with other files must not be usable.
func TestEditedArchiveBehindHostBlock(t *testing.T) {
	t.Parallel()
	w, _ := withProxy(t)
	w.run()
	genuine, _, _ := w.facts().ModulePackage(netModule + "/1.4.0")
	other := registry.Files{"main.tf": "# other"}.TarGz()
	w.serveModule("other.tar.gz", other)
	w.run(upgradeOf(netModule))
	edited, _, _ := w.facts().ModulePackage(netModule + "/1.4.0")
	w.serveModule("net.tar.gz", netFiles.TarGz())
	w.useHostBlock(true)
	w.wantRows(w.run(check), "widget 1.4.0 verified", "aws 1.4.0 refused: content_changed")

	edited.Content = genuine.Content
	archive, dir := filepath.Join(w.dir, "archive"), filepath.Join(w.dir, "net")
	w.must(os.WriteFile(archive, other, 0o644))
	for _, p := range []fact.ModulePackage{edited, edited.WithoutURL()} {
		if err := module.Extract(archive, p, dir); fact.KindOf(err) != fact.WrongChecksum {
			t.Errorf("%+v: %v", p, err)
		}
		if _, err := os.Stat(dir); err == nil {
			t.Error("unverified files are left")
		}
	}
}

// Without a URL, the checksum is that of an archive which the helper makes, so every colleague notices an edit of it.
func TestEditedChecksumWithoutURL(t *testing.T) {
	t.Parallel()
	w, _ := withProxy(t)
	w.useHostBlock(true)
	w.run()
	genuine, _, _ := w.facts().ModulePackage(netModule + "/1.4.0")
	edited := genuine
	edited.SHA256 = strings.Repeat("a", 64)
	w.edit(map[string]string{netKey: string(fact.Encode(edited))})
	for _, hasBlock := range []bool{false, true} {
		w.useHostBlock(hasBlock)
		w.wantDifferences(w.run(check), netKey)
	}
	earlier := fact.ModulePackage{Ephemeral: true, Type: "tar.gz", SHA256: edited.SHA256, Content: genuine.Content}
	for _, p := range []fact.ModulePackage{edited, earlier} {
		w.edit(map[string]string{netKey: string(fact.Encode(p))})
		w.run()
		if repaired, _, _ := w.facts().ModulePackage(netModule + "/1.4.0"); repaired != genuine {
			t.Errorf("%+v became %+v, want %+v", p, repaired, genuine)
		}
	}
}

// Go ignores the case of member names and Bazel does not, so Bazel would not use the fact that the check has judged.
func TestAmbiguousMembers(t *testing.T) {
	t.Parallel()
	w, _ := withProxy(t)
	w.run()
	for _, key := range []string{linuxKey, netKey} {
		w.edit(map[string]string{key: strings.Replace(string(w.facts()[key]), "{", `{"Ephemeral": true,`, 1)})
	}
	w.useHostBlock(true)
	w.wantDifferences(w.run(check), netKey, linuxKey)
}

func TestUnconfirmedURLs(t *testing.T) {
	t.Parallel()
	w, _ := withProxy(t)
	w.run()
	w.commit()
	w.useHostBlock(true)
	if text := describe(w.run(checkSince("HEAD"))); text != "" {
		t.Errorf("unexpected report: %s", text)
	}
	for key, other := range map[string]string{linuxKey: "providers.example", netKey: "modules.example"} {
		w.edit(map[string]string{key: strings.Replace(string(w.facts()[key]), w.facts().URL(key), "https://"+other+"/a.zip", 1)})
	}
	for _, o := range []option{check, checkSince("HEAD")} {
		report := w.run(o)
		w.wantDifferences(report)
		wantText(t, describe(report), "providers.example", "modules.example")
	}
	w.useHostBlock(false)
	w.wantDifferences(w.run(checkSince("HEAD")), netKey, linuxKey)
}

func TestUpgradeRecordsOwnArchive(t *testing.T) {
	t.Parallel()
	w, _ := withProxy(t)
	w.run()
	w.serveModule("net.zip", netFiles.Zip())
	w.useHostBlock(true)
	w.run(upgradeOf(netModule))
	if p, _, _ := w.facts().ModulePackage(netModule + "/1.4.0"); p.SHA256 != p.PackedSHA256 || !p.LacksURL() {
		t.Errorf("recorded %+v", p)
	}
}

func TestBlockThatReplacesDiscovery(t *testing.T) {
	t.Parallel()
	w, _ := withProxy(t)
	w.run()
	w.hosts = map[string]cliconfig.Host{host: {Services: map[string]any{
		"providers.v1": "https://" + host + "/v1/providers/", "modules.v1": "https://" + host + "/v1/modules/",
	}}}
	w.wantSteady()
}

func TestRecordedHostBlockURLs(t *testing.T) {
	t.Parallel()
	bases := []string{proxyBase, "http://127.0.0.1:5758/", "https://proxy.acme.dev:8443/", "https://cdn.example/" + login + "/"}
	for _, base := range bases {
		w, p := withProxy(t)
		w.run()
		w.write(strings.ReplaceAll(w.read(w.lockfile()), "https://", base))
		w.commit()
		report := w.run(check) // by a colleague without the block
		if text := describe(report); len(report.Differences) != 5 || strings.Contains(text, base) {
			t.Errorf("%d differences:\n%s", len(report.Differences), text)
		}
		w.useHostBlock(true)
		for _, o := range []option{check, checkSince("HEAD")} {
			report := w.run(o)
			w.wantDifferences(report)
			wantText(t, describe(report), "contains credentials", widget, netModule)
			wantNoLogin(t, describe(report))
		}
		p.failing, p.status = "/", http.StatusUnauthorized // the credentials are revoked already
		wantText(t, describe(w.run()), "contains credentials")
		if text := w.read(w.lockfile()); strings.Contains(text, "://") || w.facts()[linuxKey] == nil {
			t.Errorf("the lockfile is\n%s", text)
		}
		p.failing = ""
		w.useHostBlock(false)
		w.wantDifferences(w.run(checkSince("HEAD")))
		w.wantSteady()
	}
}

func TestHostBlockErrors(t *testing.T) {
	t.Parallel()
	w, p := withProxy(t)
	w.want(widget + ":~> 1.0")
	w.useHostBlock(true)
	for _, p.failing = range []string{"/versions", "/download", "SHA256SUMS", ".sig", ".zip", ".tar.gz"} {
		for _, p.status = range []int{http.StatusBadRequest, http.StatusUnauthorized, http.StatusNotFound} {
			w.write(emptyLock)
			w.must(os.RemoveAll(w.dependencyLock()))
			report := w.run(w.withDependencyLock)
			if report.Rows[0].Error == nil && report.Rows[1].Error == nil {
				t.Errorf("%d for %s is no error", p.status, p.failing)
			}
			wantNoLogin(t, describe(report)+w.read(w.lockfile()))
		}
	}
}

func TestWarningsAboutURLs(t *testing.T) {
	t.Parallel()
	stories{
		"a check through a block names the committed URLs that it cannot confirm": func(w *workspace) {
			report := w.run(check)
			w.wantWarnings(report, widget+" (a URL on releases."+host+")")
			wantText(w.t, describe(report), netModule+" (a URL on files.acme.dev)")
		},
		"it names none that the base has, also if it verifies their version": func(w *workspace) {
			w.replace(verifiedKey, `"community"`, `"partner"`)
			report := w.run(checkSince("HEAD"))
			w.wantAsked(report, 1)
			w.wantWarnings(report)
		},
		"it names none without a block, and none if the lockfile has no URL": func(w *workspace) {
			w.useHostBlock(false)
			w.wantWarnings(w.run(check))
			w.useHostBlock(true)
			w.write(emptyLock)
			w.run()
			w.wantWarnings(w.run(check))
		},
		"a check advises the lock that removes private URLs, which names them once more": func(w *workspace) {
			const command = "bazel run //:providers_lock"
			w.write(strings.ReplaceAll(w.read(w.lockfile()), "https://", proxyBase))
			w.wantWarnings(w.run(check), command)
			report := w.run()
			w.wantWarnings(report, netModule+", "+widget)
			wantNoText(w.t, describe(report), command)
			w.wantWarnings(w.run())
		},
	}.run(t, func(t *testing.T) *workspace {
		w, _ := withProxy(t)
		w.lockAndCommit()
		w.useHostBlock(true)
		return w
	})
}
