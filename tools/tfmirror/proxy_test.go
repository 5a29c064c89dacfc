package main

import (
	"encoding/base64"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/isolate"
)

func TestProxyWithLogin(t *testing.T) {
	t.Parallel()
	const user, password = "ci", "s3cret@pass" // the URL escapes the @
	for name, test := range map[string]struct {
		login      *url.Userinfo
		isAdmitted bool
	}{
		"right": {url.UserPassword(user, password), true},
		"wrong": {url.UserPassword(user, password+"x"), false},
		"none":  {nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			reg, dir := registry.Start(t), t.TempDir()
			reg.Host(host).Provider(widget).Version("1.4.0", platforms)
			reg.RequireProxyLogin(user, password)
			proxy := url.URL{Scheme: "http", User: test.login, Host: strings.TrimPrefix(reg.ProxyURL(), "http://")}
			request := requestJSON([]string{"linux_amd64"}, host+"/"+widget+":1.4.0")
			if err := os.WriteFile(filepath.Join(dir, "request.json"), request, 0o644); err != nil {
				t.Fatal(err)
			}

			cmd := exec.CommandContext(t.Context(), "tfmirror", "resolve", "--request", "request.json", "--response", "response.json")
			cmd.Dir, cmd.Env = dir, isolate.Environ(dir, append(reg.Env(), "HTTPS_PROXY="+proxy.String())...)
			out, err := cmd.CombinedOutput()
			if err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			response, err := os.ReadFile(filepath.Join(dir, "response.json"))
			if err != nil {
				t.Fatal(err)
			}

			text := string(response) + string(out)
			served := reg.Select(registry.Filter{NotEndpoint: registry.EndpointConnect})
			refused := reg.Count(registry.Filter{Status: http.StatusProxyAuthRequired})
			hasError := strings.Contains(text, `"kind"`)
			explains := strings.Contains(text, "HTTP 407") && strings.Contains(text, "HTTPS_PROXY")
			if test.isAdmitted && (hasError || len(served) == 0 || refused > 0) {
				t.Errorf("want success, got %d served and %d refused requests:\n%s", len(served), refused, text)
			}
			if !test.isAdmitted && (!hasError || !explains || len(served) > 0 || refused != 1) {
				t.Errorf("want one refusal and its cure, got %d served and %d refused requests:\n%s", len(served), refused, text)
			}
			if strings.Contains(text, "s3cret") || strings.Contains(text, base64.StdEncoding.EncodeToString([]byte(user+":s3cret"))) {
				t.Errorf("the output has the password:\n%s", text)
			}
			for _, r := range served {
				if r.HasAuthorization || slices.Contains(r.Headers, "Proxy-Authorization") {
					t.Errorf("the request for %s has credentials: %q", r.Path, r.Headers)
				}
			}
		})
	}
}
