package forge

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/forges"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/record"
)

const plans = "0123456789abcdef"

var protected = []string{"wait_timer", "required_reviewers"}

func gitHubEnv(t *testing.T, server *forges.Server, name string, event map[string]any) process.Env {
	dir := t.TempDir()
	text, _ := json.Marshal(event)
	if err := fsutil.Write(filepath.Join(dir, "event"), text, 0o600); err != nil {
		t.Fatal(err)
	}
	return append(server.GitHubEnv(), TokenVariable+"="+forges.Token, "GITHUB_EVENT_NAME="+name,
		"GITHUB_EVENT_PATH="+filepath.Join(dir, "event"), "GITHUB_OUTPUT="+filepath.Join(dir, "output"))
}

func TestGitHubReview(t *testing.T) {
	review := func(state, environment string, user forges.Account) []forges.Review {
		return []forges.Review{{State: state, Environment: environment, User: user}}
	}
	approved := review("approved", "production", forges.Reviewer)
	for name, c := range map[string]struct {
		state             forges.State
		waits, isApproved bool
	}{
		"approved":               {forges.State{Rules: protected, Reviews: approved}, true, true},
		"missing environment":    {forges.State{}, false, false},
		"no rules":               {forges.State{Rules: []string{}}, false, false},
		"only a timer":           {forges.State{Rules: []string{"wait_timer"}}, false, false},
		"rule removed since":     {forges.State{Rules: []string{}, Reviews: approved}, false, false},
		"job has no environment": {forges.State{Rules: protected}, true, false},
		"rejected":               {forges.State{Rules: protected, Reviews: review("rejected", "production", forges.Reviewer)}, true, false},
		"other environment":      {forges.State{Rules: protected, Reviews: review("approved", "staging", forges.Reviewer)}, true, false},
		"approved by a bot":      {forges.State{Rules: protected, Reviews: review("approved", "production", forges.Job)}, true, false},
		"no permission":          {forges.State{Rules: protected, Reviews: approved, Status: http.StatusForbidden}, false, false},
		"outage":                 {forges.State{Rules: protected, Reviews: approved, Status: http.StatusServiceUnavailable}, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			env := gitHubEnv(t, forges.Start(t, c.state), "push", nil)
			service := Detect(env, Options{Environment: "production", Approved: plans}) // --approve must not count here
			instructions, err := service.RequestApproval(t.Context(), plans)
			if waits := fsutil.Load(env.Get("GITHUB_OUTPUT")) == "review=true\n"; err != nil || waits != c.waits {
				t.Errorf("the apply job starts: %v, %v; want %v", waits, err, c.waits)
			}
			const dispatch = "gh workflow run deploy.yaml --repo acme/infra --ref main -f run=42 -f plans=" + plans
			if strings.Contains(instructions, dispatch) == c.waits {
				t.Errorf("wrong instructions: %s", instructions)
			}
			if who, err := service.Approval(t.Context(), plans); (err == nil) != c.isApproved {
				t.Errorf("Approval = %q, %v; want approved: %v", who, err, c.isApproved)
			}
		})
	}
}

func TestApprovalWithoutReviewers(t *testing.T) {
	server := forges.Start(t, forges.State{})
	started := func(name string, sender forges.Account, id string) process.Env {
		return gitHubEnv(t, server, name, map[string]any{"sender": sender, "inputs": map[string]string{"run": "41", "plans": id}})
	}
	approves := func(run string) process.Env {
		inputs := map[string]string{"run": run, "plans": plans}
		return gitHubEnv(t, server, "workflow_dispatch", map[string]any{"sender": forges.Reviewer, "inputs": inputs})
	}
	manual := func(variables ...string) process.Env {
		return slices.Concat([]string{"GITLAB_CI=true", "CI_JOB_MANUAL=true"}, variables)
	}
	for name, c := range map[string]struct {
		env  process.Env
		flag string
		want error
	}{
		"dispatch":              {started("workflow_dispatch", forges.Reviewer, plans+" "), "", nil},
		"replaced by a re-run":  {started("workflow_dispatch", forges.Reviewer, "fedcba9876543210"), "", ErrNotApproved},
		"dispatch without ID":   {started("workflow_dispatch", forges.Reviewer, ""), "", ErrNotApproved},
		"dispatch by a bot":     {started("workflow_dispatch", forges.Job, plans), "", ErrNotApproved},
		"run of a pull request": {approves(forges.RunOfPullRequest), "", ErrForeignRun},
		"run of another commit": {approves(forges.RunOfOtherCommit), "", ErrForeignRun},
		"run that is a path":    {approves("40/../41"), "", ErrForeignRun},
		"another event":         {started("push", forges.Reviewer, plans), "", ErrNotApproved},
		"manual job":            {manual("PLANS_ID=" + plans), "", nil},
		"delayed job":           {manual(), "", ErrNotApproved},
		"replaced by a retry":   {manual("PLANS_ID=fedcba9876543210"), "", ErrNotApproved},
		"played by a bot":       {manual("PLANS_ID="+plans, "GITLAB_USER_LOGIN=project_5_bot_0a1b"), "", ErrNotApproved},
		"automatic job":         {append(server.GitLabEnv(), "PLANS_ID="+plans), plans, ErrNotApproved},
		"other service":         {nil, plans, nil},
		"other plans":           {nil, "fedcba9876543210", ErrNotApproved},
		"no flag":               {nil, "", ErrNotApproved},
	} {
		_, err := Detect(c.env, Options{Environment: "production", Approved: c.flag}).Approval(t.Context(), plans)
		if !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
	}
}

func TestGitLabDeadline(t *testing.T) {
	start := time.Date(2026, 1, 2, 3, 0, 0, 0, time.UTC)
	for variables, want := range map[string]time.Time{
		"":                    {},
		"CI_JOB_TIMEOUT=3600": start.Add(50 * time.Minute),
		"CI_JOB_TIMEOUT=720":  start.Add(9 * time.Minute),
		"CI_JOB_TIMEOUT=3600 RUNNER_SCRIPT_TIMEOUT=170m":  start.Add(50 * time.Minute),
		"CI_JOB_TIMEOUT=10800 RUNNER_SCRIPT_TIMEOUT=170m": start.Add(160 * time.Minute),
	} {
		env := strings.Fields("GITLAB_CI=true CI_JOB_STARTED_AT=2026-01-02T03:00:00Z " + variables)
		if got := Detect(env, Options{}).Deadline(); !got.Equal(want) {
			t.Errorf("%s: %v, want %v", variables, got, want)
		}
	}
}

func TestOneComment(t *testing.T) {
	quoted := forges.Comment{Author: forges.Reviewer, Body: "<!-- rules_tf_mirror: default -->\nquoted"}
	others := append(slices.Repeat([]forges.Comment{{Author: forges.Job, Body: "of another workflow"}}, 120), quoted)
	server := forges.Start(t, forges.State{})
	for name, env := range map[string]process.Env{
		"GitHub": gitHubEnv(t, server, "pull_request", map[string]any{
			"pull_request": map[string]any{"number": 7, "head": map[string]string{"sha": "c0ffee"}},
		}),
		"GitLab": append(server.GitLabEnv(), TokenVariable+"="+forges.Token, "CI_COMMIT_SHA=c0ffee"),
	} {
		server.Set(forges.State{Comments: slices.Clone(others)})
		for _, c := range [][2]string{{"default", "first"}, {"prod", "of prod"}, {"default", "second"}} {
			if err := Detect(env, Options{}).Comment(t.Context(), c[0], c[1]); err != nil {
				t.Fatal(err)
			}
		}
		got := server.Comments()
		if len(got) != len(others)+2 || !slices.Equal(got[:len(others)], others) {
			t.Fatalf("%s: want two new comments and no other change, got %v", name, got[len(others)-1:])
		}
		if body := got[len(others)].Body; !strings.Contains(body, "c0ffee") {
			t.Errorf("%s: the comment lacks its commit: %s", name, body)
		}
		if added := got[len(others):]; !strings.Contains(added[0].Body, "second") || !strings.Contains(added[1].Body, "of prod") {
			t.Errorf("%s: %v", name, added)
		}
	}
}

func TestGitLabTokenReachesGit(t *testing.T) {
	passwords := make(chan string, 10)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, password, _ := r.BasicAuth()
		if strings.HasPrefix(r.URL.Path, "/elsewhere") {
			t.Error("Git has followed a redirect with the token")
			return
		}
		passwords <- password
		http.Redirect(w, r, "/elsewhere"+r.URL.RequestURI(), http.StatusFound)
	}))
	defer server.Close()
	env := process.Env{"GITLAB_CI=true", "CI_PROJECT_URL=" + server.URL + "/acme/infra", TokenVariable + "=" + forges.Token}
	remote := Detect(env, Options{}).Writable(record.Remote{Git: git.Runner{Dir: t.TempDir()}, Name: "origin", Backoff: time.Millisecond})
	_, err := remote.UnsavedRefs(t.Context())
	if err == nil || strings.Contains(err.Error()+remote.Name, forges.Token) {
		t.Errorf("want an error without the token, got %v", err)
	}
	if len(passwords) == 0 || <-passwords != forges.Token {
		t.Error("want a request with the token")
	}
}
