package pin_test

import "testing"

// In these rows, a directory has no current block for a requirement. The names begin with the number of the rule in doc.go.

func TestFirstVersions(t *testing.T) {
	const gadget = "acme/gadget ~> 1.0"
	gets := func(r *repository, dir, want string) {
		r.Helper()
		r.lock("")
		r.has(dir, want)
		r.has("prod", both("1.1.0"))
		r.hasUnmovedBystanders()
	}
	takeOutNet := func(r *repository) {
		r.root("dev", widget)
		r.lock("")
	}
	stories{
		"1: its removed block": func(r *repository) {
			takeOutNet(r)
			r.root("dev", widgetAndNet)
			gets(r, "dev", both("1.2.0"))
		},
		"1: its removed block, although another directory loses the module": func(r *repository) {
			r.copy("ahead", "qa")
			takeOutNet(r)
			r.root("qa", widget)
			r.root("dev", widgetAndNet)
			gets(r, "dev", both("1.2.0"))
		},
		"1: not a removed block that its constraint excludes": func(r *repository) {
			takeOutNet(r)
			r.root("dev", widget+"; acme/net/aws < 1.2")
			gets(r, "dev", "acme/widget 1.2.0; acme/net/aws 1.1.0")
		},
		"1: not a removed block from before its last upgrade": func(r *repository) {
			takeOutNet(r)
			r.lock("--upgrade=acme/widget --root=//dev")
			r.root("dev", widgetAndNet)
			gets(r, "dev", "acme/widget 1.3.0; acme/net/aws 1.0.0")
		},
		"1: a removed block outlasts the upgrade of another directory": func(r *repository) {
			takeOutNet(r)
			r.lock("--upgrade --root=//ahead")
			r.root("dev", widgetAndNet)
			gets(r, "dev", both("1.2.0"))
		},
		"1: the block that one directory loses": func(r *repository) {
			r.root("dev", widget)
			r.root("qa", net)
			gets(r, "qa", "acme/net/aws 1.2.0")
		},
		"2: its untracked lock file": func(r *repository) {
			r.publish("acme/widget 1.1.5")
			r.root("qa", widget)
			r.untrackedLockFile("qa", "acme/widget 1.1.5")
			gets(r, "qa", "acme/widget 1.1.5")
		},
		"2: not the untracked lock file of a directory that has providers": func(r *repository) {
			r.publish("acme/gadget 1.0.0")
			r.root("qa", gadget)
			r.lock("")
			r.root("qa", gadget+"; "+widget)
			r.untrackedLockFile("qa", "acme/widget 1.3.0")
			gets(r, "qa", "acme/gadget 1.0.0; acme/widget 1.0.0")
		},
		"3: the oldest that others use for its constraint": func(r *repository) {
			r.root("qa", widgetAndNet)
			gets(r, "qa", both("1.0.0"))
		},
		"3: also for a module without a backend that nothing calls": func(r *repository) {
			r.library("qa", widgetAndNet)
			gets(r, "qa", both("1.0.0"))
		},
		"3: that comes before an older one for another constraint": func(r *repository) {
			r.root("behind", "acme/widget < 2.0; acme/net/aws < 2.0")
			r.root("qa", widgetAndNet)
			gets(r, "qa", both("1.1.0"))
		},
		"3: else the newest that is in use": func(r *repository) {
			r.publish(elements(both("1.4.0"))...)
			r.root("qa", "acme/widget < 2.0; acme/net/aws < 2.0")
			gets(r, "qa", both("1.3.0"))
		},
		"3: else the newest that is published": func(r *repository) {
			r.publish(elements(both("1.4.0") + ";" + both("1.5.0"))...)
			r.root("qa", "acme/widget >= 1.4; acme/net/aws >= 1.4")
			gets(r, "qa", both("1.5.0"))
		},
		"3: a provider that is kept for a state is not in use": func(r *repository) {
			r.publish("acme/gadget 1.0.0")
			r.root("legacy", gadget)
			r.lock("")
			r.root("legacy", "")
			r.lock("")
			r.publish("acme/gadget 1.1.0")
			r.root("qa", gadget)
			gets(r, "qa", "acme/gadget 1.1.0")
		},
	}.run(t, withBystanders, func(r *repository) { r.lockAndCommit(bothTo("1.2.0", "dev")) })
}

func TestFirstCommits(t *testing.T) {
	const otherRepository, otherSpelling = "other.git?ref=main", "shared.git?depth=1&ref=main"
	gets := func(r *repository, want string) {
		r.Helper()
		r.lock("")
		r.hasCommits(want + "; prod old")
	}
	calls := func(r *repository, dir, source string) {
		r.pointAt(source, "untried")
		r.root(dir, source)
		r.lock("")
	}
	stories{
		"the tip, if it loses another module": func(r *repository) {
			calls(r, "new", otherRepository)
			r.root("new", mainBranch)
			gets(r, "new untried; dev tried")
		},
		"the tip, if it loses another spelling of the branch": func(r *repository) {
			calls(r, "new", otherSpelling)
			r.root("new", mainBranch)
			gets(r, "new untried; dev tried")
		},
		"the tip, although it has a removed block": func(r *repository) {
			calls(r, "dev", otherRepository)
			r.root("dev", mainBranch)
			gets(r, "dev untried")
		},
		"the tip, if it has run unlocked": func(r *repository) {
			r.markUnlocked("new")
			r.unit("new", mainBranch)
			gets(r, "new untried; dev tried")
		},
		"the tip, although it has had a commit before": func(r *repository) {
			r.root("dev", "")
			r.lock("")
			r.root("dev", mainBranch)
			gets(r, "dev untried")
		},
		"the block that one directory loses": func(r *repository) {
			r.root("dev", "")
			r.root("new", mainBranch)
			gets(r, "new tried")
		},
		"the tip, if it has had a local copy": func(r *repository) {
			r.library("copy", "")
			r.root("new", "../copy")
			r.lock("")
			r.root("new", mainBranch)
			gets(r, "new untried; dev tried")
		},
		"the commit that a copied directory brings": func(r *repository) {
			r.copy("dev", "new")
			gets(r, "new tried; dev tried")
		},
		"the commit of its counterparts, in a promotion of another source": func(r *repository) {
			calls(r, "new", otherRepository)
			r.root("dev", otherRepository+"; "+mainBranch)
			r.lock("")
			r.root("new", otherRepository+"; "+mainBranch)
			r.lock("--upgrade=" + otherRepository + " --root=//new --like=//dev")
			r.has("new", otherRepository+" untried; "+mainBranch+" tried")
		},
		"the tip, also beside another module": func(r *repository) {
			calls(r, "new", otherRepository)
			r.root("new", otherRepository+"; "+mainBranch)
			r.lock("")
			r.has("new", otherRepository+" untried; "+mainBranch+" untried")
		},
		"the tip, if the others have only removed blocks": func(r *repository) {
			for _, dir := range []string{"dev", "qa", "prod"} {
				r.root(dir, "")
			}
			r.lock("")
			r.root("new", mainBranch)
			r.lock("")
			r.hasCommits("new untried")
		},
	}.run(t, withDevAheadOnABranch)
}
