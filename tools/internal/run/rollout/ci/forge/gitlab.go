package forge

import (
	"context"
	"encoding/base64"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"rules_tf_mirror/tools/internal/run/rollout/ci/record"
	"rules_tf_mirror/tools/internal/support/process"
)

// gitLab is GitLab CI/CD. A person approves by starting a manual job, which every tier has.
type gitLab struct {
	api
	env process.Env
}

func newGitLab(env process.Env) gitLab {
	return gitLab{api{env.Get("CI_API_V4_URL"), env.Get(TokenVariable)}, env}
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
	return thread{
		api: g.api, path: notes, editMethod: http.MethodPut, editPath: notes, isOwn: func(c comment) bool { return c.Author.ID == self.ID },
	}.write(ctx, name, fmt.Sprintf("%s\n[Log](%s)\n", markdown, g.env.Get("CI_JOB_URL")))
}

func (gitLab) RequestApproval(context.Context, string) (string, error) {
	return "To approve these plans, run the manual job of this pipeline.", nil
}

func (g gitLab) Approval(context.Context, string) (string, error) {
	if g.env.Get("CI_JOB_MANUAL") != "true" {
		return "", fmt.Errorf("%w: this job has started by itself. Give it `when: manual`", ErrNotApproved)
	}
	return g.env.Get("GITLAB_USER_LOGIN") + ", by starting the job", nil
}

// Writable passes the token in Git's environment. In a URL, it would be in arguments and error messages.
func (g gitLab) Writable(r record.Remote) record.Remote {
	if g.token == "" { // the project may allow the job's own token to push
		return r
	}
	r.Name = g.env.Get("CI_PROJECT_URL") + ".git"
	settings := [][2]string{
		{"http.extraHeader", "Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte("oauth2:"+g.token))},
		{"http.followRedirects", "false"},
	}
	count, _ := strconv.Atoi(g.env.Get("GIT_CONFIG_COUNT")) // the job's own settings stay
	r.Git.Env = slices.Clone(r.Git.Env)
	for _, setting := range settings {
		r.Git.Env = append(r.Git.Env,
			fmt.Sprintf("GIT_CONFIG_KEY_%d=%s", count, setting[0]), fmt.Sprintf("GIT_CONFIG_VALUE_%d=%s", count, setting[1]))
		count++
	}
	r.Git.Env = append(r.Git.Env, fmt.Sprintf("GIT_CONFIG_COUNT=%d", count))
	return r
}
