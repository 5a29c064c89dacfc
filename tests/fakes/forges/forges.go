// Package forges stands in for GitHub and GitLab. It serves, on loopback, the parts of their APIs that a deployment uses, and runs jobs.
package forges

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"sync"
	"testing"
)

// Token is the only one that the server accepts.
const Token = "token-of-the-job"

// Account is a user or a bot.
type Account struct {
	ID    int    `json:"id"`
	Login string `json:"login"`
	Type  string `json:"type"`
}

// Accounts. Job is the owner of Token.
var (
	Job      = Account{1, "github-actions[bot]", "Bot"}
	Reviewer = Account{2, "reviewer", "User"}
)

// Comment is on the pull request.
type Comment struct {
	Author Account
	Body   string
	// IsHidden marks a note that the token may not read. GitLab removes it from its page, which is then short.
	IsHidden bool
}

// Fault makes a gateway respond with 502.
type Fault int

// Faults. After ResponseLost, the request has had its effect.
const (
	RequestLost Fault = iota + 1
	ResponseLost
)

// Review is a decision about run 42.
type Review struct {
	State, Environment string
	User               Account
}

// State is the repository acme/infra, or project 5, with pull request 7.
type State struct {
	Rules    []string // the types of the protection rules of the environment production; nil if it does not exist
	Reviews  []Review
	Comments []Comment
	Status   int           // if it is not 0, the response to every request
	Faults   map[int]Fault // by the number of the request, from 1
}

// Approved has required reviewers, one of whom has approved run 42.
var Approved = State{
	Rules: []string{"required_reviewers"}, Reviews: []Review{{State: "approved", Environment: "production", User: Reviewer}},
}

// Server has GitHub's API at URL, and GitLab's at URL/api/v4.
type Server struct {
	URL string

	mutex    sync.Mutex
	state    State
	requests int
}

type object = map[string]any

type page struct {
	comments []object
	next     string // URL
}

// Start returns a server that stops with the test.
func Start(t testing.TB, state State) *Server {
	s := &Server{state: state}
	mux := http.NewServeMux()
	const notes = " /api/v4/projects/5/merge_requests/7/notes"
	for pattern, handle := range map[string]func(*http.Request) (int, any){
		"GET /user": func(*http.Request) (int, any) { return http.StatusForbidden, nil },
		"GET /repos/acme/infra/environments/production":   s.environment,
		"GET /repos/acme/infra/actions/runs/42/approvals": s.reviews,
		"GET /repos/acme/infra/actions/runs/{id}":         run,
		"GET /repos/acme/infra/issues/7/comments":         s.list,
		"POST /repos/acme/infra/issues/7/comments":        s.write,
		"PATCH /repos/acme/infra/issues/comments/{id}":    s.write,

		"GET /api/v4/user":      func(*http.Request) (int, any) { return http.StatusOK, Job },
		"GET" + notes:           s.list,
		"POST" + notes:          s.write,
		"PUT" + notes + "/{id}": s.write,
	} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			status, body := s.respond(r, handle)
			if p, ok := body.(page); ok {
				body = p.comments
				if p.next != "" {
					w.Header().Set("Link", "<"+p.next+`>; rel="next"`)
				}
			}
			if status == http.StatusServiceUnavailable {
				w.Header().Set("Retry-After", "0")
			}
			w.WriteHeader(status)
			_ = json.NewEncoder(w).Encode(body) // the client reports a broken response
		})
	}
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	s.URL = server.URL
	return s
}

// Set replaces the state.
func (s *Server) Set(state State) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.state = state
}

// Comments returns those of the pull request.
func (s *Server) Comments() []Comment {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return slices.Clone(s.state.Comments)
}

// The runs of GitHub. Each has the commit of GitHubEnv, unless its name says otherwise.
const (
	RunOfPush        = "41"
	RunOfPullRequest = "40"
	RunOfOtherCommit = "39"

	commit = "c0ffee"
)

func run(r *http.Request) (int, any) {
	switch r.PathValue("id") {
	case RunOfPush, "42":
		return http.StatusOK, object{"event": "push", "head_sha": commit}
	case RunOfPullRequest:
		return http.StatusOK, object{"event": "pull_request", "head_sha": commit}
	case RunOfOtherCommit:
		return http.StatusOK, object{"event": "push", "head_sha": "decade"}
	}
	return http.StatusNotFound, nil
}

// GitHubEnv returns the variables of a job that do not depend on its event.
func (s *Server) GitHubEnv() []string {
	return []string{
		"GITHUB_ACTIONS=true", "GITHUB_API_URL=" + s.URL, "GITHUB_SERVER_URL=" + s.URL, "GITHUB_REPOSITORY=acme/infra", "GITHUB_RUN_ID=42",
		"GITHUB_REF_NAME=main", "GITHUB_WORKFLOW_REF=acme/infra/.github/workflows/deploy.yaml@refs/heads/main", "GITHUB_SHA=" + commit,
	}
}

// GitLabEnv returns the variables of a job for the merge request.
func (s *Server) GitLabEnv() []string {
	return []string{
		"GITLAB_CI=true", "CI_API_V4_URL=" + s.URL + "/api/v4", "CI_MERGE_REQUEST_PROJECT_ID=5", "CI_MERGE_REQUEST_IID=7",
		"GITLAB_USER_LOGIN=" + Reviewer.Login,
	}
}

func (s *Server) respond(r *http.Request, handle func(*http.Request) (int, any)) (int, any) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.requests++
	switch {
	case r.Header.Get("Authorization") != "Bearer "+Token:
		return http.StatusUnauthorized, nil
	case s.state.Status != 0:
		return s.state.Status, nil
	case s.state.Faults[s.requests] == RequestLost:
		return http.StatusBadGateway, nil
	case s.state.Faults[s.requests] == ResponseLost:
		handle(r)
		return http.StatusBadGateway, nil
	}
	return handle(r)
}

func (s *Server) environment(*http.Request) (int, any) {
	if s.state.Rules == nil {
		return http.StatusNotFound, nil
	}
	rules := []object{}
	for _, kind := range s.state.Rules {
		rule := object{"type": kind}
		if kind == "required_reviewers" {
			rule["reviewers"] = []object{{"type": "User", "reviewer": Reviewer}}
		}
		rules = append(rules, rule)
	}
	return http.StatusOK, object{"name": "production", "protection_rules": rules}
}

func (s *Server) reviews(*http.Request) (int, any) {
	reviews := []object{}
	for _, r := range s.state.Reviews {
		reviews = append(reviews, object{"state": r.State, "user": r.User, "environments": []object{{"name": r.Environment}}})
	}
	return http.StatusOK, reviews
}

func (s *Server) list(r *http.Request) (int, any) {
	size, _ := strconv.Atoi(r.FormValue("per_page"))
	number, _ := strconv.Atoi(r.FormValue("page"))
	p := page{comments: []object{}}
	for i := (number - 1) * size; i < min(number*size, len(s.state.Comments)); i++ {
		if c := s.state.Comments[i]; !c.IsHidden {
			p.comments = append(p.comments, object{"id": i, "body": c.Body, "user": c.Author, "author": c.Author})
		}
	}
	if number*size < len(s.state.Comments) {
		p.next = fmt.Sprintf("%s%s?per_page=%d&page=%d", s.URL, r.URL.Path, size, number+1)
	}
	return http.StatusOK, p
}

func (s *Server) write(r *http.Request) (int, any) {
	const maxLength = 65536
	var comment struct{ Body string }
	if json.NewDecoder(r.Body).Decode(&comment) != nil || len(comment.Body) > maxLength {
		return http.StatusUnprocessableEntity, nil
	}
	if id, err := strconv.Atoi(r.PathValue("id")); err == nil {
		s.state.Comments[id].Body = comment.Body
		return http.StatusOK, nil
	}
	s.state.Comments = append(s.state.Comments, Comment{Author: Job, Body: comment.Body})
	return http.StatusCreated, nil
}
