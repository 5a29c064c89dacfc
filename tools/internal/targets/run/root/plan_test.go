package root

import (
	"os"
	"os/exec"
	"testing"

	"rules_tf_mirror/tools/internal/serve/checkout/records/recordstest"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// What a plan says happens, once.
func TestSavedPlan(t *testing.T) {
	withBoth(t, func(p *project) {
		p.ok("plan")
		p.want(0, "1 added", "apply")
		p.unchanged()
		if info, err := os.Stat(target.StoreName); err != nil || info.Mode().Perm() != 0o700 {
			p.Errorf("plans are not private: %v %v", info, err)
		}

		// A plan for elsewhere, and one that is overtaken.
		p.want(2, "1 to change", "plan", "-var", "text=two", "-detailed-exitcode", "-out=two.tfplan")
		p.ok("plan", "-var", "text=three")
		p.want(0, "1 changed", "apply", "two.tfplan")
		p.want(0, "two", "output")
		p.want(1, "Saved plan is stale", "apply", "two.tfplan")

		// A new plan replaces the saved one, even if it fails.
		p.ok("plan", "-var", "text=four")
		p.want(1, "undeclared", "plan", "-var", "wrong=1")
		p.stops(errLostFlags, "apply", "-auto-approve")

		p.Setenv("TF_CLI_ARGS_plan", "-destroy")
		p.want(0, "1 to destroy", "plan")
		p.stops(errDeclined, "apply", "-auto-approve")
		const plans = target.StoreName + "/live+prod/plans/default"
		p.must(os.Rename(plans+".destroy.tfplan", plans+".tfplan")) // as earlier releases named it
		p.stops(errDeclined, "apply")
		p.stdin = "yes\n"
		p.want(0, "1 destroyed", "apply")
	})
}

// A saved plan is applied without a prompt only if nothing that went into it has changed.
func TestChangeAfterPlan(t *testing.T) {
	p := withTerraform(t)
	p.write("live/reads.tf", keyed(`[file("../shared.txt"), fileset("../teams", "*.yaml")]`))
	p.write("shared.txt", "")
	p.write("typed.tfvars", "")
	p.VarFiles = []string{p.runfile("prod.tfvars", "")}
	for _, change := range []func(){
		func() { p.write("live/main.tf", counter+"\n") },
		func() { p.write("live/a.auto.tfvars", "") },
		func() { p.write("live/deep/undeclared.txt", "") },
		func() { p.must(os.Chmod("live/deep/undeclared.txt", 0o755)) },
		func() { p.write("shared.txt", "edited") },
		func() { p.write("teams/new.yaml", "") },
		func() { p.write("typed.tfvars", "\n") },
		func() { p.runfile("prod.tfvars", "\n") },
		func() { t.Setenv("TF_VAR_text", "two") },
		func() { t.Setenv("TF_CLI_ARGS_plan", "-refresh=false") },
		func() { p.Env = map[string]string{"AWS_PROFILE": "prod"} },
		func() { replaceTool(`echo '{"terraform_version": "1.99.0"}'; exit`)(p) },
	} {
		p.ok("plan", "-var-file=typed.tfvars")
		change()
		p.stops(errLostFlags, "apply", "-auto-approve")
	}
	t.Setenv("TF_CLI_ARGS_plan", "")
	p.ok("plan")
	p.write("shared.txt", "edited again")
	p.prompts()
	p.ok("plan")
	p.ok("workspace", "new", "other")
	p.prompts()
	p.ok("plan")
	p.write("live/main.tf", fsutil.Load("live/main.tf"))
	p.write("live/.git/index", "")
	p.plain("plan", "-out=any-name")
	p.want(0, "2 added", "apply")
}

// with_mirror adds -plugin-dir flags, which a root does not use.
func TestPlanUnderWithMirror(t *testing.T) {
	p := withTerraform(t)
	for _, flags := range [][2]string{{"-plugin-dir=/a '-plugin-dir=/b c'", ""}, {"-lock=false", "-lock=false -plugin-dir=/a"}} {
		t.Setenv("TF_CLI_ARGS_init", flags[0])
		p.ok("plan", "-replace=terraform_data.it")
		t.Setenv("TF_CLI_ARGS_init", flags[1])
		p.want(0, "1 added", "apply")
	}
	p.ok("plan", "-replace=terraform_data.it")
	t.Setenv("TF_CLI_ARGS_init", "-plugin-dir=/a")
	p.stops(errLostFlags, "apply", "-auto-approve")
}

func TestFinderFileAfterPlan(t *testing.T) {
	for _, inPlace := range []bool{true, false} {
		p := withTerraform(t)
		p.InPlace = &inPlace
		p.write("live/reads.tf", keyed(`file("._named")`))
		p.write("live/._named", "")
		p.write("live/._tracked", "")
		if !inPlace {
			p.Files = []string{"_main/live/._named"} // as sync has it
		}
		for _, args := range [][]string{{"init"}, {"add", "--force", "live/._tracked"}} {
			_, err := git.Runner{Dir: p.checkout}.Run(t.Context(), args...)
			p.must(err)
		}
		for _, name := range []string{"live/._named", "live/._tracked"} {
			p.ok("plan")
			p.write(name, "edited")
			p.prompts()
		}
		p.ok("plan")
		p.write("live/.DS_Store", "")
		p.write("live/files/._a.txt", "")
		p.want(0, "2 added", "apply")
	}
}

// The first lock after an upgrade of these rules adds the file, and changes no version.
func TestVersionsFileIsNoPartOfAPlan(t *testing.T) {
	for _, inPlace := range []bool{true, false} {
		p := withTerraform(t)
		p.InPlace = &inPlace
		p.ok("plan")
		recordstest.Write(t, "live", recordstest.Provider("registry.terraform.io/acme/kept", "1.0.0"))
		p.want(0, "1 added", "apply")
		if fsutil.Exists(target.StoreName + "/live+prod/src/_main/live/locked.tfversions") {
			t.Error("the file is staged")
		}
	}
}

// A plan embeds a relative state path, so it is applied where it was made.
func TestPlanAcrossModes(t *testing.T) {
	p := withTerraform(t)
	p.ok("plan", "-out=in-place.tfplan")
	p.InPlace = new(false)
	p.stops(errForeignPlan, "apply", "in-place.tfplan")
	p.ok("plan", "-out=staged.tfplan")
	if exec.Command(p.program, "-chdir=live", "apply", "../staged.tfplan").Run() == nil {
		t.Error("the plain tool applies a staged plan")
	}
	p.InPlace = nil
	p.forget()
	p.want(0, "1 added", "apply", "staged.tfplan")
	p.unchanged()
	p.wantStates("live/terraform.tfstate")
}

// The files in .bazel-tf are as format generation 2 left them after a plan.
func TestLegacyPlan(t *testing.T) {
	p := withTerraform(t)
	p.InPlace = new(false)
	p.ok("plan")
	p.InPlace = nil
	const work = target.StoreName + "/live+prod/"
	for _, name := range []string{"backend.json", "initialized", "copied", "src/_main/live/main.tf"} {
		p.must(os.Remove(work + name))
	}
	p.must(os.Symlink(p.checkout+"/live/main.tf", work+"src/_main/live/main.tf"))
	p.write(work+"plans/default.planned", "h1:UoJWayVIBscTHrbtRlD8z/uDgID7zmCn+LEXDESS83I=")
	p.must(os.CopyFS(p.top+"/plans", os.DirFS(work+"plans")))
	p.write("live/main.tf", counter+"\n")
	p.prompts()
	p.write("live/main.tf", counter)
	p.must(os.CopyFS(work+"plans", os.DirFS(p.top+"/plans")))
	p.want(0, "1 added", "apply")
	p.unchanged()
	p.wantStates("live/terraform.tfstate")
}
