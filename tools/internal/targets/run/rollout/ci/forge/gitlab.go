package forge

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/record"
)

// gitLab is GitLab CI/CD. A person approves by starting a manual job, which every tier has.
type gitLab struct {
	api
	env process.Env
}

// plansVariable has the ID that a person enters when starting the job. Starting alone proves too little: a timer also counts as manual,
// and a retry of the plan job replaces the plans.
const plansVariable = "PLANS_ID"

// botLogin matches the accounts of access tokens, and the default names of service accounts.
var botLogin = lazyregexp.New(`^((project|group)_\d+_bot|service_account_)`)

// timeToSave is what terraform gets between an interrupt and the end of the job, unless the job is short.
const timeToSave = 10 * time.Minute

func newGitLab(env process.Env) gitLab {
	return gitLab{api{url: env.Get("CI_API_V4_URL"), token: env.Get(TokenVariable), authority: env.Get("CI_SERVER_TLS_CA_FILE")}, env}
}

// Summarize does nothing, since a job has only its log and its artifacts.
func (gitLab) Summarize(string) error { return nil }

// Comment does nothing without a token. The job's own token cannot write comments.
func (g gitLab) Comment(ctx context.Context, name, markdown string) error {
	request := g.env.Get("CI_MERGE_REQUEST_IID")
	if request == "" || g.token == "" {
		return nil
	}
	var self account
	if err := g.get(ctx, "/user", &self); err != nil {
		return err
	}
	notes := fmt.Sprintf("/projects/%s/merge_requests/%s/notes", g.env.Get("CI_MERGE_REQUEST_PROJECT_ID"), request)
	commit := cmp.Or(g.env.Get("CI_MERGE_REQUEST_SOURCE_BRANCH_SHA"), g.env.Get("CI_COMMIT_SHA")) // the latter may be a merge result
	return thread{
		api: g.api, path: notes, editMethod: http.MethodPut, editPath: notes, isOwn: func(c comment) bool { return c.Author.ID == self.ID },
	}.write(ctx, name, markdown+footer(commit, g.env.Get("CI_JOB_URL")))
}

func (gitLab) RequestApproval(_ context.Context, plans string) (string, error) {
	return fmt.Sprintf("To approve these plans, open the manual job of this pipeline, and run it with the variable %s=%s",
		plansVariable, plans), nil
}

func (g gitLab) Approval(_ context.Context, plans string) (string, error) {
	login := g.env.Get("GITLAB_USER_LOGIN")
	switch {
	case g.env.Get("CI_JOB_MANUAL") != "true":
		return "", fmt.Errorf("%w: this job has started by itself. Give it `when: manual`", ErrNotApproved)
	case botLogin.MatchString(login):
		return "", fmt.Errorf("%w: %s, which has started this job, is not a person's account", ErrNotApproved, login)
	case strings.TrimSpace(g.env.Get(plansVariable)) != plans:
		return "", fmt.Errorf("%w: the variable %s does not have their ID. Review the latest plan job, and run this job again with the ID "+
			"at the end of its log", ErrNotApproved, plansVariable)
	}
	return login + ", by starting the job", nil
}

func (g gitLab) Branch() string { return g.env.Get("CI_COMMIT_BRANCH") }

// Deadline precedes the job's timeout, after which neither after_script runs nor an artifact is uploaded, and also that of its script.
func (g gitLab) Deadline() time.Time {
	start, errStart := time.Parse(time.RFC3339, g.env.Get("CI_JOB_STARTED_AT"))
	limit, errLimit := time.ParseDuration(g.env.Get("CI_JOB_TIMEOUT") + "s")
	if errStart != nil || errLimit != nil {
		return time.Time{}
	}
	if script, _ := time.ParseDuration(g.env.Get("RUNNER_SCRIPT_TIMEOUT")); script > 0 {
		limit = min(limit, script)
	}
	return start.Add(limit - min(timeToSave, limit/4))
}

// Readable trusts the server as the runner did when it cloned. A job's container does not have a private authority.
func (g gitLab) Readable(r record.Remote) record.Remote {
	if g.authority == "" {
		return r
	}
	return g.withSetting(r, "http.sslCAInfo", g.authority)
}

// Writable passes the token in Git's environment. In a URL, it would be in arguments and error messages. The header takes precedence over
// the job's own token in the URL of the remote, which may be the only address of the server that the runner can reach.
func (g gitLab) Writable(r record.Remote) record.Remote {
	if g.token == "" { // the project may allow the job's own token to push
		return r
	}
	address, _ := r.Git.Line(context.Background(), "remote", "get-url", r.Name)
	if !strings.HasPrefix(address, "https://") && !strings.HasPrefix(address, "http://") { // SSH cannot carry the token
		r.Name = g.env.Get("CI_PROJECT_URL") + ".git"
	}
	r = g.withSetting(r, "http.extraHeader", "Authorization: Basic "+base64.StdEncoding.EncodeToString([]byte("oauth2:"+g.token)))
	return g.withSetting(r, "http.followRedirects", "false")
}

// withSetting adds to Git's configuration. The job's own settings stay.
func (g gitLab) withSetting(r record.Remote, key, value string) record.Remote {
	count, _ := strconv.Atoi(cmp.Or(process.Env(r.Git.Env).Get("GIT_CONFIG_COUNT"), g.env.Get("GIT_CONFIG_COUNT")))
	r.Git.Env = append(slices.Clip(r.Git.Env), fmt.Sprintf("GIT_CONFIG_KEY_%d=%s", count, key),
		fmt.Sprintf("GIT_CONFIG_VALUE_%d=%s", count, value), fmt.Sprintf("GIT_CONFIG_COUNT=%d", count+1))
	return r
}
