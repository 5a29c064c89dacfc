package bots

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/cgi"
	"net/http/httptest"
	"os/exec"
	"slices"
	"sync"
	"testing"
)

// forge stands in for a Gitea with the repository acme/infra. It lists no pull requests, so Renovate opens one for each of its branches.
type forge struct {
	URL string

	mu     sync.Mutex
	opened []string // the branches of pull requests
}

// startForge serves a bare repository.
func startForge(t *testing.T, repository string) *forge {
	git, err := exec.LookPath("git")
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	f := &forge{URL: server.URL}
	backend := &cgi.Handler{
		Path: git, Args: []string{"http-backend"}, Root: "/acme/infra.git",
		Env: []string{"GIT_HTTP_EXPORT_ALL=1", "GIT_PROJECT_ROOT=" + repository, "REMOTE_USER=renovate"},
	}
	mux.Handle("/acme/infra.git/", backend)
	const api = "/api/v1/repos/acme/infra"
	for pattern, answer := range map[string]string{
		"GET /api/v1/user":    `{"id": 1, "login": "renovate", "username": "renovate", "email": "renovate@example.com"}`,
		"GET /api/v1/version": `{"version": "1.24.0"}`,
		"GET " + api: fmt.Sprintf(`{"id": 1, "full_name": "acme/infra", "default_branch": "main", "clone_url": "%s/acme/infra.git",
			"owner": {"id": 2, "login": "acme", "username": "acme"}, "permissions": {"pull": true, "push": true, "admin": false},
			"has_pull_requests": true, "allow_merge_commits": true}`, f.URL),
		"GET " + api + "/": "[]",
	} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, answer) })
	}
	mux.HandleFunc("POST "+api+"/pulls", f.open)
	return f
}

func (f *forge) open(w http.ResponseWriter, r *http.Request) {
	var pull struct{ Head, Title string }
	if err := json.NewDecoder(r.Body).Decode(&pull); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.opened = append(f.opened, pull.Head)
	fmt.Fprintf(w, `{"number": %d, "state": "open", "title": %q, "body": "", "mergeable": true, "base": {"ref": "main"},
		"created_at": "2026-01-01T00:00:00Z", "updated_at": "2026-01-01T00:00:00Z",
		"head": {"label": %q, "sha": "%040d", "repo": {"full_name": "acme/infra"}}}`, len(f.opened), pull.Title, pull.Head, 0)
}

// branches returns those of the pull requests.
func (f *forge) branches() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.opened)
}
