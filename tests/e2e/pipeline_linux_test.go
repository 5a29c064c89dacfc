package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v4"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
)

// stateServer is an http backend with a state for each path.
type stateServer struct {
	url    string
	mutex  sync.Mutex
	states map[string][]byte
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
	if name := r.URL.Path[1:]; r.Method == http.MethodPost {
		s.states[name], _ = io.ReadAll(r.Body) // a state that is cut off has no output
	} else {
		_, _ = w.Write(s.states[name])
	}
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

func (s *stateServer) clear() {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	clear(s.states)
}

func outputs(expression string) string { return "output \"value\" { value = " + expression + " }\n" }

// pipeline is a repository whose jobs run the manual's file for GitLab.
type pipeline struct {
	*project
	states *stateServer
	jobs   map[string]string
}

// The manual's pipeline takes over from a team's copy of its predecessor, and deploys root modules, units and stacks with the real tools.
func TestPipeline(t *testing.T) {
	t.Parallel()
	requireFacts(t)
	p := newPipeline(t)
	p.checkCopiedScripts()

	writePipeline(t, p.ws.Dir, manualsScripts)
	p.replace("ci/plan", "pipefail\n", "pipefail\nexport TF_CLI_ARGS_plan=\"-var-file='$PWD/live/common.tfvars'\"\n")
	p.write("live/common.tfvars", "region = \"north\"\n")
	p.write("live/network/main.tf", p.states.backend("network")+"variable \"region\" {}\n"+outputs("var.region")+
		fmt.Sprintf(packsFunction, "../../.build/fn.zip"))
	p.write("live/app/main.tf", p.states.backend("app")+fmt.Sprintf(readsNetwork, p.states.url))
	p.merge("tflock")
	const db, web, queue = "live/db", "live/web", "live/stack/.terragrunt-stack/queue"
	p.wantRound(10, db, "live/dev", "live/network", "live/prod")
	p.wantValues(map[string]string{"db": "db", "dev": "2", "network": "north", "prod": "1"})
	p.wantRound(0, "live/app", db, "live/dev", "live/network", "live/prod", queue, web)
	deployed := map[string]string{"app": "north", "db": "db", "dev": "2", "network": "north", "prod": "1", "queue": "db", "web": "db"}
	p.wantValues(deployed)

	p.merge("echo text >README.md")
	p.wantJob("plan", 0, "Planning")
	if _, err := os.Stat(p.ws.Path("plans.enc")); err == nil {
		t.Error("an empty round has left plans")
	}

	// This unit reads one that is not planned, and that only a stack generates.
	p.replace("live/web/terragrunt.hcl", "../db", "../stack/.terragrunt-stack/queue")
	p.wantJob("preview", 0, "Planning", web)
	p.merge("true")
	p.wantRound(0, web)

	p.checkRefusals()
	p.wantValues(deployed)
}

// checkCopiedScripts runs the three scripts of an earlier manual, which know neither units nor an order.
func (p pipeline) checkCopiedScripts() {
	round := func(want ...string) {
		p.t.Helper()
		p.wantJob("plan", 0, "Planning", want...)
		p.wantJob("apply", 0, "Applying")
	}
	round("live/dev", "live/prod")
	p.merge("sed -i s/1/2/ modules/size/main.tf")
	round("live/dev")
	p.merge("tflock --upgrade=acme/demo:1.0.0 --root=//live/prod")
	round("live/prod")
	p.wantInstalled("live/prod", "1.0.0")
	p.wantValues(map[string]string{"dev": "2", "prod": "1"})
}

// checkRefusals adds what must not be applied, and then follows the advice.
func (p pipeline) checkRefusals() {
	p.write("live/local/main.tf", "terraform {\n  backend \"local\" {}\n}\n")
	p.write("live/bare/terragrunt.hcl", "terraform {\n  source = \"../../modules//size\"\n}\n")
	p.write("live/target/main.tf", p.states.backend("target"))
	p.write("live/target/BUILD.bazel", "load(\"@rules_tf_mirror//tf:defs.bzl\", \"tf_root_module\")\n\n"+
		"tf_root_module(\n    name = \"target\",\n    module = \":module\",\n)\n")
	p.merge("tflock")
	advice := regexp.MustCompile(`--root=-\S+`).FindAllString(p.wantJob("plan", 1, "Planning"), -1)
	slices.Sort(advice)
	if want := []string{"--root=-//live/bare", "--root=-//live/local", "--root=-//live/target"}; !slices.Equal(advice, want) {
		p.t.Fatalf("the job offers %q, want %q", advice, want)
	}

	// The unit that is left out has never been applied, so Terragrunt would give its reader the mock.
	p.replace("ci/plan", "--root=//live/...", "--root=//live/... "+strings.Join(advice, " "))
	p.write("live/a/terragrunt.hcl", unitOf(readerModule)+fmt.Sprintf(readsUnit, "../bare"))
	p.merge("tflock")
	if out := p.wantJob("plan", 1, "Planning"); !strings.Contains(out, "live/a would be applied with the mock outputs of ") {
		p.t.Fatalf("the job has failed for another reason:\n%s", out)
	}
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
func newPipeline(t *testing.T) pipeline {
	terragrunt := testtools.Optional(t, "TERRAGRUNT")
	archive, _ := filepath.Glob(testtools.Providers(t) + "/*/hashicorp/archive/*/" + hostPlatform() + "/terraform-provider-*") // it is valid
	if len(archive) == 0 {
		t.Fatal("PROVIDERS lacks hashicorp/archive")
	}
	p := pipeline{project: newGuideRepository(t), states: startStateServer(t), jobs: gitLabJobs(t)}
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
		".gitignore":                      ".terraform\n.terraform.lock.hcl\n.terragrunt-*\n.build\nplans.enc\ntfplan\n",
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
	writePipeline(t, p.ws.Dir, scriptsAsCopied)
	p.paste(".", "git init -q --initial-branch=main; git init -q --bare ../origin; git remote add origin ../origin; git add --all")
	p.installRules()
	p.setEnv("PATH=" + filepath.Dir(terragrunt) + ":" + os.Getenv("PATH"))
	p.addShortCommands()
	p.merge("tflock")
	return p
}

// gitLabJobs returns the script of each job in the manual's file.
func gitLabJobs(t *testing.T) map[string]string {
	var file map[string]struct {
		Before []string `yaml:"before_script"`
		Script []string
	}
	if err := yaml.Unmarshal(readFile(t, moduleDir, "tests/e2e/testdata/copied-scripts/gitlab.yaml"), &file); err != nil {
		t.Fatal(err)
	}
	jobs := map[string]string{}
	for name := range file {
		jobs[name] = strings.Join(slices.Concat(file["default"].Before, file[name].Script), "\n")
	}
	return jobs
}

func (p pipeline) merge(edit string) {
	p.paste(".", "git clean -dffxq -- '*/.terragrunt-*'\n"+edit+"\ngit add --all; git commit -qm edit; git push -q origin main")
}

// wantJob runs a job as on a new runner, which has only plans.enc, and has unpacked no package. It compares the exit code, and the
// directories that follow a word in the output, in any order. It returns that output.
func (p pipeline) wantJob(name string, code int, word string, dirs ...string) string {
	p.t.Helper()
	out := p.paste(".", fmt.Sprintf(`exec 2>&1
		git clean -dffxq --exclude=/plans.enc --exclude=/.rules_tf_mirror/local
		export PLAN_KEY=made-up XDG_CACHE_HOME='%s'
		trap 'echo "exit code $?"; exit 0' EXIT
		%s`, p.t.TempDir(), p.jobs[name]))
	var got []string
	for _, match := range regexp.MustCompile("(?m)^"+word+" (live/.*)$").FindAllStringSubmatch(out, -1) {
		got = append(got, match[1])
	}
	slices.Sort(got)
	if !strings.HasSuffix(out, fmt.Sprintf("exit code %d\n", code)) || !slices.Equal(got, dirs) || strings.Contains(out, "tfmirror: warning") {
		p.t.Fatalf("%s: want exit code %d, no warning, and %s %q, got %q:\n%s", name, code, word, dirs, got, out)
	}
	return out
}

func (p pipeline) wantRound(code int, dirs ...string) {
	p.t.Helper()
	p.wantJob("plan", 0, "Planning", dirs...)
	p.wantJob("apply", code, "Applying", dirs...)
}

func (p pipeline) wantValues(want map[string]string) {
	p.t.Helper()
	if diff := cmp.Diff(want, p.states.values()); diff != "" {
		p.t.Fatalf("the outputs in the states (-want +got):\n%s", diff)
	}
}
