package e2e

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/cgi"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
)

const atlantisPage = "integrations/atlantis.md"

// asAtlantis returns the beginning of a script that sets $terraform, and runs the manual's env step for a project with a version, or
// without one if that is empty. Atlantis merges standard error into the variable's value.
func asAtlantis(job *project, version string) string {
	terraform := filepath.Join(job.t.TempDir(), "terraform")
	testtools.WriteScript(job.t, terraform, blockUnder(job.t, atlantisPage, "Prepare the server", "sh"))
	command, defaultVersion := atlantisStep(job.t), atlantisDefault(job.t)
	return job.exportClient() + fmt.Sprintf(`terraform='%s'
		export ATLANTIS_TERRAFORM_VERSION=%s ATLANTIS_DEFAULT_TF_VERSION=%s
		"$terraform" version >&2
		if "$terraform" init; then exit 1; fi
		export WITH_MIRROR="$({ %s } 2>&1)"
		`, terraform, cmp.Or(version, defaultVersion), "v"+defaultVersion, command)
}

func atlantisStep(t *testing.T) string {
	return snippets(t, blockUnder(t, atlantisPage, "Add the workflow", "yaml"), `(?s)command: \|\n(.*?) +- init`)[0]
}

// atlantisDefault returns the server's default version, which the manual's script reports.
func atlantisDefault(t *testing.T) string {
	return snippets(t, blockUnder(t, atlantisPage, "Prepare the server", "sh"), `Terraform v([\d.]+)`)[0]
}

// If the server's default were the release that the manual uses, a project that specifies it would be upgraded with `version`.
func TestAtlantisStepKeepsTheVersionOfAProject(t *testing.T) {
	t.Parallel()
	testtools.RequireCheckout(t)
	top := t.TempDir()
	for _, name := range []string{"MODULE.bazel", "bin/bazel", ".rules_tf_mirror/bin/with_mirror", "live/main.tf"} {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(top, name)), 0o755); err != nil {
			t.Fatal(err)
		}
		testtools.WriteScript(t, filepath.Join(top, name), "#!/bin/sh\necho \"${0##*/} $*\"\n")
	}
	for version, want := range map[string]string{"1.16.7": "//tf:version=1.16.7 ", atlantisDefault(t): "with_mirror --locked --env=sh"} {
		script := fmt.Sprintf("PATH='%s/bin':$PATH ATLANTIS_TERRAFORM_VERSION=%s ATLANTIS_DEFAULT_TF_VERSION=%s\n%s",
			top, version, atlantisDefault(t), atlantisStep(t))
		if got := run(t, filepath.Join(top, "live"), nil, "bash", "-c", script); !strings.Contains(got, want) {
			t.Errorf("%s runs %s, want %s", version, got, want)
		}
	}
}

// checkAtlantis runs the manual's scripts as Atlantis does, which merges standard error into a plan's JSON.
func checkAtlantis(job *project) {
	job.must(os.RemoveAll(job.ws.Path("live/.terraform")))
	out := job.paste("live", asAtlantis(job, "")+`"$terraform" init -input=false -upgrade >&2
		"$terraform" plan -input=false -out=default.tfplan >&2
		TF_LOG=info "$terraform" show -json default.tfplan 2>&1`)
	job.wantPlannedChanges(out, 1)
}

func (p *project) wantPlannedChanges(text string, want int) {
	var plan struct {
		Changes []any `json:"resource_changes"`
	}
	if err := json.Unmarshal([]byte(text), &plan); err != nil || len(plan.Changes) != want {
		p.t.Errorf("want a plan with %d changes, got %v:\n%s", want, err, text)
	}
}

// The real Atlantis plans and applies with the manual's workflow. dev is ahead of prod, and the module's tag has moved since locking.
func TestAtlantis(t *testing.T) {
	program := testtools.Optional(t, "ATLANTIS")
	requireFacts(t)
	testtools.WithoutNetwork(t, func(t *testing.T) {
		p := newGuideProject(t)
		p.serveBazelModules()
		net := p.reg.Host("git.acme.dev").Repository("acme/net")
		net.Tag("v1.0.0", net.Commit(registry.Files{"main.tf": `output "name" { value = "reviewed" }`}))
		root := required("~> 1.0") + fmt.Sprintf("module \"net\" { source = \"git::%s?ref=v1.0.0\" }\n", net.URL()) +
			"resource \"demo_pet\" \"pet\" { prefix = module.net.name }\noutput \"prefix\" { value = demo_pet.pet.prefix }\n"
		p.write("dev/main.tf", root)
		p.write("prod/main.tf", root+"terraform {\n  required_version = \"1.15.5\"\n}\n")
		p.lock(0, nil)
		p.publishDemo("1.2.0")
		p.lock(0, nil, "--upgrade=acme/demo", "--root=//dev")
		p.write("unlocked/main.tf", strings.Replace(root, "v1.0.0", "v2.0.0", 1))
		p.must(p.ws.Commit(t.Context()))
		p.shutdown()
		later := net.Commit(registry.Files{"main.tf": `output "name" { value = "moved" }`})
		net.DeleteTag("v1.0.0").Tag("v1.0.0", later).Tag("v2.0.0", later)

		a := startAtlantis(p, program)
		for dir, version := range map[string]string{"dev": "1.2.0", "prod": "1.1.0"} {
			a.comment("plan -d "+dir, "1 to add", `"reviewed"`)
			a.clone.wantInstalled(dir, version)
			p.wantPlannedChanges(a.clone.read(dir+"/default.json"), 1)
			a.comment("apply -d "+dir, "1 added", `prefix = "reviewed"`)
		}
		a.comment("plan -d dev", "No changes")
		a.comment("state -d dev rm demo_pet.pet", "Removed demo_pet.pet")
		a.comment("plan -d unlocked", "Plan Error", "--locked")
	})
}

// atlantis is a server with one pull request, on a stand-in for Gitea. Its network namespace leaves every port free.
type atlantis struct {
	clone      *project
	repository string // as JSON
	replies    chan string
}

const atlantisURL = "http://127.0.0.1:4141"

func startAtlantis(p *project, program string) *atlantis {
	dir := p.t.TempDir()
	ws := *p.ws
	ws.Dir = filepath.Join(dir, "data/repos/acme/infra/1/default")
	ws.OutputBase = ""
	a := &atlantis{clone: &project{t: p.t, ws: &ws, scratch: p.scratch}, replies: make(chan string, 10)}
	a.clone.newOutputBase("atlantis")
	forge := a.serveGitea(p)

	testtools.WriteScript(p.t, dir+"/terraform", blockUnder(p.t, atlantisPage, "Prepare the server", "sh"))
	p.must(os.Symlink("terraform", dir+"/terraform1.15.5")) // for prod's required_version
	testtools.WriteScript(p.t, dir+"/bazel", "#!/bin/bash\n"+a.clone.prelude()+`client "$@"`)
	// The policy check would need Conftest, so its first step joins the plan.
	workflow := strings.Replace(blockUnder(p.t, atlantisPage, "Add the workflow", "yaml"), "- plan\n", "- plan\n        - show\n", 1)
	p.must(os.WriteFile(dir+"/repos.yaml", []byte(workflow), 0o644))

	server := exec.CommandContext(p.t.Context(), program, "server", "--tf-download=false", "--repo-config=repos.yaml", "--data-dir=data",
		"--gitea-base-url="+forge, "--gitea-user=atlantis", "--gitea-token=made-up", "--atlantis-url="+atlantisURL,
		"--repo-allowlist=*", "--allow-commands=all", "--log-level=warn")
	server.Dir = dir
	server.Env = append(slices.Clone(ws.Env), "PATH="+dir+":"+os.Getenv("PATH"), "CHECKPOINT_DISABLE=1",
		"ATLANTIS_DEFAULT_TF_VERSION="+atlantisDefault(p.t))
	server.Stderr = os.Stderr
	p.must(server.Start())
	p.t.Cleanup(func() { _ = server.Wait() }) // the context has killed it
	for range 600 {
		if response, err := http.Get(atlantisURL + "/healthz"); err == nil {
			response.Body.Close()
			return a
		}
		time.Sleep(100 * time.Millisecond)
	}
	p.t.Fatal("Atlantis does not start")
	return nil
}

// serveGitea publishes the project's commit as a pull request, and returns the server's URL.
func (a *atlantis) serveGitea(p *project) string {
	mux := http.NewServeMux()
	server := httptest.NewServer(mux)
	p.t.Cleanup(server.Close)
	git, err := exec.LookPath("git")
	p.must(err)
	mux.Handle("/acme/infra.git/", &cgi.Handler{
		Path: git, Args: []string{"http-backend"}, Root: "/acme/infra.git",
		Env: []string{"GIT_HTTP_EXPORT_ALL=1", "GIT_PROJECT_ROOT=" + p.ws.Path(".git")},
	})
	a.repository = fmt.Sprintf(`{"full_name": "acme/infra", "clone_url": "%s/acme/infra.git"}`, server.URL)
	commit := strings.TrimSpace(run(p.t, p.ws.Dir, nil, "git", "rev-parse", "HEAD"))
	branch := fmt.Sprintf(`{"ref": "main", "sha": %q, "repo": %s}`, commit, a.repository)
	mux.HandleFunc("/api/", func(w http.ResponseWriter, r *http.Request) {
		answer := "{}"
		switch path.Base(r.URL.Path) {
		case "version":
			answer = `{"version": "1.24.0"}`
		case "1":
			answer = fmt.Sprintf(`{"number": 1, "state": "open", "html_url": %q, "user": {"login": "author"}, "head": %s, "base": %[2]s}`,
				server.URL, branch)
		case "files", "reviews", "labels":
			answer = "[]"
		case "comments":
			var comment struct{ Body string }
			_ = json.NewDecoder(r.Body).Decode(&comment) // an empty reply fails the test
			a.replies <- comment.Body
		}
		_, _ = io.WriteString(w, answer)
	})
	return server.URL
}

// comment gives Atlantis a command, and expects texts in its reply.
func (a *atlantis) comment(command string, texts ...string) {
	p := a.clone
	event := fmt.Sprintf(`{"action": "created", "issue": {"number": 1}, "repository": %s,
		"comment": {"body": "atlantis %s", "user": {"login": "author"}}}`, a.repository, command)
	request, err := http.NewRequestWithContext(p.t.Context(), http.MethodPost, atlantisURL+"/events", strings.NewReader(event))
	p.must(err)
	request.Header.Set("X-Gitea-Event", "issue_comment")
	request.Header.Set("X-Gitea-Event-Type", "pull_request_comment")
	response, err := http.DefaultClient.Do(request)
	p.must(err)
	response.Body.Close()
	select {
	case reply := <-a.replies:
		p.t.Logf("atlantis %s:\n%s", command, reply)
		for _, text := range texts {
			if !strings.Contains(reply, text) {
				p.t.Fatalf("the reply lacks %q", text)
			}
		}
		time.Sleep(2 * time.Second) // Atlantis replies before it has recorded the result
	case <-time.After(10 * time.Minute):
		p.t.Fatalf("no reply to %q, which Atlantis has received with %s", command, response.Status)
	}
}
