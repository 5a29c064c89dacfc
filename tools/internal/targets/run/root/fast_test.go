package root

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/root/plancheck"
)

const (
	demoFile = `resource "demo_file" "a" {
  path    = "a.txt"
  content = "one"
}
`
	demoPet = `resource "demo_pet" "it" { length = 1 }` + "\n"
	aliases = `provider "demo" { greeting = "west" }
provider "demo" {
  alias    = "east"
  greeting = "east"
}
data "demo_text" "west" { input = "w" }
module "child" {
  source    = "./child"
  providers = { demo = demo.east }
}
output "greetings" { value = "${data.demo_text.west.greeting} ${module.child.greeting}" }
`
	child = `{
  "terraform": {"required_providers": {"demo": {"source": "hashicorp/demo"}}},
  "data": {"demo_text": {"it": {"input": "e"}}},
  "resource": {"local_file": {"it": {"filename": "child.txt", "content": "${data.demo_text.it.greeting}"}}},
  "output": {"greeting": {"value": "${data.demo_text.it.greeting}"}}
}`
	required = `terraform {
  required_providers {
    local  = { source = "hashicorp/local" }
    random = { source = "hashicorp/random" }
  }
}
`
	ephemeralAndFunction = `ephemeral "random_password" "it" { length = 8 }
provider "demo" {
  alias    = "secret"
  greeting = "${length(nonsensitive(ephemeral.random_password.it.result)) == 8}"
}
resource "demo_file" "b" {
  provider = demo.secret
  path     = "b.txt"
  content  = "${provider::local::direxists("child")} ${provider::local::direxists("none")}"
}
`
)

func buildDemo(t *testing.T) string {
	testtools.Long(t)
	return testtools.Provider(t)
}

func TestFastPlans(t *testing.T) {
	demo := buildDemo(t)
	withDemo := func(test func(*project)) func(*project) {
		return func(p *project) {
			p.useBinary("demo", demo)
			test(p)
		}
	}
	t.Run("same", func(t *testing.T) { withAllTools(t, withDemo(testSameAsPlainTool)) })
	t.Run("refusal", func(t *testing.T) { withAllTools(t, withDemo(testMissingType)) })
	t.Run("provider in state", func(t *testing.T) { withBoth(t, withDemo(testProviderInStateOnly)) })
	t.Run("moved", func(t *testing.T) { withBoth(t, withDemo(testMovedToAbsentResource)) })
	t.Run("old plan", func(t *testing.T) { withAllTools(t, withDemo(testShowOldPlan)) })
	t.Run("remote state", func(t *testing.T) { withDemo(testTypeInRemoteState)(withTerraform(t)) })
	t.Run("errors", func(t *testing.T) { withDemo(testErrors)(withTerraform(t)) })
	t.Run("plain", func(t *testing.T) { withDemo(testPlainPath)(withTerraform(t)) })
	t.Run("pipes", func(t *testing.T) { withDemo(testInputsThatAreReadOnce)(withTerraform(t)) })
	t.Run("signal", func(t *testing.T) { withDemo(testSignalEndsPlan)(withTerraform(t)) })
	t.Run("checks", func(t *testing.T) { withDemo(testApplyWithChecks)(withTerraform(t)) })
	t.Run("programs", func(t *testing.T) { withDemo(testRemoteStateWithProgram)(withTerraform(t)) })
	t.Run("s3", func(t *testing.T) { withDemo(testS3Backend)(withTerraform(t)) })
	t.Run("verified", func(t *testing.T) { testChangedPackage(withTerraform(t), demo) })
}

// demo speaks protocol 6, and the others protocol 5.
func testSameAsPlainTool(p *project) {
	p.useProviders("local", "random")
	w := newTwins(p)
	w.writeBoth("versions.tf", required)
	w.writeBoth("child/main.tf.json", child)
	w.writeBoth("main.tf", demoFile+aliases)
	w.Directories = append(w.Directories, "_main/live/child")
	w.initBare()
	w.step("create demo_file.a, create module.child.local_file.it")
	if got := string(tfcli.ReadState("terraform.tfstate").Outputs["greetings"].Value); got != `"west east"` {
		w.Fatalf("the configurations gave %s", got)
	}

	// Only the state has demo_text and local_file.
	w.writeBoth("a.txt", "drift")
	w.writeBoth("main.tf", strings.Replace(demoFile, "one", "two", 1)+"provider \"demo\" { alias = \"east\" }\n")
	w.step("drift demo_file.a, update demo_file.a, delete module.child.local_file.it")

	w.writeBoth("old.txt", "found")
	w.writeBoth("import.tf", "import {\nto = demo_note.old\nid = \"old.txt\"\n}\n")
	w.step("import demo_note.old", "-generate-config-out=generated.tf")
	w.wantSameFile("generated.tf", `"found"`)
	if !w.since("1.11") {
		return
	}

	moved := strings.NewReplacer("demo_file", "demo_note", "one", "two").Replace(demoFile)
	w.writeBoth("main.tf", moved+"moved {\nfrom = demo_file.a\nto = demo_note.a\n}\n")
	w.step("move demo_note.a")

	w.writeBoth("more.tf", ephemeralAndFunction)
	w.step("create demo_file.b")
	w.wantSameFile("b.txt", "true false")
}

// The state gains a type between the launcher's reading and terraform's.
func testMissingType(p *project) {
	p.useFastPlans()
	p.write("live/main.tf", demoFile+demoPet)
	p.ok("apply", "-auto-approve")
	p.wantCommands("apply")
	complete := fsutil.Load("live/terraform.tfstate")
	p.write("complete.json", complete)
	p.write("live/main.tf", demoFile)
	race := func() {
		p.must(os.Remove("live/terraform.tfstate"), fsutil.Save(p.top+"/before-plan", "cp ../complete.json terraform.tfstate"))
	}

	race()
	p.want(0, "1 to destroy", "plan")
	p.wantCommands("fast-plan plan")

	race()
	p.stdin = encode(step.Request{Action: step.Plan, Shared: p.TempDir()})
	if _, log, err := p.run(step.Command); err != nil || strings.Count(log, "Plan:") != 1 {
		p.Fatalf("%v; want only the second plan in the log of //tf:roots:\n%s", err, log)
	}
	p.stdin = ""
	p.wantCommands("fast-plan plan show")

	race()
	p.Setenv("TF_CLI_ARGS_plan", "-target=demo_file.a")
	if response := p.step(step.Request{Action: step.Plan, JSON: true}); !strings.Contains(string(response.JSON), "demo_pet.it") {
		p.Fatalf("the plan has lost a resource: %s", response.JSON)
	}
	p.wantCommands("fast-plan plan show")
	p.Setenv("TF_CLI_ARGS_plan", "")

	race()
	p.write("live/old.txt", "found")
	p.write("live/import.tf", "import {\nto = demo_file.old\nid = \"old.txt\"\nprovider = demo\n}\n")
	p.want(0, "1 to import, 0 to add, 0 to change, 1 to destroy", "plan", "-generate-config-out=live/generated.tf")
	p.wantCommands("fast-plan plan")
	if fsutil.Load("live/terraform.tfstate") != complete {
		p.Fatal("a plan has changed the state")
	}
}

// A proxy serves that provider too, in place and in a staged tree.
func testProviderInStateOnly(p *project) {
	p.useProviders("random")
	p.useFastPlans()
	for _, p.InPlace = range []*bool{nil, new(false)} {
		p.write("live/main.tf", demoFile+pet)
		p.ok("apply", "-auto-approve")
		p.write("live/main.tf", demoFile)
		p.want(0, "0 to add, 0 to change, 1 to destroy", "plan")
		p.want(0, "1 destroyed", "apply")
		p.ok("destroy", "-auto-approve")
		p.wantCommands("apply fast-plan apply destroy")
	}
}

// Only the moved block names the type.
func testMovedToAbsentResource(p *project) {
	testtools.SkipBefore(p.T, p.program, "1.10", "moved across types")
	w := newTwins(p)
	w.writeBoth("main.tf", demoFile)
	w.initBare()
	w.step("create demo_file.a")
	w.writeBoth("main.tf", "provider \"demo\" {}\nmoved {\nfrom = demo_file.a\nto = demo_note.a\n}\n")
	w.step("move demo_note.a")
}

// Only the plan has the type. The tool is slow to exit, so its refusal is seen while it runs.
func testShowOldPlan(p *project) {
	testtools.WriteScript(p, p.top+"/slow", "#!/bin/sh\n"+p.program+` "$@" || { code=$?; sleep 0.3; exit $code; }`)
	p.program = p.top + "/slow"
	p.useFastPlans()
	p.write("live/main.tf", demoFile+demoPet)
	p.ok("plan", "-out=tfplan")
	p.write("live/main.tf", demoFile)
	code, out, err := p.run("show", "-json", "tfplan")
	if code != 0 || err != nil || !strings.Contains(out, "demo_pet.it") || tfcli.Log(out).LacksSchema() {
		p.Errorf("exit code %d, %v; want the whole plan and no refusal:\n%s", code, err, out)
	}
	p.wantCommands("fast-plan fast-show show")
}

func testTypeInRemoteState(p *project) {
	p.useFastPlans()
	p.write("live/main.tf", demoFile+demoPet)
	p.ok("apply", "-auto-approve")
	state := fsutil.Load("live/terraform.tfstate")
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, state) }))
	defer server.Close()
	p.forget()
	p.must(os.Remove("live/terraform.tfstate"))
	p.write("live/main.tf", demoFile+backendBlock("http", `address = "`+server.URL+`"`))
	p.want(0, "1 to destroy", "plan")
	p.wantCommands("apply fast-plan")
}

func testErrors(p *project) {
	w := newTwins(p)
	w.writeBoth("main.tf", demoFile)
	w.initBare()
	for _, c := range []struct{ configuration, hint, commands string }{
		{`resource "demo_fil" "a" {}`, `Did you mean "demo_file"?`, "plan"},
		{`resource "demo_text" "a" {}`, `Did you intend to use the data source`, "fast-plan plan"},
		{`resource "demo_pet" "a" { prefi = "" }`, `Did you mean "prefix"?`, "fast-plan"},
		{strings.Replace(demoFile, `"one"`, `file("none")`, 1), "Invalid function argument", "fast-plan"},
	} {
		w.writeBoth("main.tf", c.configuration)
		live, bare := w.both(1, "plan", "-no-color")
		_, liveErrors, _ := strings.Cut(live, "Error: ")
		_, bareErrors, _ := strings.Cut(bare, "Error: ")
		if liveErrors != bareErrors || !strings.Contains(strings.Join(strings.Fields(live), " "), c.hint) {
			w.Errorf("got\n%s\nwant %q, and as with the plain tool:\n%s", live, c.hint, bare)
		}
		w.wantCommands(c.commands)
	}
}

func testPlainPath(p *project) {
	p.useFastPlans()
	p.write("live/main.tf", demoFile)
	p.step(step.Request{Action: step.Plan})
	p.ok("plan")
	p.FastPlans = false
	p.want(0, "Applying the plan saved", "apply")
	p.unchanged()
	p.wantCommands("fast-plan fast-show fast-plan apply plan")

	p.FastPlans = true
	for _, args := range [][]string{{"plan", "-json"}, {"plan", "-state=live/terraform.tfstate"}, {"show"}, {"refresh"}} {
		p.ok(args...)
		p.wantCommands(args[0])
	}
	for name, value := range map[string]string{"TF_LOG": "error", tfcli.ReattachVariable: "{}"} {
		p.Setenv(name, value)
		p.unchanged()
		p.wantCommands("plan")
		p.Setenv(name, "")
	}
	p.ok("destroy", "-auto-approve")
	p.wantCommands("destroy")
}

// A second plan would not get them.
func testInputsThatAreReadOnce(p *project) {
	p.useFastPlans()
	p.write("live/main.tf", strings.Replace(demoFile, `"one"`, "var.text", 1)+"variable \"text\" {}\n")
	p.stdin = "typed\n"
	p.want(0, `"typed"`, "plan")
	p.want(0, `"given"`, "plan", "-var=text=given")
	p.wantCommands("plan fast-plan")

	p.write("live/main.tf", strings.Replace(demoFile, `"one"`, "var.text", 1)+`variable "text" { default = "default" }`)
	p.must(exec.Command("mkfifo", "pipe").Run())
	go func() { _ = os.WriteFile(p.checkout+"/pipe", []byte(`text = "piped"`), 0o600) }()
	p.want(0, `"piped"`, "plan", "-var-file=pipe")
	p.want(0, `"default"`, "plan")
	p.wantCommands("plan fast-plan")
}

// The configuration makes terraform refuse a type, which without a signal starts the plain plan.
func testSignalEndsPlan(p *project) {
	p.useFastPlans()
	p.write("live/main.tf", `resource "demo_text" "a" {}`)
	script := p.top + "/signaling"
	testtools.WriteScript(p, script, `#!/bin/sh
"`+p.program+`" "$@"
code=$?
if [ "$1" = plan ]; then
  trap 'exit $code' TERM
  kill -TERM $PPID
  while sleep 0.1; do :; done
fi
exit $code
`)
	p.program = script
	p.want(1, "Invalid resource type", "plan")
	p.wantCommands("fast-plan")
}

func testApplyWithChecks(p *project) {
	p.useFastPlans()
	p.check(noDeletion)
	p.write("live/main.tf", demoFile)
	p.must(fsutil.Save(p.top+"/before-plan", "echo no schema found >&2")) // no refusal, since the plan succeeds
	p.want(0, "1 added", "apply", "-auto-approve")
	p.wantCommands("fast-plan fast-show apply")
	p.stops(plancheck.ErrBlocked, "destroy", "-auto-approve")
	p.wantCommands("fast-plan fast-show")
	p.want(0, "1 destroyed", "destroy", "-auto-approve", override)
	p.wantCommands("fast-plan fast-show apply")
}

func testS3Backend(p *project) {
	testtools.SkipBefore(p.T, p.program, "1.7", "nested settings of the s3 backend")
	p.useFastPlans()
	server := httptest.NewServer(emptyBucket("none", nil))
	defer server.Close()
	for _, variable := range (&testtools.S3{URL: server.URL}).Environ() {
		name, value, _ := strings.Cut(variable, "=")
		p.Setenv(name, value)
	}
	p.Setenv("AWS_CONFIG_FILE", p.checkout+"/aws")
	p.write("live/main.tf", demoFile+backendBlock("s3", ""))
	p.Backend = encode(tfcli.Settings{"s3": tfcli.Settings{
		"bucket": testtools.S3Bucket, "key": "live", "region": "us-east-1", "use_path_style": true,
		"endpoints":                   tfcli.Settings{"s3": server.URL},
		"skip_credentials_validation": true, "skip_metadata_api_check": true, "skip_requesting_account_id": true,
	}})
	p.ok("plan")
	p.write("aws", "[profile other]\ncredential_process = false\n")
	p.ok("plan")
	p.wantCommands("fast-plan plan")
}

func testRemoteStateWithProgram(p *project) {
	p.useFastPlans()
	p.Setenv("AWS_CONFIG_FILE", p.checkout+"/aws")
	p.Setenv("AWS_SHARED_CREDENTIALS_FILE", "")
	for _, c := range []struct{ backend, config, profile, commands string }{
		{`"s3"`, `{ key = terraform_data.it.id }`, "region = here", "fast-plan"},
		{`"s3"`, `{ bucket = "a", key = "a", region = "us-east-1" }`, "credential_process = false", "plan"},
		{`"s3"`, `{ bucket = "a", key = terraform_data.it.id, shared_config_files = ["a"] }`, "", "plan"},
		{`"s3"`, `terraform_data.it.output`, "", "plan"},
		{`"kubernetes"`, `{ secret_suffix = "a" }`, "", "plan"},
	} {
		p.write("aws", "[default]\n"+c.profile)
		unread := "data \"terraform_remote_state\" \"it\" {\ncount = 0\nbackend = " + c.backend + "\nconfig = " + c.config + "\n}\n"
		p.write("live/main.tf", demoFile+counter+unread)
		p.ok("plan")
		p.wantCommands(c.commands)
	}
}

func testChangedPackage(p *project, demo string) {
	dir := p.useBinary("demo", demo)
	p.useFastPlans()
	p.write("live/main.tf", demoFile)
	p.ok("plan")
	testtools.WriteScript(p, p.top+"/other", "#!/bin/sh\ntouch "+p.top+"/started\nexec "+demo+"\n")
	p.must(os.Rename(p.top+"/other", filepath.Join(dir, "terraform-provider-demo")))
	p.want(1, "Required plugins are not installed", "plan")
	p.wantCommands("fast-plan plan")
	if fsutil.Exists(p.top + "/started") {
		p.Error("a package that does not match the lock was started")
	}
}

// variesByRun matches a new certificate, and a list in random order.
var variesByRun = regexp.MustCompile(`(?s)(PLUGIN_CLIENT_CERT=).*?END CERTIFICATE|(PLUGIN_PROTOCOL_VERSIONS=)[56,]+`)

// A program of the external data source inherits the environment of its provider.
func TestFastPlanEnvironment(t *testing.T) {
	withBoth(t, func(p *project) {
		p.useProviders("external")
		p.useFastPlans()
		p.Env = map[string]string{"FROM_TARGET": "1"}
		p.write("live/main.tf", `data "external" "it" { program = ["sh", "-c", "{ env; pwd; } >../environ; echo {}"] }`)
		environ := func(fast bool) []string {
			p.FastPlans = fast
			p.ok("plan")
			text := variesByRun.ReplaceAllString(fsutil.Load("environ"), "$1$2")
			return slices.Sorted(strings.Lines(text))
		}
		plain := environ(false)
		if diff := cmp.Diff(plain, environ(true)); diff != "" || !slices.Contains(plain, "FROM_TARGET=1\n") {
			p.Errorf("-plain +fast:\n%s", diff)
		}
		p.wantCommands("plan fast-plan")
	})
}

// The types of such a plan cannot be read from its file.
func TestFastPlanWithEncryption(t *testing.T) {
	p := withTofu(t)
	p.useProviders("random")
	p.useFastPlans()
	p.write("live/main.tf", `resource "random_pet" "it" {}
terraform {
  encryption {
    key_provider "pbkdf2" "it" {
      passphrase    = "at least sixteen characters"
      iterations    = 200000
      hash_function = "sha256"
    }
    method "aes_gcm" "it" { keys = key_provider.pbkdf2.it }
    plan { method = method.aes_gcm.it }
  }
}`)
	p.want(0, "1 to add", "plan")
	p.wantCommands("fast-plan")
}

func TestFastPlanWithExternalKeyProvider(t *testing.T) {
	p := newProject(t, provider.OpenTofu, testtools.Tofu(t))
	p.useProviders("random")
	p.useFastPlans()
	key, err := json.Marshal(map[string]any{"keys": map[string][]byte{"encryption_key": make([]byte, 32)}})
	p.must(err)
	p.write("live/key.txt", `{"magic": "OpenTofu-External-Key-Provider", "version": 1}`+"\n"+string(key))
	p.write("live/main.tf", `resource "random_pet" "it" {}
terraform {
  encryption {
    key_provider "external" "it" { command = ["sh", "-c", "cat key.txt; cat >/dev/null"] }
    method "aes_gcm" "it" { keys = key_provider.external.it }
    plan { method = method.aes_gcm.it }
  }
}`)
	p.ok("plan")
	p.wantCommands("plan")
}

// No variable that the runner sets for each root may keep them from sharing.
func TestRootsOfOneRunShareTheSchema(t *testing.T) {
	p := withTerraform(t)
	p.useFastPlans()
	p.useBinary("aws", testtools.Provider(t))
	shared := t.TempDir()
	for _, dir := range []string{"live", "other"} {
		p.Label, p.Module, p.Directories = "//"+dir+":prod", "_main/"+dir, []string{"_main/" + dir}
		p.write(dir+"/main.tf", `resource "demo_pet" "it" { provider = aws }`)
		p.step(step.Request{Action: step.Plan, Shared: shared})
	}
	if schemas, _ := filepath.Glob(shared + "/*.schema"); len(schemas) != 1 {
		t.Errorf("the run has the schemas %q, want one", schemas)
	}
}
