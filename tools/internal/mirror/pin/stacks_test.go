package pin_test

import (
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// In these rows, the stacks dev and prod each generate the units db and web.

const (
	devDB, devWeb   = "dev/.terragrunt-stack/db", "dev/.terragrunt-stack/web"
	prodDB, prodWeb = "prod/.terragrunt-stack/db", "prod/.terragrunt-stack/web"
)

// withRemoteTemplates has all units at the commit "old" of the main branch. The tip is "tried".
func withRemoteTemplates(r *repository) {
	r.push(mainBranch, "old")
	r.stack("dev", mainBranch, "db", "web")
	r.stack("prod", mainBranch, "db", "web")
	r.lockAndCommit("")
	r.push(mainBranch, "tried")
}

// stackHas compares the commit of all units of a stack.
func (r *repository) stackHas(stack, commit string) {
	r.Helper()
	for name, d := range r.directories {
		if d.stack == stack {
			r.has(name, mainBranch+" "+commit)
		}
	}
}

func TestStacksWithRemoteTemplates(t *testing.T) {
	const upgradeDev = upgradeMain + " --root=//dev/..."
	stories{
		"each stack has its own commit": func(r *repository) {
			r.lock(upgradeDev)
			r.stackHas("dev", "tried")
			r.stackHas("prod", "old")
		},
		"an upgrade cannot select one unit of a stack": func(r *repository) {
			r.refuses(upgradeMain+" --root=//"+devDB, pin.ErrStackCommit)
		},
		"a new unit gets the commit of its stack, and neither the oldest one nor the tip": func(r *repository) {
			r.lockAndCommit(upgradeDev)
			r.push(mainBranch, "untried")
			r.stack("dev", mainBranch, "cache")
			r.lock("")
			r.stackHas("dev", "tried")
			r.stackHas("prod", "old")
			r.warnedBy()
		},
		"a new stack gets the tip": func(r *repository) {
			r.stack("qa", mainBranch, "db")
			r.lock("")
			r.stackHas("qa", "tried")
			r.stackHas("prod", "old")
		},
		"a stack that has run without being locked gets the tip": func(r *repository) {
			r.markUnlocked("qa")
			r.stack("qa", mainBranch, "db", "web")
			r.lock("")
			r.stackHas("qa", "tried")
			r.stackHas("prod", "old")
			r.push(mainBranch, "untried")
			r.lock("")
			r.stackHas("qa", "tried")
		},
		"a promotion gives the stack of prod the commit of dev": func(r *repository) {
			r.lock(upgradeDev)
			r.push(mainBranch, "untried")
			r.lock("--upgrade --root=//prod/... --like=//dev/...")
			r.stackHas("prod", "tried")
		},
		"a promotion does not rewind a stack": func(r *repository) {
			r.lock(upgradeMain + " --root=//prod/...")
			r.lock("--upgrade --root=//prod/... --like=//dev/...")
			r.stackHas("prod", "tried")
			r.stackHas("dev", "old")
		},
		"a restored unit follows its stack, which has been upgraded meanwhile": func(r *repository) {
			r.remove(devDB)
			r.lockAndCommit("")
			r.lockAndCommit("--upgrade")
			r.restore(devDB)
			r.lock("")
			r.stackHas("dev", "tried")
		},
		"a unit that we have added follows their upgrade of its stack": func(r *repository) {
			r.lock(upgradeDev)
			r.push(mainBranch, "next")
			r.merge(func() {
				r.stack("dev", mainBranch, "cache")
				r.lock("")
			}, r.locks(upgradeDev))
			r.lock("")
			r.stackHas("dev", "next")
			r.stackHas("prod", "old")
		},
		"a stack that leaves another branch for main gets the tip": func(r *repository) {
			r.pointAt("shared.git?ref=work", "tried")
			r.stack("dev", "shared.git?ref=work", "db", "web")
			r.lockAndCommit("")
			r.stack("dev", mainBranch, "db", "web")
			r.lock("")
			r.stackHas("dev", "tried")
			r.stackHas("prod", "old")
		},
		"a stack keeps its commit if the tip needs a provider that cannot be locked": func(r *repository) {
			r.publish("acme/widget 1.0.0")
			r.push(mainBranch, "broken requires acme/widget 9.0.0")
			r.lockWithFailure(upgradeDev, fact.NotFound)
			r.stackHas("dev", "old")
		},
		"two spellings of a ref cannot have different commits in one stack": func(r *repository) {
			r.pointAt("shared.git?depth=1&ref=main", "tried")
			r.stack("dev", "shared.git?depth=1&ref=main", "shallow")
			r.refuses("", pin.ErrStackCommit)
		},
	}.run(t, withRemoteTemplates)
}

// withLocalTemplate has all units at widget 1.0.0. 1.1.0 has been published since.
func withLocalTemplate(r *repository) {
	r.publish("acme/widget 1.0.0")
	r.library("template", widget)
	r.stack("dev", "../template", "db", "web")
	r.stack("prod", "../template", "db", "web")
	r.lockAndCommit("")
	r.publish("acme/widget 1.1.0")
}

func TestStacksWithALocalTemplate(t *testing.T) {
	stories{
		"each unit has its own versions": func(r *repository) {
			r.lock("--upgrade --root=//" + devDB)
			r.hasWidgets(devDB + " 1.1.0; " + devWeb + " 1.0.0; " + prodDB + " 1.0.0")
		},
		"the template follows once all its units have moved": func(r *repository) {
			r.lock("--upgrade --root=//dev/...")
			r.hasWidgets("template 1.0.0")
			r.lock("--upgrade --root=//prod/... --like=//dev/...")
			r.hasWidgets("template 1.1.0; " + prodWeb + " 1.1.0")
		},
		"a new unit starts with the version of its template": func(r *repository) {
			r.lock("--upgrade --root=//dev/...")
			r.stack("prod", "../template", "cache")
			r.lock("")
			r.hasWidgets("prod/.terragrunt-stack/cache 1.0.0")
		},
		"units that share the tracked lock file of their template move only together": func(r *repository) {
			r.trackedLockFile("template", "acme/widget 1.0.0")
			r.lock("")
			r.refuses("--upgrade --root=//dev/...", errCheckTemplateLocks)
			r.lock("--upgrade")
			r.hasLockFile("template", "acme/widget 1.1.0")
			r.hasWidgets(devDB + " 1.1.0; " + prodDB + " 1.1.0")
		},
	}.run(t, withLocalTemplate)
}
