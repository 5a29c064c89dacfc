//go:build unix

package ci

import (
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/http/cgi"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/forges"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/forge"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/record"
)

// The pushes of an apply, in their order.
const (
	pushStarted = iota + 1
	pushApplying
	pushSaved
	pushCompleted
)

// intercept runs a script before the server's side of each push (receive-pack) or read (upload-pack) of a job. $n counts them.
func (p *pipeline) intercept(j Job, service, script string) {
	file := filepath.Join(p.TempDir(), service)
	p.must(fsutil.Save(file, fmt.Sprintf("echo >>$0.count; n=$(($(wc -l <$0.count)))\n%s\nexec git %s \"$@\"\n", script, service)))
	p.sh(fmt.Sprintf("git -C %s config remote.origin.%s 'sh %s'", j.Workspace, strings.ReplaceAll(service, "-", ""), file))
}

// countApplies lets a job's roots succeed.
func countApplies(j *Job) *int {
	count := new(int)
	j.Roots = func(context.Context, Request) error {
		*count++
		return nil
	}
	return count
}

// completes checks that a job applies its plans once, and that the next run starts from its commit.
func (p *pipeline) completes(j Job) {
	p.Helper()
	applies := countApplies(&j)
	p.must(j.apply(p.Context()))
	p.equal(*applies, 1)
	p.equal(p.plan().Changed, p.sh("git -C dev rev-parse HEAD"))
}

func TestPushFailsOnce(t *testing.T) {
	for push := pushStarted; push <= pushCompleted; push++ {
		for name, failure := range map[string]string{
			"rejected":              "exit 1",
			"landed":                `git receive-pack "$@"; exit 1`,
			"landed, and no answer": `git receive-pack "$@"; touch "$1/outage"; exit 1`,
		} {
			t.Run(fmt.Sprint(push, " ", name), func(t *testing.T) {
				p := newPipeline(t)
				j := p.approved(p.plan())
				p.intercept(j, "receive-pack", fmt.Sprintf("if [ $n = %d ]; then %s; fi", push, failure))
				p.intercept(j, "upload-pack", `if rm "$1/outage" 2>/dev/null; then exit 1; fi`)
				p.completes(j)
				p.equal(p.sh("git -C origin rev-list --count refs/applied/default"), "2")
			})
		}
	}
}

func TestEveryOtherReadFails(t *testing.T) {
	p := newPipeline(t)
	j := p.approved(p.plan())
	p.intercept(j, "upload-pack", "[ $((n % 2)) = 0 ] || exit 1")
	p.completes(j)
}

func TestPushFailsForGood(t *testing.T) {
	for push, want := range map[int]struct {
		applies       int
		arePlansSpent bool
		nextPlan      error
	}{
		pushStarted:   {applies: 0},
		pushApplying:  {applies: 0, arePlansSpent: true},
		pushSaved:     {applies: 1, arePlansSpent: true, nextPlan: ErrUnfinished},
		pushCompleted: {applies: 1, arePlansSpent: true},
	} {
		t.Run(fmt.Sprint(push), func(t *testing.T) {
			p := newPipeline(t)
			plans := p.plan()
			j := p.approved(plans)
			applies := countApplies(&j)
			p.intercept(j, "receive-pack", fmt.Sprintf("[ $n -lt %d ] || exit 1", push))
			if err := j.apply(t.Context()); err == nil || errors.Is(err, record.ErrOvertaken) {
				t.Fatalf("got %v, want the failure of the push", err)
			}
			p.equal(*applies, want.applies)
			next, err := p.tryPlan(p.job(), Selection{})
			p.fails(err, want.nextPlan)
			p.equal(next.Changed != "" && len(next.Recorded.Pending) == 0, false) // its root is planned again
			if want.arePlansSpent {
				p.fails(p.approved(plans).apply(t.Context()), record.ErrOvertaken)
			} else {
				p.completes(p.approved(plans))
			}
		})
	}
}

func TestJobThatBlocksPlansFails(t *testing.T) {
	p := newPipeline(t)
	j := p.approved(p.plan())
	countApplies(&j)
	p.sh(`printf '#!/bin/sh\ncase $1:$3 in refs/applying/*:0000000*) exit 1; esac\n' >origin/hooks/update; chmod +x origin/hooks/update`)
	err := j.apply(t.Context())
	p.fails(err, ErrUnfinished)
	p.sh("rm origin/hooks/update; cd dev; " + err.Error()[strings.LastIndex(err.Error(), "git push"):])
	p.equal(p.plan().Changed, p.sh("git -C dev rev-parse HEAD"))

	j = p.approved(p.plan())
	countApplies(&j)
	p.must(fsutil.Save(filepath.Join(j.Workspace, stateFile), state)) // an earlier job has left it
	p.fails(j.apply(t.Context()), ErrUnsaved)
	_, err = p.tryPlan(p.job(), Selection{})
	p.fails(err, ErrUnsaved)
}

func TestUnsavedStateIsPushedOnce(t *testing.T) {
	p := newPipeline(t)
	j := p.job()
	p.intercept(j, "receive-pack", `[ $n = 1 ] || git receive-pack "$@"; exit 1`)
	p.must(fsutil.Save(filepath.Join(j.Workspace, stateFile), state))
	p.must(j.keepUnsaved(t.Context()))
	p.equal(p.sh("git -C origin for-each-ref --format='%(refname)' refs/unsaved"), "refs/unsaved/states")
}

// GitLab's runner installs the hook of Git LFS, which fails in an image without git-lfs.
func TestPrePushHookIsSkipped(t *testing.T) {
	p := newPipeline(t)
	j := p.approved(p.plan())
	p.sh("cd " + j.Workspace + `/.git; mkdir -p hooks; printf '#!/bin/sh\nexit 2\n' >hooks/pre-push; chmod +x hooks/pre-push`)
	p.completes(j)
}

// The runner clones from another address than the project's, with a private authority and a token that cannot push.
func TestSelfManagedGitLab(t *testing.T) {
	p := newPipeline(t)
	backend := &cgi.Handler{
		Path: p.sh("git --exec-path") + "/git-http-backend",
		Env:  []string{"GIT_PROJECT_ROOT=" + p.top, "GIT_HTTP_EXPORT_ALL=1", "REMOTE_USER=ci"},
	}
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, password, _ := r.BasicAuth()
		switch {
		case password == "":
			w.Header().Set("WWW-Authenticate", `Basic realm="GitLab"`)
			w.WriteHeader(http.StatusUnauthorized)
		case password != forges.Token && strings.Contains(r.RequestURI, "receive-pack"):
			w.WriteHeader(http.StatusForbidden)
		default:
			backend.ServeHTTP(w, r)
		}
	}))
	defer server.Close()
	authority := filepath.Join(p.top, "authority.pem")
	p.must(fsutil.Save(authority, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))))
	onRunner := func(j Job, variables ...string) Job {
		p.sh("git -C " + j.Workspace + " remote set-url origin " + strings.Replace(server.URL, "//", "//gitlab-ci-token:read@", 1) + "/origin")
		p.sh("git -C " + j.Workspace + " config http.proxy ''") // Git would ask the machine's HTTPS_PROXY for loopback too
		// Git would parse all of the system's certificates for every connection.
		p.sh("git -C " + j.Workspace + " config http.sslCAPath " + p.TempDir())
		j.Service = forge.Detect(append(variables, "GITLAB_CI=true", "CI_COMMIT_BRANCH=main", "CI_PROJECT_URL="+server.URL+"/unreachable",
			"CI_SERVER_TLS_CA_FILE="+authority), forge.Options{})
		return j
	}
	plans, err := p.tryPlan(onRunner(p.job()), Selection{})
	p.must(err)
	p.completes(onRunner(p.approved(plans), "CI_JOB_MANUAL=true", "PLANS_ID="+idOf(plans.archive), forge.TokenVariable+"="+forges.Token))
}
