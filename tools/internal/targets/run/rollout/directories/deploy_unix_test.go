//go:build unix

package directories

import (
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

func TestChain(t *testing.T) {
	d := newDeployer(t, "terraform")
	d.commit(d.root("net", `"old"`), d.reader("db", "net"), d.reader("app", "db"), d.root("other", `"other"`))
	d.preview(0, "app waiting, db waiting, net planned, other planned")
	d.merge()
	d.apply(d.plan(0, "app waiting, db waiting, net planned, other planned"), 1, "app", "db")
	d.apply(d.plan(0, "app waiting, db planned"), 1, "app")
	d.apply(d.plan(0, "app planned"), 0)
	d.equal(d.plan(0, "").id, "")
	d.expectValues("app=old other=other")

	// An output that nothing reads needs one approval, although it differs in every plan. The readers' own changes are shown and applied.
	d.commit(sources{"live/net/token.tf": "output \"token\" { value = uuid() }\n", "live/db/step.tf": runs("true")})
	d.equal(strings.Contains(d.preview(0, "app unchanged, db planned, net planned").summary.Roots[1].Diff, "terraform_data.step"), true)
	d.merge()
	d.apply(d.plan(0, "app unchanged, db planned, net planned"), 0)

	// Empty plans need no approval, and the record stays.
	before := d.record()
	d.merge(sources{"live/other/note.tf": "# a comment\n"})
	d.equal(d.plan(0, "other unchanged").id, "")
	d.equal(d.record(), before)

	// A commit catches up with an apply by hand, so the record never names it. Its revert is a change all the same.
	d.merge(d.root("other", `"scaled"`), sources{"live/other/note.tf": ""})
	d.sh("cd live/other; terraform init; terraform apply -auto-approve")
	d.merge(d.root("other", `"other"`))
	d.apply(d.plan(0, "other planned"), 0)

	// An edit that is not committed is applied, but not recorded as the commit.
	d.Replace("live/other/main.tf", `value = "other"`, `value = "uncommitted"`)
	d.apply(d.plan(0, "other planned"), 0, "other")
	d.sh("git checkout -q .")
	d.apply(d.plan(0, "other planned"), 0)

	// A typo in a reader that has to wait fails the pull request.
	d.commit(d.root("new", `"new"`), d.reader("typo", "new", "output \"more\" { value = var.undeclared }\n"))
	d.preview(1, "new planned, typo failed")
}

func TestCycle(t *testing.T) {
	d := newDeployer(t, "terraform")
	address := "output \"address\" { value = \"here\" }\n"
	net := func(word string) sources {
		return d.root("net", word, d.reads("monitor"), "output \"logs\" { value = data.terraform_remote_state.monitor.outputs.address }\n")
	}
	d.merge(d.root("net", `"old"`), d.root("monitor", `"old"`, address))
	d.deploy()
	d.merge(net(`"old"`), d.reader("monitor", "net", address))
	d.apply(d.plan(0, "monitor unchanged, net planned"), 0) // the monitor does not use the new output

	d.merge(net(`"new"`))
	d.apply(d.plan(0, "monitor unchanged, net planned"), 1, "monitor")
	d.apply(d.plan(0, "monitor planned, net unchanged"), 0)
	d.expectValues("monitor=new net=new")
}

func TestDevBeforeProd(t *testing.T) {
	d := newDeployer(t, "terraform")
	calls := func(name string, more ...string) sources {
		return d.root(name, "module.shared.value", append(more, "module \"shared\" { source = \"../../../modules/shared\" }\n")...)
	}
	module := func(word string) sources { return sources{"modules/shared/main.tf": givesValue(word)} }
	d.merge(module(`"old"`), calls("dev/app"), calls("prod/net"), d.root("prod/app", `"old"`, d.reads("prod/net")), d.root("qa/app", `"old"`))
	d.deploy()

	// The module's change fails in dev, so it does not reach prod. Another failed plan blocks nothing either.
	d.merge(module(`"new"`), calls("dev/app", runs("test -e ~/quota")), d.root("qa/app", `"new"`), d.root("qa/broken", "var.undeclared"))
	d.apply(d.plan(1, "dev/app planned, prod/app unchanged, prod/net planned, qa/app planned, qa/broken failed"), 1,
		"dev/app", "prod/net", "qa/broken")
	d.expectValues("prod/net=old qa/app=new")

	// A hotfix is applied, even behind a directory that is held.
	d.merge(d.root("prod/app", `"fixed"`, d.reads("prod/net")), sources{"live/qa/broken": ""})
	d.apply(d.plan(0, "dev/app planned, prod/app planned, prod/net planned"), 1, "dev/app", "prod/net")
	d.expectValues("prod/app=fixed prod/net=old")

	// So is one that needs a second round.
	d.merge(d.root("prod/db", `"db"`), d.reader("prod/app", "prod/db"))
	d.apply(d.plan(0, "dev/app planned, prod/app waiting, prod/db planned, prod/net planned"), 1, "dev/app", "prod/app", "prod/net")
	d.apply(d.plan(0, "dev/app planned, prod/app planned, prod/net planned"), 1, "dev/app", "prod/net")

	d.Write(d.home+"/quota", "")
	d.apply(d.plan(0, "dev/app planned, prod/net planned"), 0)
	d.expectValues("dev/app=new prod/app=db prod/net=new")
}

func TestRefusals(t *testing.T) {
	d := newDeployer(t, "terraform")
	d.merge(d.root("first", `"first"`), d.root("moved", `"moved"`), d.root("gone", `"gone"`))
	d.deploy()
	size := "variable \"size\" { default = \"tiny\" }\n"
	d.merge(
		sources{"live/local/main.tf": "terraform {\n  backend \"local\" {}\n}\n" + givesValue(`"local"`)},
		sources{"live/copy/main.tf": d.backendOf("first") + givesValue(`"first"`)},
		d.root("values", "var.size", size), sources{"live/values/prod.tfvars": `size = "large"`},
		d.root("invalid", "var.size", size), sources{"live/invalid/terraform.tfvars": "size = "},
		sources{"live/moved": "", "live/renamed/main.tf": d.root("moved", `"renamed"`)["live/moved/main.tf"], "live/gone": ""},
	)
	plans := d.plan(1, "copy failed, invalid failed, local failed, renamed planned, values failed")
	d.equal(plans.summary.Deleted, []string{"live/gone"})
	d.apply(plans, 1, "copy", "invalid", "local", "values")
	d.expectValues("first=first invalid= moved=renamed values=")

	d.merge(sources{"live/copy": "", "live/local": "", "live/invalid": ""})
	d.equal(d.plan(1, "values failed").id, "") // nothing could be applied
	d.merge(sources{"common.tfvars": `region = "here"`})
	d.expectStatuses(d.expectJob(1, "TF_CLI_ARGS_plan=-var-file=../../common.tfvars tfdeploy plan --root=//live/values"), "values failed")
	d.sh("git reset -q --hard HEAD~; git push -qf origin main")
	d.flags = []string{"--ignore=live/values/prod.tfvars"}
	d.plan(0, "values planned")

	// Another variable file is another scope, so a forgotten --name skips nothing.
	d.flags, d.env = []string{"--root=//live/values"}, append(d.env, "TF_CLI_ARGS_plan=-var-file=prod.tfvars")
	d.apply(d.plan(0, "values planned"), 0)
	d.merge(sources{"live/values/dev.tfvars": `size = "small"`})
	d.deploy()
	d.env = append(d.env, "TF_CLI_ARGS_plan=-var-file=dev.tfvars")
	d.plan(0, "values planned")
}

// Another pipeline applies a change long after its merge.
func TestFollowsStatesOutsideItsScope(t *testing.T) {
	d := newDeployer(t, "terraform")
	applyDNS := func() { d.sh("cd live/dns; terraform init; terraform apply -auto-approve") }
	d.flags = []string{"--root=//live/...", "--root=-//live/dns"}
	// No script takes part in a deployment, so the variable has its default.
	reader := d.reader("app", "dns", "variable \"zone\" { default = \"dns\" }\n")["live/app/main.tf"]
	reader = strings.Replace(reader, `/dns"`, `/${var.zone}"`, 1)
	d.merge(d.root("dns", `"old"`), sources{"live/app/main.tf": reader, "Makefile": "TF_VAR_zone = other\n"}, d.root("other", `"other"`))
	applyDNS()
	d.deploy()
	d.merge(d.root("dns", `"new"`), d.root("other", `"edited"`))
	plans := d.plan(0, "app unchanged, other planned")
	d.equal(strings.Contains(plans.log, "live/dns is left out"), true)
	d.apply(plans, 0)
	applyDNS()
	d.apply(d.plan(0, "app planned"), 0)
	d.plan(0, "")
	d.expectValues("app=new")
}

func TestKeepsSecretsAndVariables(t *testing.T) {
	d := newDeployer(t, "terraform")
	net := func(word string) sources {
		return sources{"live/net/main.tf": d.backendOf("net") + "output \"value\" {\n  value = " + word + "\n  sensitive = true\n}\n"}
	}
	d.merge(net(`"hush-hush"`))
	d.deploy()

	// The reader is planned again in a job that lacks its variable. Its plan stays the same, so the approval covers it.
	d.merge(sources{"live/net/more.tf": "output \"more\" { value = 1 }\n"},
		d.root("app", `"${var.size}-${`+outputOf("net")+`}"`, d.reads("net"), "variable \"size\" { default = \"tiny\" }\n", runs("env >~/env")))
	plans := d.expectStatuses(d.expectJob(0, "TF_VAR_size=large tfdeploy plan --diff"), "app planned, net planned")
	d.equal(strings.Contains(plans.summary.Markdown(), "hush-hush"), false)
	d.apply(plans, 0)
	d.expectValues("app=large-hush-hush")
	environ := fsutil.Load(d.home + "/env")
	d.equal([]bool{strings.Contains(environ, "PATH="), strings.Contains(environ, "PLAN_KEY"), strings.Contains(environ, "REPO_TOKEN")},
		[]bool{true, false, false})
}

func TestRecoversARejectedState(t *testing.T) {
	d := newDeployer(t, "terraform").withTerragrunt()
	d.merge(d.root("plain", `"plain"`, runs("echo >>~/created")), d.unit("unit", `"unit"`))
	d.backend.with(func() { d.backend.rejected = map[string]bool{"plain": true, "unit": true} })
	d.apply(d.plan(0, "plain planned, unit planned"), 1, "plain", "unit")
	d.backend.with(func() { clear(d.backend.rejected) })
	d.plan(1, "") // it would create the resource again

	d.sh(cleanCheckout + "tfdeploy recover >~/commands.sh; bash ~/commands.sh")
	d.expectValues("plain=plain unit=unit")
	d.plan(0, "plain unchanged, unit unchanged")
	d.equal(fsutil.Load(d.home+"/created"), "\n")
}

func TestWithOpenTofu(t *testing.T) {
	d := newDeployer(t, "tofu").withTerragrunt()
	encryption := `terraform {
  encryption {
    key_provider "pbkdf2" "key" { passphrase = "made up, and long enough" }
    method "aes_gcm" "method" { keys = key_provider.pbkdf2.key }
    plan { method = method.aes_gcm.method }
  }
}
`
	word := "variable \"word\" {}\n"
	d.merge(
		d.root("plain", "var.word", word), d.root("sealed", "var.word", word, encryption), d.unit("unit", `"input"`),
		sources{"live/plain/terraform.tfvars": `word = "own"`, "live/sealed/terraform.tfvars": `word = "own"`},
		sources{"common.tfvars": `word = "shared"`},
	)
	d.env = append(d.env, "TF_CLI_ARGS_plan=-var-file="+d.Path("common.tfvars"))
	d.apply(d.plan(0, "plain planned, sealed planned, unit planned"), 0)
	d.expectValues("plain=shared sealed=shared unit=shared")
	d.equal(strings.HasSuffix(d.record().Roots["live/sealed"].Located.Location, "sealed"), true)
}

func TestWorkspaces(t *testing.T) {
	d := newDeployer(t, "terraform")
	s3 := testtools.StartS3(t)
	d.env = append(d.env, s3.Environ()...)
	d.merge(sources{"live/app/main.tf": s3.Backend("app") + givesValue("terraform.workspace")})
	d.expectStatuses(d.expectJob(1, "TF_WORKSPACE=prod tfdeploy plan --name=prod"), "app failed")
	d.equal(s3.Get(t, "env:/prod/app"), "")

	d.sh("cd live/app; terraform init; terraform workspace new prod")
	d.plan(1, "app failed") // the default workspace is not meant
	plans := d.expectStatuses(d.expectJob(0, "TF_WORKSPACE=prod tfdeploy plan --name=prod"), "app planned")
	d.expectJob(1, "tfdeploy apply --name=prod --approve="+plans.id)
	plans = d.expectJob(0, "TF_WORKSPACE=prod tfdeploy plan --name=prod")
	d.expectJob(0, "TF_WORKSPACE=prod tfdeploy apply --name=prod --approve="+plans.id)
	d.equal([]bool{strings.Contains(s3.Get(t, "env:/prod/app"), `"prod"`), s3.Get(t, "app") == ""}, []bool{true, true})
}
