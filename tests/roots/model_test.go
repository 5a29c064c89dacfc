//go:build unix

package roots

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"strings"

	"github.com/google/go-cmp/cmp"
)

var (
	modelCount = flag.Int("model.count", 12, "number of sequences of each model test")
	modelSeed  = flag.Uint64("model.seed", 1, "seed of the first sequence")
)

const modelSteps = 10

// withoutCollection saves the many short runs of terraform the time of their garbage collector.
var withoutCollection = []string{"GOGC=off", "GOMEMLIMIT=512MiB"}

// modelStates has the only file that each root may write.
var modelStates = map[string]string{
	"net":  "model/net/net.tfstate",
	"dev":  "model/app/dev.tfstate",
	"prod": "model/app/prod.d/prod/terraform.tfstate",
}

// The input of the one resource shows all that a plan was made from.
const modelModule = `terraform {
  backend "local" {%s}
}
variable "env" { default = "net" }
variable "net" { default = "none" }
variable "n" { default = "default" }
resource "terraform_data" "it" { input = "<${var.env} revision0 n=${var.n} net=${var.net}>" }
output "id" { value = "revision0" }
`

const modelRoots = `tf_module(name = "module", data = [])
tf_root_module(
    name = "dev",
    backend_config = {"path": "dev.tfstate"},
    module = ":module",
    tfvars = {"env": "dev"},
    tfvars_from = {"net": "//model/net:tf#id"},
)
tf_root_module(
    name = "prod",
    backend_files = ["prod.tfbackend"],
    module = ":module",
    tfvars = {"env": "prod"},
    tfvars_from = {"net": "//model/net:tf#id"},
    workspace = "prod",
)`

// testModel draws sequences of commands over two environments and their upstream root. Its invariants:
//
//   - A root writes no other state than its own.
//   - What is applied is what was last shown, with the flags of the last plan.
//   - A run that stops changes no state.
func testModel(m monorepo) {
	m = m.withEnv(withoutCollection...)
	m.root("model/net", fmt.Sprintf(modelModule, ` path = "net.tfstate" `), "data = []", "")
	m.write("model/app/main.tf", fmt.Sprintf(modelModule, ""))
	m.write("model/app/prod.tfbackend", `workspace_dir = "prod.d"`)
	m.write("model/app/BUILD.bazel", load+modelRoots)
	m.sh(0, `bazel build //model/...; bazel-bin/model/app/prod workspace new prod; roots apply --auto-approve //model/...
		cp -R model ../model-start`)
	for seed := *modelSeed; seed < *modelSeed+uint64(*modelCount); seed++ {
		m.sh(0, "rm -rf model .bazel-tf; cp -R ../model-start model")
		s := &sequence{monorepo: m, random: rand.New(rand.NewPCG(seed, 0)), seed: seed, plans: map[string]modelPlan{}}
		for range modelSteps {
			s.step()
		}
	}
}

// sequence is one run of the model.
type sequence struct {
	monorepo
	random   *rand.Rand
	seed     uint64
	history  []string
	revision int
	plans    map[string]modelPlan // the last plan of each root, until it is applied
	current  string               // the root that the last plan was for
}

// modelPlan is what the user knows of a plan.
type modelPlan struct {
	shown  string // the resource's input afterwards
	flag   string // the value of -var=n
	failed bool   // or was declined, with a variable flag
}

func (s *sequence) pick(choices ...string) string { return choices[s.random.IntN(len(choices))] }

func (s *sequence) fail(format string, args ...any) {
	s.Helper()
	s.Fatalf("seed %d: %s\nafter:\n  %s", s.seed, fmt.Sprintf(format, args...), strings.Join(s.history, "\n  "))
}

func (s *sequence) step() {
	if s.current == "" || s.random.IntN(5) == 0 { // users mostly stay with a root
		s.current = s.pick("dev", "dev", "prod", "prod", "net")
	}
	switch n := s.random.IntN(100); {
	case n < 32:
		s.plan(s.current)
	case n < 56:
		s.apply(s.current)
	case n < 62:
		s.decline(s.current)
	case n < 78:
		s.edit()
	case n < 86:
		setting := s.pick("path=dev.tfstate", "prod.tfbackend", "path=x.tfstate")
		s.execute("", "terraform -chdir=model/app init -reconfigure -backend-config="+setting)
	case n < 92:
		s.execute("", s.pick("terraform -chdir=model/app", launcher("dev"), launcher("prod"))+" workspace select "+s.pick("default", "prod"))
	case n < 97:
		s.execute("", "rm -rf .bazel-tf")
		clear(s.plans)
	default:
		s.applyAll()
	}
}

func launcher(root string) string {
	if root == "net" {
		return "bazel-bin/model/net/tf"
	}
	return "bazel-bin/model/app/" + root
}

// shell draws variables for a command. net is undeclared, so it would rightly obey those about its state.
func (s *sequence) shell(root string) string {
	if root == "net" || s.random.IntN(4) > 0 {
		return ""
	}
	return s.pick("TF_WORKSPACE=prod ", "TF_WORKSPACE=default ", "TF_VAR_n=shell ", "TF_CLI_ARGS_init=-backend-config=path=dev.tfstate ",
		"TF_CLI_ARGS_init=-backend-config=workspace_dir=prod.d ", "TF_CLI_ARGS_init='-reconfigure -backend-config=path=x.tfstate' ")
}

func (s *sequence) edit() {
	dir := s.pick("model/app", "model/app", "model/net")
	s.revision++
	s.history = append(s.history, "edit "+dir)
	if s.random.IntN(2) == 0 {
		s.write(fmt.Sprintf("%s/notes%d.txt", dir, s.revision), "")
		return
	}
	s.write(dir+"/main.tf", regexp.MustCompile(`revision\d+`).ReplaceAllString(s.read(dir+"/main.tf"), fmt.Sprint("revision", s.revision)))
}

// states returns the resource's input in every state that has one, by file.
func (s *sequence) states() map[string]string {
	states := map[string]string{}
	files, _ := s.sh(0, "find model .bazel-tf -name '*.tfstate' 2>/dev/null || true")
	for file := range strings.FieldsSeq(files) {
		if input := s.inputs(s.read(file)); input != "" {
			states[file] = input
		}
	}
	return states
}

// execute runs a script that may write only the state of one root, and only if it succeeds.
func (s *sequence) execute(root, script string) (code int, output string) {
	s.history = append(s.history, script)
	before := s.states()
	code, output = s.try(script)
	after := s.states()
	if code == 0 && root != "" {
		before[modelStates[root]] = after[modelStates[root]]
	}
	if diff := cmp.Diff(before, after); diff != "" {
		s.fail("exit code %d, and another state has changed:\n%s\n%s", code, diff, output)
	}
	if strings.Contains(script, "TF_CLI_ARGS_init") { // net has been read with that variable
		if _, listed := s.try(launcher("net") + " state list"); !strings.Contains(listed, "terraform_data.it") {
			s.fail("net has lost its state:\n%s", listed)
		}
	}
	return code, output
}

var shownInput = regexp.MustCompile(`input +=.*"(<[^"]*>)"`)

// shown returns the resource's input after the plan in an output. It is empty if there is no plan.
func (s *sequence) shown(root, output string) string {
	if match := shownInput.FindStringSubmatch(output); match != nil {
		return match[1]
	}
	if strings.Contains(output, "No changes.") {
		return s.states()[modelStates[root]]
	}
	return ""
}

func (s *sequence) plan(root string) {
	shell := s.shell(root)
	flag := s.pick("", "", "-var=n=a", "-var=n=a", "-var=n=b", "-var-file=typo.tfvars")
	code, output := s.execute("", shell+launcher(root)+" plan -no-color "+flag)
	isMisspelt := strings.HasPrefix(flag, "-var-file")
	if isMisspelt && code != 1 || !isMisspelt && shell == "" && code != 0 {
		s.fail("exit code %d:\n%s", code, output)
	}
	switch last := s.plans[root]; {
	case code == 0:
		s.plans[root] = modelPlan{shown: s.shown(root, output), flag: strings.TrimPrefix(flag, "-var=n=")}
	case flag != "", last.flag != "", last.failed:
		s.plans[root] = modelPlan{failed: true}
	default:
		delete(s.plans, root)
	}
	if shown := s.plans[root].shown; code == 0 && !strings.HasPrefix(shown, "<"+root+" ") {
		s.fail("the plan is for %q:\n%s", shown, output)
	}
}

func (s *sequence) apply(root string) {
	last := s.plans[root]
	shell := s.shell(root)
	flag := s.pick("", "", "", "", "-var=n=a")
	followsItsPlan := last.shown != "" && strings.HasPrefix(s.history[len(s.history)-1], launcher(root)+" plan")
	code, output := s.execute(root, shell+launcher(root)+" apply -no-color -auto-approve "+flag)
	if code != 0 {
		if mustSucceed := flag != "" || followsItsPlan || last == (modelPlan{}); mustSucceed && shell == "" {
			s.fail("exit code %d:\n%s", code, output)
		}
		return
	}
	applied := s.states()[modelStates[root]]
	shown := s.shown(root, output)
	if shown == "" {
		shown = last.shown
	}
	switch {
	case applied != shown, !strings.HasPrefix(applied, "<"+root+" "):
		s.fail("applied %q, and showed %q:\n%s", applied, shown, output)
	case flag == "" && last.failed:
		s.fail("applied %q after a failed plan:\n%s", applied, output)
	case flag == "" && last.flag != "" && applied != last.shown:
		s.fail("applied %q instead of the plan %q:\n%s", applied, last.shown, output)
	}
	if strings.Contains(output, "Apply complete") {
		delete(s.plans, root)
	}
}

// decline answers no to an apply that plans by itself. That counts as a failed plan with its flags.
func (s *sequence) decline(root string) {
	code, output := s.execute("", "echo no | "+launcher(root)+" apply -no-color -var=n=declined")
	if code != 1 {
		s.fail("exit code %d:\n%s", code, output)
	}
	s.plans[root] = modelPlan{failed: true}
}

// applyAll must bring every root up to date, whatever has been left over.
func (s *sequence) applyAll() {
	s.history = append(s.history, "roots apply")
	if code, output := s.try("roots apply --auto-approve //model/..."); code != 0 {
		s.fail("exit code %d:\n%s", code, output)
	}
	clear(s.plans)
	revision := func(dir string) string { return regexp.MustCompile(`revision\d+`).FindString(s.read(dir + "/main.tf")) }
	want := map[string]string{modelStates["net"]: fmt.Sprintf("<net %s n=default net=none>", revision("model/net"))}
	for _, root := range []string{"dev", "prod"} {
		want[modelStates[root]] = fmt.Sprintf("<%s %s n=default net=%s>", root, revision("model/app"), revision("model/net"))
	}
	if got := s.states(); !maps.Equal(got, want) {
		s.fail("-want +got:\n%s", cmp.Diff(want, got))
	}
}
