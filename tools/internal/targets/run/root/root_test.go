package root

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/staging"
)

// What the plain tool has applied is unchanged for the launcher, and the reverse.
func TestRoundTrip(t *testing.T) {
	withBoth(t, testRoundTrip)
	t.Run("oldest", func(t *testing.T) { testRoundTrip(newProject(t, provider.Terraform, testtools.OldestTerraform(t))) })
}

func testRoundTrip(p *project) {
	p.useProviders("archive", "local", "random", "tls")
	p.write("live/users/ann.yaml", "")
	p.write("live/main.tf", p.publish("fn", map[string]string{"main.tf": packs, "fn/app.py": "pass"})+`
resource "random_pet" "user" { for_each = fileset(path.module, "users/*.yaml") }
resource "tls_private_key" "key" { algorithm = "ED25519" }
resource "local_file" "users" {
  filename = "users.txt"
  content  = join(",", keys(random_pet.user))
}
`+keyed(`[path.cwd, abspath(path.module), fileexists("../elsewhere")]`))
	p.write("elsewhere", "")
	p.plainApply()
	p.must(os.RemoveAll("live/.terraform/modules")) // so that the launcher's copy is compared
	p.unchanged()
	p.write("live/users/bob.yaml", "")
	p.want(0, "2 added, 0 changed, 1 destroyed", "apply", "-auto-approve")
	p.plain("plan", "-detailed-exitcode")

	p.plain("plan", "-out=plain.tfplan", "-replace=terraform_data.keyed")
	p.want(0, "1 added", "apply", "live/plain.tfplan")
	p.ok("plan", "-out=ours.tfplan", "-replace=terraform_data.keyed")
	p.plain("apply", "../ours.tfplan")
	p.wantStates("live/terraform.tfstate")
}

func TestCommandsWithoutModule(t *testing.T) {
	p := withTerraform(t)
	for _, line := range []string{"providers lock", "init -upgrade", "get -update", "test", "-chdir=x plan"} {
		p.stops(errUnsupported, strings.Fields(line)...)
	}
	p.want(0, "[global options] plan", "plan", "-help")
	p.want(0, "-allow-rebuilt", "apply", "-help")
	p.want(0, "bazel run "+p.Label+" -- COMMAND", "--help")
	p.write("live/main.tf", strings.Replace(counter, "= var", "=   var", 1))
	if p.ok("fmt"); fsutil.Load("live/main.tf") != counter {
		t.Error("the checkout is not formatted")
	}
}

// The precedence is: auto-loaded files, var_files, tfvars, TF_CLI_ARGS, the command line.
func TestVariables(t *testing.T) {
	p := withTerraform(t)
	p.write("live/main.tf", "variable a {}\nvariable b {}\nvariable c {}\nvariable d {}\nvariable e {}\n"+
		`output "all" { value = "${var.a}${var.b}${var.c}${var.d}${var.e}" }`)
	p.write("live/z.auto.tfvars", "a = 1\nb = 1")
	p.VarFiles, p.Values = []string{p.runfile("prod.tfvars", "b = 2\nc = 2")}, p.runfile("values.json", `{"c": 3, "d": 3}`)
	p.write("live/env.tfvars", "d = 4\ne = 4")
	t.Setenv("TF_CLI_ARGS_plan", "-var-file=env.tfvars")
	p.want(0, "12345", "plan", "-var=e=5")
	p.InPlace = new(false)
	p.want(0, "12345", "plan", "-var=e=5")
}

func TestVariableInModuleSource(t *testing.T) {
	withBoth(t, func(p *project) {
		declaration := "variable kind { const = true }\n"
		if p.tool == provider.OpenTofu {
			declaration = "variable kind {}\n"
		}
		p.write("live/main.tf", declaration+`locals { dir = lower(var.kind) }`+"\n"+`module "db" { source = "./${local.dir}" }`)
		p.write("live/small/main.tf", counter)
		if exec.Command(p.program, "-chdir=live", "init", "-var=kind=SMALL").Run() != nil {
			p.Skip("this version has no variables in module sources")
		}
		p.ok("plan", "-var=kind=SMALL", "-out=first.tfplan")
		p.want(0, "1 added", "apply", "first.tfplan")
		p.Values = p.runfile("values.json", `{"kind": "SMALL"}`)
		p.ok("plan", "-replace=module.db.terraform_data.it")
		p.want(0, "1 added", "apply")
		for _, line := range []string{"validate", "output", "show", "state list", "state pull"} {
			p.ok(strings.Fields(line)...)
		}
		p.plain("plan", "-detailed-exitcode", "-var=kind=SMALL")
	})
}

// A call of an enclosing directory is a dependency like any other.
func TestParentModule(t *testing.T) {
	p := withTerraform(t)
	p.write("main.tf", p.publish("inner", map[string]string{"main.tf": counter}))
	p.write("live/main.tf", "module a { source = \"../\" }\nmodule b { source = \"../\" }")
	for _, p.InPlace = range []*bool{nil, new(false)} {
		if message := p.stops(staging.ErrMissingDeps, "plan"); strings.Count(message, `"//:module"`) != 1 {
			t.Errorf("want the label once: %s", message)
		}
	}
	p.Directories = append(p.Directories, "_main")
	for _, p.InPlace = range []*bool{nil, new(false)} {
		p.want(0, "2 to add", "plan")
	}
	if n := p.downloads.Load(); n != 0 {
		t.Errorf("init has downloaded %d modules", n)
	}
}

// A repeated plan starts the tool once.
func TestInitIsSkipped(t *testing.T) {
	p := withTerraform(t)
	testtools.WriteScript(t, p.top+"/tool", "#!/bin/sh\nprintf '%s ' $1 >> "+p.top+"/log\nexec "+p.program+` "$@"`)
	p.program = p.top + "/tool"
	p.ok("plan")
	p.ok("plan")
	p.write("live/backend.tf", backendBlock(tfcli.Local, ""))
	p.ok("plan")
	if got, want := fsutil.Load(p.top+"/log"), "init plan plan init plan "; got != want {
		t.Errorf("commands %q, want %q", got, want)
	}
}
