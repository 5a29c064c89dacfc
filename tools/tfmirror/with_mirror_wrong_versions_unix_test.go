//go:build unix

package main

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/lock/locktarget"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

// newTrialWithBystanders is newTrial with a third directory. dev is between prod, which is behind, and next, which is ahead.
func newTrialWithBystanders(t *testing.T) trial {
	c := newTrial(t, "terraform")
	c.root("next", "demo", "~> 1.0", "subnet", "~> 1.0")
	(&timeline{T: t, colleague: c.workingCopy, random: rand.New(rand.NewPCG(2, 2))}).release()
	c.lock(0, "--upgrade", "--root=//next")
	c.commit()
	return c
}

// plansWith expects a directory to plan with one version of demo and subnet. flags are those of with_mirror.
func (c trial) plansWith(dir, version string, flags ...string) {
	c.Helper()
	o := c.passes(c.observe(dir, c.withMirror(append(flags, "sh", "-ec", "terraform init; terraform plan")...)...))
	c.expectSame("the providers of "+dir, []string{"demo@" + version}, o.providers)
	c.expectMentions(c.read(dir+"/.terraform/modules/modules.json"), map[string]int{`"` + version + `"`: 1})
}

// isNotPlanned expects an initialized directory to refuse the commands that plan, and no others.
func (c trial) isNotPlanned(want error, dir string, flags ...string) {
	c.Helper()
	run := func(script string) observation {
		return c.observe(dir, c.withMirror(append(flags, "sh", "-ec", script)...)...)
	}
	c.passes(run("terraform init; terraform validate; terraform fmt; terraform show; terraform output; terraform state pull"))
	for _, command := range []string{"plan", "apply -auto-approve", "destroy -auto-approve"} {
		if o := run("terraform " + command); o.passed || !strings.Contains(o.output, want.Error()) || len(o.providers) > 0 {
			c.Errorf("%s in %s is not refused:\n%s", command, dir, o.output)
		}
	}
}

func TestRenamedDirectoryIsNotPlannedWithAnotherVersion(t *testing.T) {
	c := newTrialWithBystanders(t)
	c.git("mv", "dev", "test")
	c.write("dev/.terraform/environment", "default") // Git leaves ignored files behind
	c.plansWith("test", "1.1.0")
	c.root("excluded", "demo", "~> 1.0", "subnet", "~> 1.0")
	for dir, version := range map[string]string{"prod": "1.0.0", "next": "1.2.0", "excluded": "1.0.0"} {
		c.plansWith(dir, version)
	}
	c.lock(0)
	c.plansWith("test", "1.1.0")
	c.commit()

	c.git("mv", "prod", "live")
	c.plansWith("live", "1.0.0")
}

func TestDirectoryWhoseVersionsFileWasDeletedIsNotPlanned(t *testing.T) {
	c := newTrialWithBystanders(t)
	c.root("excluded", "demo", "~> 1.0", "subnet", "~> 1.0")
	c.write(versionsOfDir("excluded"), c.read(versionsOfDir("next")))
	c.commit()
	c.remove(versionsOfDir("excluded"))
	c.remove(versionsOfDir("dev"))
	c.isNotPlanned(locktarget.ErrDeletedVersions, "dev")
	c.plansWith("excluded", "1.0.0")
	c.restoreAsAdvised(c.observe("dev", c.withMirror("terraform", "plan")...).output)
	c.plansWith("dev", "1.1.0")
}

// download leaves in a directory what a plain init does. versions has those of the calls by key, which ends in the module's name.
func (c trial) download(dir string, versions map[string]string) {
	var entries []config.ModuleEntry
	for key, version := range versions {
		name, copied := key[strings.LastIndex(key, ".")+1:], ".terraform/modules/"+key
		entries = append(entries, config.ModuleEntry{Key: key, Source: sourceNamed(name), Version: version, Dir: copied})
		c.write(dir+"/"+copied+"/main.tf", "")
	}
	c.write(dir+"/.terraform/"+stage.ModulesFile, string(stage.FormatRecords(entries)))
}

func TestPlanBeforeTheFirstLockKeepsInstalledModules(t *testing.T) {
	c := newTrial(t, "terraform")
	run := func(script string) []string { return c.withMirror("sh", "-ec", script) }
	join := func(dir, version string) {
		c.root(dir, "subnet", "~> 1.0")
		c.download(dir, map[string]string{"subnet": version})
	}

	join("ahead", "1.1.0") // a new directory would get prod's 1.0.0
	c.passes(c.observe("ahead", run("terraform init; terraform plan")...))
	c.lock(0)
	c.expectOnlyVersion("ahead", "subnet", "1.1.0")

	net := registry.Files{"main.tf": needs("subnet", "~> 1.0")}.TarGz()
	c.reg.Host(host).Module("acme/net/aws").Version("9.0.0", "").Archive(net, 0)
	c.contents[sourceNamed("net")+"/9.0.0"] = string(net)
	c.root("caller", "net", "~> 9.0")
	c.lock(0, "--upgrade")
	c.lock(0, "--prune")
	c.commit()
	join("behind", "1.0.0") // the mirror has only 1.1.0
	join("excluded", "1.0.0")
	c.root("nested", "net", "~> 9.0")
	c.download("nested", map[string]string{"net": "9.0.0", "net.subnet": "1.0.0"})
	for _, dir := range []string{"behind", "nested"} {
		c.stops(records.ErrLacking, dir, run("terraform plan")...)
		c.stops(records.ErrLacking, dir, run("terraform init")...)
	}
	c.passes(c.observe("excluded", run("terraform init; terraform plan")...))
	c.lock(0)
	for dir, version := range map[string]string{"behind": "1.0.0", "nested": "1.0.0", "prod": "1.1.0"} {
		c.expectOnlyVersion(dir, "subnet", version)
	}
	c.passes(c.runLocked("behind", "terraform init; terraform plan"))
	c.gate(0)
}

// A revert takes the provider out of the code and out of the versions file at once, but not out of the state.
func TestAdviceOfInitKeepsARevertedProvider(t *testing.T) {
	c := newTrialWithBystanders(t)
	c.write("bare/main.tf", localBackend)
	c.write(".gitignore", c.read(".gitignore")+"*.tfstate*\n")
	c.commit()
	dirs := []string{"dev", "bare"}
	for _, dir := range dirs {
		c.write(dir+"/other_override.tf", needs("other", "1.1.0"))
		c.write(dir+"/other.tf", "resource \"demo_file\" \"a\" {\n  provider = other\n  path = \"ignored\"\n  content = \"a\"\n}\n")
	}
	c.lockAndCommit()
	for _, dir := range dirs {
		c.passes(c.runLocked(dir, "terraform init; terraform apply -auto-approve"))
	}
	c.git("revert", "--no-edit", "HEAD")
	c.remove("bare/" + stage.LockFile)
	for _, dir := range dirs {
		c.addAsAdvised(c.runLocked(dir, "terraform init").output)
	}
	c.lock(0)
	for _, dir := range dirs {
		o := c.passes(c.runLocked(dir, "terraform init; terraform plan"))
		c.expectSame("other has run in "+dir, true, slices.Contains(o.providers, "other@1.1.0"))
	}
	c.gate(0)
}

func TestNewDirectoryInASparseCheckoutIsPlanned(t *testing.T) {
	c := newTrialWithBystanders(t)
	c.git("sparse-checkout", "set", "prod", "qa")
	c.root("qa", "demo", "~> 1.0", "subnet", "~> 1.0")
	c.plansWith("qa", "1.0.0")
}

func TestExcludedReleaseIsNotPlanned(t *testing.T) {
	c := newTrialWithBystanders(t)
	c.passes(c.runLocked("dev", "terraform init; terraform plan -out=.terraform/saved"))
	var flags []string
	for _, name := range []string{"demo", "subnet"} {
		c.excluded = append(c.excluded, sourceNamed(name)+":1.1.0")
		flag := "--exclude-version=" + sourceNamed(name) + ":1.1.0"
		c.isNotPlanned(stage.ErrExcluded, "dev", flag)
		flags = append(flags, flag)
	}
	c.passes(c.observe("dev", c.withMirror(append(flags, "terraform", "apply", ".terraform/saved")...)...))
	c.plansWith("prod", "1.0.0", flags...)
	c.plansWith("next", "1.2.0", flags...)
	c.lock(0)
	c.plansWith("dev", "1.0.0", flags...)
}

func TestExcludedSourceOfAUnitIsNotPlanned(t *testing.T) {
	c := newTrial(t, "terragrunt")
	c.write("unit/terragrunt.hcl", deploys(registrySource("subnet", "1.1.0")))
	c.lock(0)
	for version, isRefused := range map[string]bool{"1.0.0": false, "1.1.0": true} {
		o := c.observe("unit", c.withMirror("--exclude-version="+sourceNamed("subnet")+":"+version, "terragrunt", "plan")...)
		if o.passed == isRefused || strings.Contains(o.output, stage.ErrExcluded.Error()) != isRefused {
			t.Errorf("with %s excluded, want a refusal: %t\n%s", version, isRefused, o.output)
		}
	}
}
