//go:build unix

package directories

import (
	"fmt"
	"strings"
	"testing"
)

func dependsOn(path string, settings ...string) string {
	return fmt.Sprintf("dependency \"up\" {\n  config_path = %q\n%s\n}\n", path, strings.Join(settings, "\n"))
}

const (
	upstreamValue = "dependency.up.outputs.value"
	mockedValue   = `mock_outputs = { value = "mock", extra = "mocked extra" }`
)

func TestUnitsWaitAndApplyNoMocks(t *testing.T) {
	d := newDeployer(t, "terraform").withTerragrunt()
	prints := "terraform {\n  after_hook \"note\" {\n    commands = [\"terragrunt-read-config\"]\n    execute = [\"echo\", \"hello\"]\n  }\n"
	hooked := d.unit("mocked", upstreamValue, dependsOn("../net/terragrunt.hcl", mockedValue))
	hooked["live/mocked/terragrunt.hcl"] = strings.Replace(hooked["live/mocked/terragrunt.hcl"], "terraform {\n", prints, 1)
	d.commit(d.unit("net", `"real"`), d.unit("strict", upstreamValue, dependsOn("../net")), hooked)
	d.equal(d.preview(0, "mocked planned, net planned, strict waiting").summary.Roots[1].Note != "", true)
	d.merge()
	d.apply(d.plan(0, "mocked planned, net planned, strict waiting"), 1, "mocked", "strict")
	d.expectValues("mocked= net=real")
	d.apply(d.plan(0, "mocked planned, strict planned"), 0)
	d.expectValues("mocked=real strict=real")

	// A pull request adds an output and its reader.
	d.commit(sources{"live/net/more.tf": "output \"more\" { value = \"more\" }\n"},
		d.unit("strict", "dependency.up.outputs.more", dependsOn("../net")))
	d.preview(0, "mocked unchanged, net planned, strict waiting")
	d.commit(d.unit("strict", "dependency.up.outputs.typo", dependsOn("../net")))
	d.preview(1, "mocked unchanged, net planned, strict failed")
}

func TestMocksOfAppliedUnits(t *testing.T) {
	d := newDeployer(t, "terraform").withTerragrunt()
	d.merge(d.unit("net", `"real"`))
	d.deploy()
	const merges, skips = `mock_outputs_merge_strategy_with_state = "shallow"`, "skip_outputs = true"
	d.merge(
		d.unit("allowed", upstreamValue, dependsOn("../net", mockedValue, skips, `mock_outputs_allowed_terraform_commands = ["plan", "apply"]`)),
		d.unit("skipped", upstreamValue, dependsOn("../net", mockedValue, skips)),
		d.unit("merged", "upper(dependency.up.outputs.extra)", dependsOn("../net", mockedValue, merges)),
		d.unit("unused", upstreamValue, dependsOn("../net", `mock_outputs = { value = "mock" }`, merges)),
	)
	d.apply(d.plan(0, "allowed planned, merged planned, skipped planned, unused planned"), 1, "merged", "skipped")
	d.expectValues("allowed=mock merged= skipped= unused=real")
}

func TestExcludedUnit(t *testing.T) {
	d := newDeployer(t, "terraform").withTerragrunt()
	freezes := "exclude {\n  if = get_env(\"FREEZE\", \"\") != \"\"\n  actions = [\"apply\"]\n}\n"
	app := func(word string) sources { return d.unit("app", word, "dependencies { paths = [\"../net\"] }\n") }
	d.merge(d.unit("net", `"old"`, freezes), app(`"old"`))
	d.deploy()
	d.merge(d.unit("net", `"new"`, freezes), app(`"new"`))
	thawed := d.env
	d.env = append(d.env, "FREEZE=1")
	d.apply(d.plan(0, "app planned, net excluded"), 0, "net")
	d.equal(d.plan(0, "net excluded").id, "")
	d.expectValues("app=new net=old")
	d.env = thawed
	d.apply(d.plan(0, "net planned"), 0)
	d.expectValues("net=new")
}

func TestStack(t *testing.T) {
	d := newDeployer(t, "terraform").withTerragrunt()
	stack := func(word string) sources {
		unit := func(name, values string) string {
			return fmt.Sprintf("unit %q {\n  source = \"../../units/%[1]s\"\n  path = %[1]q\n  values = { %s }\n}\n", name, values)
		}
		return sources{"live/dev/terragrunt.stack.hcl": unit("net", "word = "+word) + unit("app", `net = "../net"`) + unit("fixed", "")}
	}
	d.merge(stack(`"old"`), sources{
		"units/net/terragrunt.hcl":   d.unitText("net", "values.word"),
		"units/app/terragrunt.hcl":   d.unitText("app", upstreamValue, "dependency \"up\" { config_path = values.net }\n"),
		"units/fixed/terragrunt.hcl": d.unitText("fixed-in-${basename(dirname(get_terragrunt_dir()))}", `"fixed"`), // it could run by itself
	})
	d.deploy()
	d.expectValues("app=old fixed-in-.terragrunt-stack=fixed fixed-in-units= net=old")
	d.merge(stack(`"new"`))
	d.deploy()
	d.expectValues("app=new net=new")
}
