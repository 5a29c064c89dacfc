//go:build unix

package directories

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/start/evaluation/evaluationtest"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/support/shortcommand"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/record"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

// stateServer is an http backend. A state's name is its path.
type stateServer struct {
	url string

	mutex    sync.Mutex
	states   map[string][]byte
	written  []string        // the names, in order
	rejected map[string]bool // the states that cannot be written
}

func (s *stateServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	name := strings.TrimPrefix(r.URL.Path, "/")
	s.mutex.Lock()
	defer s.mutex.Unlock()
	switch {
	case r.Method == http.MethodGet && s.states[name] == nil:
		w.WriteHeader(http.StatusNotFound)
	case r.Method == http.MethodGet:
		_, _ = w.Write(s.states[name])
	case s.rejected[name]:
		w.WriteHeader(http.StatusForbidden)
	default:
		s.states[name], s.written = body, append(s.written, name)
	}
}

// with runs a function that reads or changes the server's fields.
func (s *stateServer) with(do func()) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	do()
}

// deployer is a repository that tfdeploy deploys with the real wrapper, tflock, Git and tools. Each job starts from a clean checkout.
// Nothing needs Bazel, because everything is locked and cached; tests/e2e has the workflows.
type deployer struct {
	*evaluationtest.Checkout
	home    string
	env     []string
	backend *stateServer
	flags   []string // for the steps that plan
}

func newDeployer(t *testing.T, tool string) *deployer {
	testtools.Long(t)
	t.Parallel()
	return newRepositoryWith(t, tool)
}

// newRepositoryWith is newDeployer for a benchmark too.
func newRepositoryWith(t testing.TB, tool string) *deployer {
	d := &deployer{Checkout: evaluationtest.New(t), home: fsutil.RealPath(t.TempDir())}
	d.backend = &stateServer{states: map[string][]byte{}, rejected: map[string]bool{}}
	d.Must(os.Symlink(testtools.Helper(t), d.Path("tfmirror"))) // it has no digest of its sources
	d.Append("MODULE.bazel", fmt.Sprintf(`use_extension("@rules_tf_mirror//tf:extensions.bzl", "tfmirror").local(binary = %q, platform = %q)`,
		"//:tfmirror", evaluationtest.Platform))
	server := httptest.NewServer(d.backend)
	t.Cleanup(server.Close)
	d.backend.url = server.URL
	d.env = isolate.Environ(d.home, "PLAN_KEY="+strings.Repeat("k", 32), "REPO_TOKEN=made-up")
	if tool == "tofu" {
		d.lockProgram(tool, "1.9.5", testtools.Tofu(t))
		d.Download("use_tofu = True")
		d.Write("providers.json", "[]")
		maps.DeleteFunc(d.Facts, func(key string, _ any) bool { return strings.Contains(key, "terraform") })
		d.SaveFacts()
	} else {
		d.lockProgram(tool, "1.9.5", testtools.Terraform(t))
	}
	for _, name := range []string{tool, "terragrunt", shortcommand.Lock, shortcommand.Deploy, shortcommand.WithMirror} {
		request := []string{testtools.Helper(t), shortcommand.Flag, string(shortcommand.Kept), d.Dir, d.home + "/local/tfmirror"}
		request = append(request, "", "//:providers_lock", "/no/script/that/starts/bazel", name)
		d.Must(os.MkdirAll(d.Path(shortcommand.Dir), 0o755))
		testtools.WriteScript(t, d.Path(shortcommand.Dir+"/"+name), "#!/bin/bash -p\nexec "+shellLine(request)+` "$@"`)
	}
	d.Write(".gitignore", ".terraform\n.terraform.lock.hcl\n.terragrunt-*\n*.gpg\n*.tfstate\n")
	d.sh("git init -q --bare ~/origin; git init -q -b main; git remote add origin ~/origin")
	d.merge(nil)
	return d
}

func shellLine(words []string) (line string) {
	for _, word := range words {
		line += " " + shell.Word(word)
	}
	return line
}

func (d *deployer) lockProgram(name, version, program string) {
	d.LockToolScript(name, version, "#!/bin/bash -p\nexec "+shell.Word(program)+` "$@"`)
}

// withTerragrunt locks it, and adds the module that the units deploy. That passes its input on as an output.
func (d *deployer) withTerragrunt() *deployer {
	d.lockProgram("terragrunt", "1.0.6", testtools.Optional(d.TB, "TERRAGRUNT"))
	d.Replace("tf.MODULE.bazel", "platforms =", `terragrunt_version = "1.0.6", platforms =`)
	d.merge(sources{"modules/echo/main.tf": "variable \"word\" {}\n" + givesValue("var.word")})
	return d
}

func (d *deployer) command(script string) *exec.Cmd {
	cmd := exec.CommandContext(d.Context(), "bash", "-ec", "PATH="+shell.Word(d.Path(shortcommand.Dir))+":$PATH; "+script)
	cmd.Dir, cmd.Env = d.Dir, d.env
	return cmd
}

func (d *deployer) sh(script string) string {
	d.Helper()
	out, err := d.command(script).CombinedOutput()
	if err != nil {
		d.Fatalf("%s: %v\n%s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}

func (d *deployer) equal(got, want any) {
	d.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		d.Fatalf("-want +got:\n%s", diff)
	}
}

// sources has texts by the name of their file. An empty one deletes it.
type sources map[string]string

func (d *deployer) commit(changes ...sources) {
	for _, files := range changes {
		for name, text := range files {
			if text == "" {
				d.Must(os.RemoveAll(d.Path(name)))
			} else {
				d.Write(name, text)
			}
		}
	}
	d.sh("git add -A; git commit -q --allow-empty -m change")
}

func (d *deployer) merge(changes ...sources) {
	d.commit(changes...)
	d.sh("git push -qf origin main")
}

// jobResult is what a job has printed and reported.
type jobResult struct {
	code    int
	log     string
	id      string // of the plans that it offers for approval
	summary summary.Summary
}

// statuses returns a text such as "app planned, net unchanged".
func (r jobResult) statuses() string {
	var all []string
	for _, root := range r.summary.Roots {
		all = append(all, strings.TrimPrefix(root.Label, "live/")+" "+string(root.Status))
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

var planID = regexp.MustCompile(`--approve=([0-9a-f]+)`)

const cleanCheckout = "git clean -ffdxq -e /plans.gpg; "

// job runs a command line in a clean checkout.
func (d *deployer) job(line string) (r jobResult) {
	cmd := d.command(cleanCheckout + line)
	out, _ := cmd.CombinedOutput()
	r.code, r.log = cmd.ProcessState.ExitCode(), string(out)
	if testing.Verbose() {
		d.Logf("%s: exit code %d\n%s", line, r.code, out)
	}
	if match := planID.FindStringSubmatch(r.log); match != nil {
		r.id = match[1]
	}
	fsutil.LoadJSON(d.Path(filepath.Join("plans", summary.JSONFile)), &r.summary)
	return r
}

func (d *deployer) expectJob(code int, line string) jobResult {
	d.Helper()
	r := d.job(line)
	if r.code != code {
		d.Fatalf("%s: exit code %d, want %d\n%s", line, r.code, code, r.log)
	}
	return r
}

func (d *deployer) expectStatuses(r jobResult, want string) jobResult {
	d.Helper()
	if got := r.statuses(); got != want {
		d.Fatalf("got %q, want %q\n%s", got, want, r.log)
	}
	return r
}

func (d *deployer) preview(code int, statuses string) jobResult {
	d.Helper()
	return d.expectStatuses(d.expectJob(code, "tfdeploy preview --diff --changed=origin/main"+shellLine(d.flags)), statuses)
}

func (d *deployer) plan(code int, statuses string) jobResult {
	d.Helper()
	return d.expectStatuses(d.expectJob(code, "tfdeploy plan --diff"+shellLine(d.flags)), statuses)
}

// apply approves some plans, and expects the directories that are pending afterwards.
func (d *deployer) apply(plans jobResult, code int, pending ...string) jobResult {
	d.Helper()
	r := d.expectJob(code, "tfdeploy apply --approve="+plans.id)
	var got []string
	for _, name := range d.record().Pending {
		got = append(got, strings.TrimPrefix(name, "live/"))
	}
	if last := d.record(); !slices.Equal(got, pending) || last.Complete != (len(pending) == 0) {
		d.Fatalf("pending: %q, want %q; complete: %t\n%s", got, pending, last.Complete, r.log)
	}
	return r
}

// deploy plans and approves until nothing is left to approve.
func (d *deployer) deploy() {
	d.Helper()
	for range 6 {
		plans := d.expectJob(0, "tfdeploy plan"+shellLine(d.flags))
		if plans.id == "" || d.job("tfdeploy apply --approve="+plans.id).code == 0 {
			return
		}
	}
	d.Fatal("the deployment does not end")
}

func (d *deployer) record() (r record.LastApply) {
	d.Helper()
	d.Must(json.Unmarshal([]byte(d.sh("git -C ~/origin show refs/applied/directories:record.json")), &r))
	return r
}

// value returns the output "value" of a state, or "".
func (d *deployer) value(name string) (value string) {
	var state tfcli.State
	d.backend.with(func() { _ = json.Unmarshal(d.backend.states[name], &state) })
	_ = json.Unmarshal(state.Outputs["value"].Value, &value)
	return value
}

// expectValues takes a text such as "app=new net=new".
func (d *deployer) expectValues(want string) {
	d.Helper()
	var got []string
	for pair := range strings.FieldsSeq(want) {
		name, _, _ := strings.Cut(pair, "=")
		got = append(got, name+"="+d.value(name))
	}
	d.equal(strings.Join(got, " "), want)
}

func givesValue(expression string) string {
	return "output \"value\" {\n  value = " + expression + "\n}\n"
}

func (d *deployer) backendOf(state string) string {
	return fmt.Sprintf("terraform {\n  backend \"http\" {\n    address = \"%s/%s\"\n  }\n}\n", d.backend.url, state)
}

// reads returns a data source, whose output is outputOf(state).
func (d *deployer) reads(state string) string {
	return fmt.Sprintf("data \"terraform_remote_state\" %q {\n  backend = \"http\"\n  config = { address = \"%s/%s\" }\n}\n",
		filepath.Base(state), d.backend.url, state)
}

func outputOf(state string) string {
	return "data.terraform_remote_state." + filepath.Base(state) + ".outputs.value"
}

// root returns live/NAME, whose state has the same name.
func (d *deployer) root(name, value string, more ...string) sources {
	return sources{"live/" + name + "/main.tf": d.backendOf(name) + givesValue(value) + strings.Join(more, "")}
}

// reader returns a root module that passes on the output of another.
func (d *deployer) reader(name, upstream string, more ...string) sources {
	return d.root(name, outputOf(upstream), append(more, d.reads(upstream))...)
}

// unit returns live/NAME, which deploys the module echo.
func (d *deployer) unit(name, word string, more ...string) sources {
	return sources{"live/" + name + "/terragrunt.hcl": d.unitText(name, word, more...)}
}

func (d *deployer) unitText(state, word string, more ...string) string {
	return fmt.Sprintf(`terraform {
  source = "${get_repo_root()}/modules/echo"
}
remote_state {
  backend  = "http"
  generate = { path = "backend.tf", if_exists = "overwrite" }
  config   = { address = "%s/%s" }
}
inputs = { word = %s }
`, d.backend.url, state, word) + strings.Join(more, "")
}

// runs returns a resource whose creation runs a command.
func runs(command string) string {
	return fmt.Sprintf("resource \"terraform_data\" \"step\" {\n  provisioner \"local-exec\" { command = %q }\n}\n", command)
}
