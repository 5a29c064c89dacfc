package forge

import (
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/forges"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

func gitLabEnv(server *forges.Server, variables ...string) process.Env {
	return slices.Concat(server.GitLabEnv(), []string{TokenVariable + "=" + forges.Token}, variables)
}

// wantOneComment writes a comment twice.
func wantOneComment(t *testing.T, server *forges.Server, env process.Env) {
	t.Helper()
	before := len(server.Comments())
	for _, text := range []string{"first", "second"} {
		if err := Detect(env, Options{}).Comment(t.Context(), "default", text); err != nil {
			t.Fatal(err)
		}
		if added := server.Comments()[before:]; len(added) != 1 || !strings.Contains(added[0].Body, text) {
			t.Fatalf("want one comment with %q, got %v", text, added)
		}
	}
}

func TestReviewSurvivesBadGateway(t *testing.T) {
	t.Parallel()
	server := forges.Start(t, forges.State{
		Rules: protected, Reviews: []forges.Review{{State: "approved", Environment: "production", User: forges.Reviewer}},
		Faults: map[int]forges.Fault{1: forges.RequestLost, 4: forges.RequestLost},
	})
	env := gitHubEnv(t, server, "push", nil)
	service := Detect(env, Options{Environment: "production"})
	if _, err := service.RequestApproval(t.Context(), plans); err != nil || fsutil.Load(env.Get("GITHUB_OUTPUT")) != "review=true\n" {
		t.Errorf("the apply job does not start: %v", err)
	}
	if _, err := service.Approval(t.Context(), plans); err != nil {
		t.Error(err)
	}
}

func TestCommentSurvivesBadGateway(t *testing.T) {
	const list, add, edit = 2, 3, 6 // each comment starts with a request for the token's account
	for name, faults := range map[string]map[int]forges.Fault{
		"list":                {list: forges.RequestLost},
		"add":                 {add: forges.RequestLost},
		"add that has landed": {add: forges.ResponseLost},
		"edit":                {edit: forges.RequestLost},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := forges.Start(t, forges.State{Faults: faults})
			wantOneComment(t, server, gitLabEnv(server))
		})
	}
}

func TestCommentAfterHiddenNotes(t *testing.T) {
	notes := slices.Repeat([]forges.Comment{{Author: forges.Reviewer, IsHidden: true}}, 200)
	notes[0].IsHidden = false // the first page is short, and the second is empty
	server := forges.Start(t, forges.State{Comments: notes})
	wantOneComment(t, server, gitLabEnv(server))
}

func TestPrivateAuthority(t *testing.T) {
	server := forges.Start(t, forges.State{})
	target, _ := url.Parse(server.URL)
	front := httptest.NewTLSServer(httputil.NewSingleHostReverseProxy(target))
	defer front.Close()
	authority := filepath.Join(t.TempDir(), "authority.pem")
	if err := fsutil.Save(authority, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: front.Certificate().Raw}))); err != nil {
		t.Fatal(err)
	}
	env := gitLabEnv(server, "CI_API_V4_URL="+front.URL+"/api/v4")
	if Detect(env, Options{}).Comment(t.Context(), "default", "text") == nil {
		t.Error("an unknown authority is trusted")
	}
	wantOneComment(t, server, env.With("CI_SERVER_TLS_CA_FILE", authority))
}

func TestTokenStaysOnItsHost(t *testing.T) {
	server := forges.Start(t, forges.State{})
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, server.URL+r.RequestURI, http.StatusTemporaryRedirect)
	}))
	defer front.Close()
	var self account
	if err := newGitLab(gitLabEnv(server, "CI_API_V4_URL="+front.URL+"/api/v4")).get(t.Context(), "/user", &self); err == nil {
		t.Errorf("the other server has accepted the token of %s", self.Login)
	}
}
