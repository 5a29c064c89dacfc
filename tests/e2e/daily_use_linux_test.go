package e2e

import (
	"strings"
	"testing"

	"rules_tf_mirror/tests/workspace"
)

// The commands of the Everyday pages take two clones through upgrades, a pull, a rename and a conflict. The manual's .envrc has a test in
// tools/tfmirror.
func TestDailyUse(t *testing.T) {
	t.Parallel()
	requireFacts(t)
	mine := newGuideProject(t)
	mine.setEnv("GIT_EDITOR=true")
	for _, role := range []string{"AUTHOR", "COMMITTER"} {
		mine.setEnv("GIT_" + role + "_NAME=example")
		mine.setEnv("GIT_" + role + "_EMAIL=example@example.com")
	}
	for _, dir := range []string{"live/dev", "live/prod"} {
		mine.write(dir+"/main.tf", required("~> 1.0")+"resource \"demo_pet\" \"pet\" { prefix = \"my\" }\n")
	}
	mine.lock(0, nil)
	mine.must(mine.ws.Commit(t.Context()))

	theirs := mine.newJob("colleague")
	theirs.ws.RepositoryCache = mine.ws.RepositoryCache
	theirs.paste(".", dailyCommands(t, "start/daily-use.md", "Set up a shell")+dailyCommands(t, "start/daily-use.md", "Use a worktree"))
	theirs.wantInstalled("../hotfix/live/dev", "1.1.0")

	checkStagedUpgrade(mine, theirs)
	checkConflictingUpgrades(mine, theirs)
	mine.shutdown()
	checkAddAndRemove(theirs)

	theirs.paste(".", dailyCommands(t, "guides/upgrades.md", "Upgrade everything"))
	theirs.wantPlanWith("live/dev", "1.4.0")
	theirs.reg.Reset()
	theirs.paste(".", dailyCommands(t, "start/daily-use.md", "Free disk space"))
	theirs.wantPlanWith("live/dev", "1.4.0")
	theirs.wantSilence()
}

// checkStagedUpgrade takes dev to 1.2.0, and then prod, although 1.3.0 has been released by then.
func checkStagedUpgrade(mine, theirs *project) {
	t := mine.t
	upgradeDev, upgradeProd, _ := strings.Cut(dailyCommands(t, "guides/upgrades.md", "Upgrade dev first"), "\n")
	mine.publishDemo("1.2.0")
	mine.paste(".", upgradeDev)
	mine.must(mine.ws.Commit(t.Context()))
	theirs.paste(".", dailyCommands(t, "start/daily-use.md", "Pull or switch branches"))
	theirs.wantInstalled("live/dev", "1.2.0")
	theirs.paste("live/prod", lockedTerraform+"init -upgrade")
	theirs.wantInstalled("live/prod", "1.1.0")

	mine.publishDemo("1.3.0")
	mine.paste(".", upgradeProd)
	mine.must(mine.ws.Commit(t.Context()))
	theirs.paste(".", "git pull")
	theirs.wantPlanWith("live/prod", "1.2.0")
}

// checkConflictingUpgrades merges prod at 1.3.0 with dev at 1.4.0, renames prod, and takes dev back.
func checkConflictingUpgrades(mine, theirs *project) {
	t := mine.t
	theirs.lock(0, nil, "--upgrade=acme/demo", "--root=//live/prod/...")
	theirs.must(theirs.ws.Commit(t.Context()))
	mine.publishDemo("1.4.0")
	mine.lock(0, nil, "--upgrade=acme/demo", "--root=//live/dev/...")
	mine.must(mine.ws.Commit(t.Context()))
	if out := theirs.paste(".", "! git pull --no-rebase"); !strings.Contains(theirs.lockfile(), "<<<<<<<") {
		t.Fatalf("want a conflict in MODULE.bazel.lock:\n%s", out)
	}
	theirs.paste(".", dailyCommands(t, "guides/conflicts.md", "Keep one side, and lock"))
	theirs.wantPlanWith("live/dev", "1.4.0")
	theirs.paste(".", dailyCommands(t, "start/daily-use.md", "Rename a directory"))
	theirs.wantPlanWith("live/production", "1.3.0")
	theirs.lock(0, nil, "--upgrade=acme/demo:1.2.0", "--root=//live/dev/...")
	theirs.wantPlanWith("live/dev", "1.2.0")
}

func checkAddAndRemove(p *project) {
	const widget = acmeHost + "/acme/widget"
	before := p.read("live/dev/main.tf")
	p.replace("live/dev/main.tf", "required_providers {", "required_providers {\n    widget = { source = \""+widget+"\" }")
	p.paste(".", dailyCommands(p.t, "guides/dependencies.md", "Add a provider or module"))
	if lock := p.read("live/dev/.terraform.lock.hcl"); !strings.Contains(lock, widget) {
		p.t.Errorf("the new provider is not installed:\n%s", lock)
	}
	p.write("live/dev/main.tf", before)
	p.lock(0, nil)
	if !strings.Contains(p.lockfile(), widget+"/1.4.0") {
		p.t.Error("the removed provider is gone before --prune")
	}
	p.paste(".", dailyCommands(p.t, "guides/dependencies.md", "Remove a provider"))
	if strings.Contains(p.lockfile(), widget+"/1.4.0") {
		p.t.Error("the removed provider is locked after --prune")
	}
}

const lockedTerraform = "bazel run @tf_toolchains//:with_mirror -- terraform "

// dailyCommands returns the first block under a heading of a page, with the fixture's provider in place of aws.
func dailyCommands(t *testing.T, page, heading string) string {
	t.Helper()
	block := blockUnder(t, page, heading, "sh")
	return strings.NewReplacer("hashicorp/aws", "acme/demo", "6.46.0", "1.2.0").Replace(block)
}

// blockUnder returns the first block in a language after a heading of a page in docs.
func blockUnder(t *testing.T, page, heading, language string) string {
	t.Helper()
	return snippets(t, string(readFile(t, moduleDir, "docs", page)), "(?s)## "+heading+"\n.*?```"+language+"\n(.*?)```")[0]
}

func (p *project) publishDemo(version string) {
	p.must(workspace.PublishDemo(p.reg.Host(terraformHost), defaultPlatforms, version))
}

// wantPlanWith plans without init.
func (p *project) wantPlanWith(dir, version string) {
	p.t.Helper()
	p.paste(dir, lockedTerraform+"plan")
	p.wantInstalled(dir, version)
}

func (p *project) wantInstalled(dir, version string) {
	p.t.Helper()
	if lock := p.read(dir + "/.terraform.lock.hcl"); !strings.Contains(lock, `"`+version+`"`) {
		p.t.Errorf("want %s in %s:\n%s", version, dir, lock)
	}
}
