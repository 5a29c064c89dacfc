package pin_test

import "testing"

// In these rows, Git combines two changes without a conflict, and without a merge commit.

func TestRebaseOfARename(t *testing.T) {
	renameDev := func(r *repository) func() {
		return func() {
			r.rename("dev", "test")
			r.lock("")
		}
	}
	upgradeDev := bothTo("1.2.0", "dev")
	stories{
		"the directory keeps main's upgrade": func(r *repository) {
			r.rebase(renameDev(r), r.locks(upgradeDev))
			r.lock("")
			r.has("test", both("1.2.0"))
			r.has("prod", both("1.1.0"))
			r.hasUnmovedBystanders()
		},
		"it keeps our upgrade if main has the rename": func(r *repository) {
			r.rebase(r.locks(upgradeDev), renameDev(r))
			r.lock("")
			r.has("test", both("1.2.0"))
			r.hasUnmovedBystanders()
		},
		"a deletion without a new directory needs no flag": func(r *repository) {
			r.rebase(func() {
				r.remove("dev")
				r.lock("")
			}, r.locks(upgradeDev))
			r.lock("")
			r.has("prod", both("1.1.0"))
			r.hasUnmovedBystanders()
		},
		"an upgrade of another directory needs no flag": func(r *repository) {
			r.rebase(renameDev(r), r.locks(bothTo("1.2.0", "prod")))
			r.lock("")
			r.has("test", both("1.1.0"))
			r.has("prod", both("1.2.0"))
			r.hasUnmovedBystanders()
		},
		"a directory that only calls a library is deleted after another was added": func(r *repository) {
			r.library("library", widgetAndNet)
			r.root("sandbox", "../library")
			r.lockAndCommit(bothTo("1.2.0", "sandbox"))
			r.copy("prod", "qa")
			r.lock("")
			r.remove("sandbox")
			r.lock("")
			r.has("qa", both("1.1.0"))
			r.hasUnmovedBystanders()
		},
	}.run(t, withBystanders)
}

func TestRebaseOfAnEditedConstraint(t *testing.T) {
	edit := func(r *repository, constraint string) func() {
		return func() {
			r.root("dev", "acme/widget "+constraint+"; acme/net/aws "+constraint)
			r.lock("")
		}
	}
	upgrade := bothTo("1.2.0", "dev", "prod")
	passes := func(r *repository, version string) {
		r.Helper()
		r.lock("")
		r.has("dev", both(version))
		r.hasUnmovedBystanders()
	}
	keepsUpgrade := func(constraint string) func(*repository) {
		return func(r *repository) {
			r.rebase(edit(r, constraint), r.locks(upgrade))
			passes(r, "1.2.0")
			r.has("prod", both("1.2.0"))
			r.reports()
		}
	}
	stories{
		"a looser constraint keeps main's upgrade":         keepsUpgrade(">= 1.0"),
		"so does a stricter one that allows both versions": keepsUpgrade("~> 1.1"),
		"an edit without a rebase passes": func(r *repository) {
			edit(r, ">= 1.0")()
			passes(r, "1.1.0")
		},
		"a constraint that excludes the base's version passes": func(r *repository) {
			edit(r, "~> 1.0.0")()
			passes(r, "1.0.0")
		},
		"a rollback passes": func(r *repository) {
			r.lock(bothTo("1.0.0", "dev"))
			passes(r, "1.0.0")
		},
		"reverting a raised constraint passes, although another directory still has it": func(r *repository) {
			r.root("qa", "acme/widget ~> 1.2; acme/net/aws ~> 1.2")
			r.lockAndCommit("")
			revert := r.snapshot()
			edit(r, "~> 1.2")()
			r.commit()
			revert()
			passes(r, "1.1.0")
		},
		"reverting a change that has loosened a constraint and upgraded passes": func(r *repository) {
			revert := r.snapshot()
			edit(r, ">= 1.0")()
			r.lockAndCommit(bothTo("1.2.0", "dev"))
			revert()
			passes(r, "1.1.0")
		},
	}.run(t, withBystanders)
}
