package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"rules_tf_mirror/tests/fakes/forges"
	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
)

// stateServer is an http backend with a state for each path.
type stateServer struct {
	url    string
	mutex  sync.Mutex
	states map[string][]byte

	readOnly string // the name of a state that cannot be written
}

func startStateServer(t *testing.T) *stateServer {
	s := &stateServer{states: map[string][]byte{}}
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	s.url = server.URL
	return s
}

func (s *stateServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	switch name := r.URL.Path[1:]; {
	case r.Method != http.MethodPost:
		_, _ = w.Write(s.states[name])
	case name == s.readOnly:
		w.WriteHeader(http.StatusForbidden)
	default:
		s.states[name], _ = io.ReadAll(r.Body) // a state that is cut off has no output
	}
}

// reject refuses to write one state from now on, or none.
func (s *stateServer) reject(name string) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.readOnly = name
}

func (s *stateServer) backend(name string) string {
	return fmt.Sprintf("terraform {\n  backend \"http\" {\n    address = \"%s/%s\"\n  }\n}\n", s.url, name)
}

// values returns the output "value" of each state.
func (s *stateServer) values() map[string]string {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	values := map[string]string{}
	for name, text := range s.states {
		var state struct {
			Outputs map[string]struct{ Value string }
		}
		_ = json.Unmarshal(text, &state) // the caller sees that the value is missing
		values[name] = state.Outputs["value"].Value
	}
	return values
}

func (s *stateServer) text(name string) string {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return string(s.states[name])
}

func (s *stateServer) clear() {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	clear(s.states)
}

func outputs(expression string) string { return "output \"value\" { value = " + expression + " }\n" }

const db, web, queue = "live/db", "live/web", "live/stack/.terragrunt-stack/queue"

// The manual's two workflows take over from a team's copies of the earlier scripts, and deploy root modules, units and stacks with the
// real tools.
func TestPipeline(t *testing.T) {
	t.Parallel()
	requireFacts(t)
	p := newPipeline(t)
	p.checkCopiedScripts()

	p.write("live/common.tfvars", "region = \"north\"\n")
	p.write("live/network/main.tf", p.states.backend("network")+"variable \"region\" {}\n"+outputs("var.region")+
		fmt.Sprintf(packsFunction, "../../.build/fn.zip"))
	p.write("live/app/main.tf", p.states.backend("app")+fmt.Sprintf(readsNetwork, p.states.url))
	p.merge("git rm -rq ci; tflock")
	p.setEnv("TF_CLI_ARGS_plan=-var-file='" + p.ws.Path("live/common.tfvars") + "'")

	p.checkFirstDeployment()
	p.checkPullRequest()
	p.checkRejectedState()
	p.checkCancellation()
	p.checkMergeRequest()
	p.checkGitLabDeployment()
	p.checkGitLabCancellation()
}

// checkCopiedScripts runs the scripts and their file for GitLab. TestMirrorGuide runs their workflow for GitHub.
func (p *pipeline) checkCopiedScripts() {
	p.wantCopiedRound(10, db, "live/dev", "live/prod")
	p.wantValues("db=db dev=1 prod=1")
	p.wantCopiedRound(0, db, "live/dev", "live/prod", queue, web)
	p.wantValues("db=db dev=1 prod=1 queue=db web=db")
}

// checkFirstDeployment plans everything, without required reviewers. The reader of a new directory needs a second round.
func (p *pipeline) checkFirstDeployment() {
	p.emptyHome()
	p.gitHub("check", forges.Push).Want(forges.Succeeded)
	p.gitHub("preview", forges.Push).Want(forges.Skipped)

	p.newMachine("plan")
	plan := p.gitHub("plan", forges.Push).Want(forges.Succeeded)
	p.wantPlanned("app=waiting db=unchanged dev=unchanged network=planned prod=unchanged queue=unchanged web=unchanged")
	p.gitHub("apply", plan.Next()).Want(forges.Skipped)

	p.newMachine("apply")
	forged := plan.Approval()
	forged.Run = forges.RunOfPullRequest
	p.gitHub("apply", forged).Want(forges.Failed, "pull_request")
	p.wantValues("db=db dev=1 prod=1 queue=db web=db")
	p.gitHub("apply", plan.Approval()).Want(forges.Failed)
	p.wantValues("db=db dev=1 network=north prod=1 queue=db web=db")

	p.api.Set(forges.Approved)
	plan = p.gitHub("plan", forges.Manual).Want(forges.Succeeded)
	p.wantPlanned("app=planned")
	p.gitHub("apply", plan.Approval()).Want(forges.Succeeded)
	p.wantValues("app=north db=db dev=1 network=north prod=1 queue=db web=db")
}

// proposal changes a root module with a provider, and makes a unit read one that is not planned, and that only a stack generates.
const proposal = `git checkout -q --detach; sed -i 's/"1"/"proposed"/' live/prod/main.tf
	sed -i 's|\.\./db|../stack/.terragrunt-stack/queue|' live/web/terragrunt.hcl; git commit -qam proposal`

// checkPullRequest runs the jobs of a pull request from the cache that main has saved, and then the workflow for a team's own pipeline.
func (p *pipeline) checkPullRequest() {
	deploying := p.home
	p.paste(".", proposal)
	p.wantOffline(func() { p.gitHub("check", forges.PullRequest).Want(forges.Succeeded) })
	p.wantOffline(func() { p.wantPreview(p.gitHub("preview", forges.PullRequest)) })
	p.gitHub("plan", forges.PullRequest).Want(forges.Skipped)
	p.gitHub("apply", forges.PullRequest).Want(forges.Skipped)
	p.wantOffline(func() {
		workflow := blockUnder(p.t, "integrations/github-actions.md", "Add the workflow", "yaml")
		if job := p.runner().GitHub(workflow, "plan", forges.PullRequest).Want(forges.Succeeded); !strings.Contains(job.Log, "No changes") {
			p.t.Errorf("the team's own job has not planned:\n%s", job.Log)
		}
	})
	p.paste(".", "git checkout -q main")
	p.home = deploying
}

func (p *pipeline) wantPreview(job forges.Result) {
	p.t.Helper()
	job.Want(forges.Succeeded, "proposed")
	p.wantPlanned("prod=planned web=unchanged")
	if comments := p.api.Comments(); len(comments) != 1 || !strings.Contains(comments[0].Body, strings.TrimSpace(job.Summary)) {
		p.t.Errorf("want one comment with the summary, got %v", comments)
	}
}

// checkRejectedState approves a plan although another has failed. The backend rejects its state, which the team recovers from the ref.
func (p *pipeline) checkRejectedState() {
	p.merge(`sed -i s/1/2/ modules/size/main.tf; echo 'variable "missing" {}' >live/app/broken.tf`)
	plan := p.gitHub("plan", forges.Push).Want(forges.Failed)
	p.wantPlanned("app=failed dev=planned")
	p.states.reject("dev")
	p.gitHub("apply", plan.Approval()).Want(forges.Failed)

	p.merge("git rm -q live/app/broken.tf")
	p.gitHub("apply", p.gitHub("plan", forges.Push).Want(forges.Failed, "tfdeploy recover").Next()).Want(forges.Skipped)
	p.recover("")
	p.wantValues("app=north db=db dev=2 network=north prod=1 queue=db web=db")
	plan = p.gitHub("plan", forges.Manual).Want(forges.Succeeded)
	p.wantPlanned("app=unchanged dev=unchanged")
	p.gitHub("apply", plan.Next()).Want(forges.Skipped)
}

// checkCancellation cancels an apply. The step after it waits for the state, which the backend rejects. The repository refuses the ref too,
// so only the artifact has that state.
func (p *pipeline) checkCancellation() {
	p.addSlowResource("live/dev")
	plan := p.gitHub("plan", forges.Push).Want(forges.Succeeded)
	p.wantPlanned("app=unchanged dev=planned")
	p.states.reject("dev")
	p.refuseUnsavedRefs()
	apply := p.gitHub("apply", p.cancelled(plan.Approval())).Want(forges.Cancelled)
	p.recoverArtifact(apply.Artifacts + "/unsaved-states-1/unsaved.gpg")
	p.wantTainted("dev")
}

// checkMergeRequest previews twice on GitLab. The first job fills the cache.
func (p *pipeline) checkMergeRequest() {
	p.api.Set(forges.State{})
	p.paste(".", proposal)
	p.newMachine("preview")
	p.wantPreview(p.gitLab("preview", forges.PullRequest))
	p.wantOffline(func() { p.wantPreview(p.gitLab("preview", forges.PullRequest)) })
	p.gitLab("plan", forges.PullRequest).Want(forges.Skipped)
	p.paste(".", "git checkout -q main")
}

// checkGitLabDeployment continues GitHub's record. It approves plans although another has failed, and recovers a state from the artifact.
func (p *pipeline) checkGitLabDeployment() {
	p.newMachine("gitlab")
	p.merge(`sed -i 's/"1"/"2"/' live/prod/main.tf; echo 'variable "missing" {}' >live/app/broken.tf`)
	plan := p.gitLab("plan", forges.Push).Want(forges.Warned)
	p.wantPlanned("app=failed dev=planned prod=planned")
	p.gitLab("all-planned", plan.Next()).Want(forges.Failed)
	p.states.reject("prod")
	p.refuseUnsavedRefs()
	apply := p.gitLab("apply", plan.Approval()).Want(forges.Failed)
	p.gitLab("apply", p.gitLab("plan", forges.Manual).Want(forges.Failed).Next()).Want(forges.Skipped)
	p.recoverArtifact(apply.Artifacts + "/unsaved.gpg")
	p.wantValues("app=north db=db dev=2 network=north prod=2 queue=db web=db")
}

// checkGitLabCancellation cancels the apply of a unit, whose state the backend rejects. A cancelled job has no artifacts there.
func (p *pipeline) checkGitLabCancellation() {
	p.paste(".", "git rm -q live/app/broken.tf")
	p.addSlowResource(web)
	plan := p.gitLab("plan", forges.ManualForAll).Want(forges.Succeeded)
	p.wantPlanned("app=unchanged db=unchanged dev=unchanged network=unchanged prod=unchanged queue=unchanged web=planned")
	p.gitLab("all-planned", plan.Next()).Want(forges.Succeeded)
	p.states.reject("web")
	p.gitLab("apply", p.cancelled(plan.Approval())).Want(forges.Cancelled)
	p.recover("")
	p.wantTainted("web")

	plan = p.gitLab("plan", forges.Manual).Want(forges.Succeeded, "web</code> | planned")
	p.gitLab("apply", plan.Approval()).Want(forges.Succeeded)
}

// slowResource has a provisioner that hangs while the file $STARTED is empty. It writes its environment.
const slowResource = `resource "terraform_data" "slow" {
  provisioner "local-exec" { command = "env >>$ENVIRONMENTS; test -s $STARTED || { echo yes >$STARTED; exec sleep 300; }" }
}
`

func (p *pipeline) addSlowResource(dir string) {
	p.must(os.RemoveAll(p.probes + "/started"))
	p.write(dir+"/slow.tf", slowResource)
	p.merge("true")
}

// cancelled returns a trigger whose job is cancelled during slowResource.
func (p *pipeline) cancelled(t forges.Trigger) forges.Trigger {
	t.CancelOn = p.probes + "/started"
	return t
}

func (p *pipeline) wantTainted(state string) {
	p.t.Helper()
	if !strings.Contains(p.states.text(state), `"tainted"`) {
		p.t.Fatalf("the state of %s lacks the interrupted resource", state)
	}
}

const originsHook = "../origin.git/hooks/update"

func (p *pipeline) refuseUnsavedRefs() {
	testtools.WriteScript(p.t, p.ws.Path(originsHook), "#!/bin/sh\ncase $1 in refs/unsaved/*) exit 1; esac\n")
}

// recoverArtifact follows the manual for a job that could not push the ref.
func (p *pipeline) recoverArtifact(file string) {
	p.recover("'" + file + "'")
	p.paste(".", "rm "+originsHook+"; git push -q origin :refs/applying/directories")
}

// recover runs that step in a clean checkout, and then the commands that it prints.
func (p *pipeline) recover(argument string) {
	p.states.reject("")
	p.paste(".", p.paste(".", "git clean -dffxq; PLAN_KEY="+forges.PlanKey+" tfdeploy recover "+argument))
	p.wantNoSecretInChildren()
}

const includesRoot = "include \"root\" {\n  path = find_in_parent_folders(\"root.hcl\")\n}\n"

const readerModule = "${get_repo_root()}/modules//reader"

func unitOf(source string) string {
	return includesRoot + "terraform {\n  source = \"" + source + "\"\n}\n"
}

// rootOfUnits is a format for the URL of the states.
const rootOfUnits = `remote_state {
  backend  = "http"
  generate = { path = "backend.tf", if_exists = "overwrite" }
  config   = { address = "%s/${basename(get_terragrunt_dir())}" }
}
`

// readsUnit is a format for the path of a dependency.
const readsUnit = `dependency "upstream" {
  config_path  = "%s"
  mock_outputs = { value = "mock" }
}

inputs = { name = dependency.upstream.outputs.value }
`

// readsNetwork is a format for the URL of the states.
const readsNetwork = `data "terraform_remote_state" "network" {
  backend = "http"
  config  = { address = "%s/network" }
}

output "value" { value = data.terraform_remote_state.network.outputs.value }
`

// packsFunction is a format for the path of a zip, which the plan writes and the apply needs.
const packsFunction = `terraform {
  required_providers {
    archive = { source = "acme/archive" }
  }
}

data "archive_file" "function" {
  type        = "zip"
  source_file = "${path.module}/main.tf"
  output_path = "%s"
}

resource "terraform_data" "function" {
  provisioner "local-exec" { command = "test -s ${data.archive_file.function.output_path}" }
}
`

// newPipeline has two root modules, two units, a stack, and the copied scripts. db has a locked source, which calls a locked module.
// The stack's unit has a local source, and web has none. Each of those four packs a function into its own copy.
func newPipeline(t *testing.T) *pipeline {
	terragrunt := testtools.Optional(t, "TERRAGRUNT")
	archive, _ := filepath.Glob(testtools.Providers(t) + "/*/hashicorp/archive/*/" + hostPlatform() + "/terraform-provider-*") // it is valid
	if len(archive) == 0 {
		t.Fatal("PROVIDERS lacks hashicorp/archive")
	}
	p := &pipeline{
		project: newGuideRepository(t), states: startStateServer(t), api: forges.Start(t, forges.State{}),
		probes: t.TempDir(), cache: t.TempDir(),
	}
	release := p.reg.Host(terraformHost).Provider("acme/archive").Version("1.0.0", defaultPlatforms)
	release.Zip(hostPlatform()).Files(registry.File{Name: release.ExecutableName(), Mode: 0o755, Path: archive[0]})
	const catalogURL = "git::https://git.acme.dev/catalog.git"
	catalog := p.reg.Host("git.acme.dev").Repository("catalog")
	catalog.Tag("v1.0.0", catalog.Commit(registry.Files{
		"fn/main.tf": fmt.Sprintf(packsFunction, "${path.module}/fn.zip"),
		"db/main.tf": fmt.Sprintf(packsFunction, "db.zip") + outputs(`"db"`) + `module "fn" { source = "` + catalogURL + `//fn?ref=v1.0.0" }`,
	}))
	reader := "variable \"name\" {}\n" + outputs("var.name") + fmt.Sprintf(packsFunction, "reader.zip")
	for name, text := range map[string]string{
		".gitignore":                      ".terraform\n.terraform.lock.hcl\n.terragrunt-*\n.build\nplans.enc\n",
		"modules/size/main.tf":            outputs(`"1"`),
		"modules/reader/main.tf":          reader,
		"live/web/main.tf":                reader,
		"live/dev/main.tf":                "module \"size\" { source = \"../../modules/size\" }\n" + outputs("module.size.value"),
		"live/dev/state.tf":               p.states.backend("dev"),
		"live/prod/main.tf":               required("~> 1.0") + outputs(`"1"`),
		"live/prod/state.tf":              p.states.backend("prod"),
		"live/root.hcl":                   fmt.Sprintf(rootOfUnits, p.states.url),
		"live/db/terragrunt.hcl":          unitOf(catalogURL + "//db?ref=v1.0.0"),
		"live/web/terragrunt.hcl":         includesRoot + fmt.Sprintf(readsUnit, "../db"),
		"units/queue/terragrunt.hcl":      unitOf(readerModule) + fmt.Sprintf(readsUnit, "${get_repo_root()}/live/db"),
		"live/stack/terragrunt.stack.hcl": "unit \"queue\" {\n  source = \"../../units/queue\"\n  path   = \"queue\"\n}\n",
	} {
		p.write(name, text)
	}
	writeCopiedScripts(t, p.ws.Dir)
	p.paste(".", "git init -q --initial-branch=main; git init -q --bare ../origin.git; git remote add origin ../origin.git; git add .")
	p.installRules()
	p.addProbes(terragrunt)
	p.merge("tflock")
	return p
}
