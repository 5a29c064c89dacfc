package locktarget_test

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/cliconfig"
	"rules_tf_mirror/tools/internal/format/fact"
)

const (
	login     = "Y2k6aHVudGVyMg==" // ci:hunter2
	proxyBase = "https://proxy.acme.dev/repository/" + login + "/"
)

func wantNoLogin(t *testing.T, text string) {
	t.Helper()
	for _, secret := range []string{strings.TrimRight(login, "="), "hunter2", "/repository/"} {
		if strings.Contains(text, secret) {
			t.Errorf("%q is disclosed in:\n%s", secret, text)
		}
	}
}

func TestLoginInPathOfUsersMirror(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0")
	w.reg.Host("proxy.acme.dev").Mirror("/repository/"+login+"/", w.provider(widget))
	mirror := fact.Source{Kind: "network_mirror", URL: proxyBase}
	w.manifest.Sources = []fact.Source{mirror}
	w.run() // records the URLs, as earlier releases did for the user's own mirror
	method, err := cliconfig.NewMethod(mirror, w.manifest.Tool)
	w.must(err)
	w.manifest.Sources, w.manifest.Installation = nil, "config"
	w.methods = &cliconfig.Installation{Methods: []cliconfig.Method{method}}
	report := w.run()
	wantText(t, describe(report), "contains credentials")
	wantNoLogin(t, describe(report)+w.read(w.lockfile()))

	w.write(emptyLock)
	w.want(widget+":1.4.0", widget+":9.0.0", gadget+":~> 2.0")
	report = w.run()
	w.wantRows(report, "widget 1.4.0 recorded", "widget 9.0.0 unavailable: no_matching_version", "gadget  unavailable: not_found")
	wantNoLogin(t, describe(report)+w.read(w.lockfile()))
	w.write(emptyLock)
	w.want(widget + ":1.4.0")
	report = w.run()
	w.wantRows(report, "widget 1.4.0 recorded")
	wantNoLogin(t, describe(report)+w.read(w.lockfile()))
}
