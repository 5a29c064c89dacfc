package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"rules_tf_mirror/tests/fakes/forges"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tests/harness/workspace"
)

// pipeline is a repository whose jobs run in the developer's checkout.
type pipeline struct {
	*project
	states *stateServer
	api    *forges.Server
	probes string // the directory of the programs of addProbes, and of what they record
	cache  string // the CI service's
	home   string // of the next jobs
}

// bazelProbe records that Bazel has run, and with which environment. The short commands read it, and would not understand bazelClient.
const bazelProbe = `#!/bin/bash
env | tee -a "$ENVIRONMENTS" >"${0%/*}/bazel-has-run"
exec "${0%/*}/client" "$@"
`

// bazelClient is a format for the developer's home, and Bazel with its startup options. Bazel reads the job's ~/.bazelrc, and by default
// has its repository cache in the job's home. Its other files stay where they are, or its server would start again.
const bazelClient = `#!/bin/bash
echo "common --repository_cache=$HOME/.cache/bazel/_bazel_$(id -un)/cache/repos/v1" | cat "$0.rc" - ~/.bazelrc >"$0.$$" 2>/dev/null
HOME='%s' exec %s --bazelrc="$0.$$" "$@"
`

// addProbes puts a Bazel and a Terragrunt on PATH that record their environments, after the short commands.
func (p *pipeline) addProbes(terragrunt string) {
	p.must(os.WriteFile(p.probes+"/client.rc", []byte("common --repo_contents_cache= "+strings.Join(p.ws.Flags, " ")+"\n"), 0o644))
	p.writeBazelClient()
	testtools.WriteScript(p.t, p.probes+"/bazel", bazelProbe)
	testtools.WriteScript(p.t, p.probes+"/terragrunt", fmt.Sprintf("#!/bin/bash\nenv >>\"$ENVIRONMENTS\"\nexec '%s' \"$@\"\n", terragrunt))
	p.setEnv("ENVIRONMENTS=" + p.probes + "/environments")
	p.setEnv("STARTED=" + p.probes + "/started")
	p.setEnv("PATH=" + p.ws.Path(".rules_tf_mirror/bin") + ":" + p.jobPath())
	p.setEnv("BAZEL=" + p.probes + "/bazel")
}

func (p *pipeline) jobPath() string { return p.probes + ":" + os.Getenv("PATH") }

func (p *pipeline) writeBazelClient() {
	bazel := fmt.Sprintf("'%s' --output_base='%s' %s", p.ws.Bazel, p.ws.OutputBase, p.ws.LauncherOptions())
	testtools.WriteScript(p.t, p.probes+"/client", fmt.Sprintf(bazelClient, filepath.Join(p.scratch, "home"), bazel))
}

// emptyHome gives the next jobs empty caches. They keep Bazel's server and output base, which are expensive. The path is always the
// same, because it is part of the key of GitHub's cache.
func (p *pipeline) emptyHome() {
	p.home = filepath.Join(p.scratch, "runner")
	p.must(workspace.RemoveAll(p.home))
	p.must(os.Mkdir(p.home, 0o755))
}

// newMachine leaves the next job nothing of the earlier ones.
func (p *pipeline) newMachine(name string) {
	p.home = p.t.TempDir()
	p.newOutputBase(name)
	p.writeBazelClient()
}

func (p *pipeline) runner() forges.Runner {
	return forges.Runner{
		TB: p.t, API: p.api, Dir: p.ws.Dir, Branch: "main", Cache: p.cache, Checkout: func() { p.paste(".", "git clean -dffxq") },
		Env: slices.Concat(p.ws.Env, []string{"HOME=" + p.home, "PATH=" + p.jobPath()}),
	}
}

const deployingPage = "integrations/deploying.md"

// gitHub runs a job of the manual's workflow.
func (p *pipeline) gitHub(name string, t forges.Trigger) forges.Result {
	defer p.wantNoSecretInChildren()
	return p.runner().GitHub(blockUnder(p.t, deployingPage, "GitHub Actions", "yaml"), name, t)
}

// gitLab runs a job of the manual's pipeline.
func (p *pipeline) gitLab(name string, t forges.Trigger) forges.Result {
	defer p.wantNoSecretInChildren()
	return p.runner().GitLab(blockUnder(p.t, deployingPage, "GitLab", "yaml"), name, t)
}

// wantNoSecretInChildren reads the environments of Bazel, Terragrunt and slowResource.
func (p *pipeline) wantNoSecretInChildren() {
	if forges.HasSecret(string(readFile(p.t, p.probes, "environments"))) {
		p.t.Fatal("a child process has got PLAN_KEY or REPO_TOKEN")
	}
}

// wantOffline runs a job with an empty home. It must neither start Bazel nor send a request to a registry or a Git host.
func (p *pipeline) wantOffline(job func()) {
	p.t.Helper()
	p.emptyHome()
	p.must(os.RemoveAll(p.probes + "/bazel-has-run"))
	p.reg.Reset()
	job()
	p.wantSilence()
	if _, err := os.Stat(p.probes + "/bazel-has-run"); err == nil {
		p.t.Error("a job with a warm cache has started Bazel")
	}
}

func (p *pipeline) merge(edit string) {
	p.paste(".", "git clean -dffxq -- '*/.terragrunt-*' '*.zip' '*.tfstate' 'plans*' unsaved.gpg\n"+edit+
		"\ngit add --all; git commit -qm edit; git push -q origin main")
}

// wantPlanned compares the directories of the last plan or preview, by their last element, as in "app=waiting db=planned".
func (p *pipeline) wantPlanned(want string) {
	p.t.Helper()
	var summary struct {
		Roots []struct{ Label, Status string }
	}
	p.must(json.Unmarshal([]byte(p.read("plans/summary.json")), &summary))
	statuses := map[string]string{}
	for _, root := range summary.Roots {
		statuses[path.Base(root.Label)] = root.Status
	}
	if got := assignments(statuses); got != want {
		p.t.Fatalf("the job has planned %s, want %s:\n%s", got, want, p.read("plans/summary.md"))
	}
}

// wantValues compares the output of each state, as in "dev=2 prod=1".
func (p *pipeline) wantValues(want string) {
	p.t.Helper()
	if got := assignments(p.states.values()); got != want {
		p.t.Fatalf("the states have %s, want %s", got, want)
	}
}

func assignments(values map[string]string) string {
	var words []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		words = append(words, name+"="+values[name])
	}
	return strings.Join(words, " ")
}

// copiedScripts has ci/plan, ci/apply and their workflows from the manual of b245ccdd. Teams have copies, so never edit them.
const copiedScripts = "tests/e2e/testdata/copied-scripts"

func writeCopiedScripts(t *testing.T, repository string) {
	for _, tool := range []string{"jq", "openssl"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip("the copied scripts need " + tool)
		}
	}
	run(t, repository, nil, "mkdir", "ci")
	for _, name := range []string{"ci/plan", "ci/apply"} {
		testtools.WriteScript(t, filepath.Join(repository, name), string(readFile(t, moduleDir, copiedScripts, name)))
	}
}

// wantCopiedRound runs the jobs plan and apply of the copied scripts. It compares the directories of both, and the exit code of apply.
func (p *pipeline) wantCopiedRound(code int, dirs ...string) {
	p.t.Helper()
	p.wantCopiedJob("plan", 0, "Planning", dirs)
	p.wantCopiedJob("apply", code, "Applying", dirs)
}

// wantCopiedJob runs a job as on a new runner, which has only plans.enc, and has unpacked no package. It compares the exit code, and the
// directories that follow a word in the output, in any order.
func (p *pipeline) wantCopiedJob(name string, code int, word string, dirs []string) {
	p.t.Helper()
	var jobs map[string]struct {
		Before []string `yaml:"before_script"`
		Script []string
	}
	p.must(yaml.Unmarshal(readFile(p.t, moduleDir, copiedScripts, "gitlab.yaml"), &jobs))
	out := p.paste(".", fmt.Sprintf(`exec 2>&1
		git clean -dffxq --exclude=/plans.enc --exclude=/.rules_tf_mirror/local
		export PLAN_KEY=made-up XDG_CACHE_HOME='%s'
		trap 'echo "exit code $?"; exit 0' EXIT
		%s`, p.t.TempDir(), strings.Join(slices.Concat(jobs["default"].Before, jobs[name].Script), "\n")))
	var got []string
	for _, match := range regexp.MustCompile("(?m)^"+word+" (live/.*)$").FindAllStringSubmatch(out, -1) {
		got = append(got, match[1])
	}
	slices.Sort(got)
	if !strings.HasSuffix(out, fmt.Sprintf("exit code %d\n", code)) || !slices.Equal(got, dirs) || strings.Contains(out, "tfmirror: warning") {
		p.t.Fatalf("%s: want exit code %d, no warning, and %s %q, got %q:\n%s", name, code, word, dirs, got, out)
	}
}
