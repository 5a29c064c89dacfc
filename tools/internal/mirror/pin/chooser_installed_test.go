package pin_test

import (
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// install gives a directory the modules of a plain init, each as "KEY=SOURCE VERSION". The key net.subnet is a call inside net.
func (r *repository) install(name, modules string) {
	r.edit(name, func(d *directory) { d.installed = modules })
}

// installedModules follows locktarget.installedModules.
func (r *repository) installedModules(now *pin.State) map[string][]pin.InstalledModule {
	all := map[string][]pin.InstalledModule{}
	for name, d := range r.directories {
		for _, text := range elements(d.installed) {
			key, text := cutBlockName(text)
			m := pin.InstalledModule{Address: "module." + strings.ReplaceAll(key, ".", ".module."), Source: parseRequirement(text).Source}
			if _, m.Version, _ = strings.Cut(text, " "); m.Version != "" && !fact.IsRegistryModule(m.Source) {
				m.Version = commitID(m.Version)
			}
			if now.Book[name] == nil {
				all[name] = append(all[name], m)
			}
		}
	}
	return all
}

func TestInstalledVersions(t *testing.T) {
	const anyNet = "acme/net/aws ~> 1.0"
	gets := func(r *repository, want string) {
		r.Helper()
		r.lock("")
		r.has("new", want)
		r.has("prod", "acme/net/aws 1.0.0")
		r.has("dev", "acme/net/aws 1.2.0")
	}
	stories{
		"the first lock keeps it, and later ones ignore .terraform": func(r *repository) {
			gets(r, "acme/net/aws 1.1.0")
			r.install("new", "acme/net/aws 1.2.0")
			r.install("prod", "acme/net/aws 1.2.0")
			gets(r, "acme/net/aws 1.1.0")
		},
		"--upgrade comes first": func(r *repository) {
			r.lock("--upgrade --root=//new")
			r.has("new", "acme/net/aws 1.2.0")
		},
		"each call keeps its own": func(r *repository) {
			r.root("new", "a="+anyNet+"; b="+anyNet)
			r.install("new", "a=acme/net/aws 1.1.0; b=acme/net/aws 1.0.0")
			r.lock("")
			r.has("new", "acme/net/aws 1.0.0; acme/net/aws 1.1.0")
			r.hasCall("new", "a", "1.1.0")
			r.hasCall("new", "b", "1.0.0")
		},
		"a nested call keeps it too": func(r *repository) {
			r.publish("acme/wrap/aws 1.0.0 requires "+anyNet, "acme/wrap/aws 1.1.0")
			r.root("new", "acme/wrap/aws ~> 1.0")
			r.install("new", "acme/wrap/aws 1.0.0; wrap.net=acme/net/aws 1.1.0")
			gets(r, "acme/net/aws 1.1.0; acme/wrap/aws 1.0.0")
		},
		"nothing below a call that init would replace counts": func(r *repository) {
			r.publish("acme/wrap/aws 1.0.0 requires "+anyNet, "acme/wrap/aws 1.1.0 requires "+anyNet)
			r.root("new", "acme/wrap/aws 1.1.0")
			r.install("new", "acme/wrap/aws 1.0.0; wrap.net=acme/net/aws 1.1.0")
			gets(r, "acme/net/aws 1.0.0; acme/wrap/aws 1.1.0")
		},
		"nor below a call that has another source": func(r *repository) {
			r.publish("acme/wrap/aws 1.0.0 requires " + anyNet)
			r.root("new", "acme/wrap/aws 1.0.0")
			r.install("new", "wrap=acme/former/aws 1.0.0; wrap.net=acme/net/aws 1.1.0")
			gets(r, "acme/net/aws 1.0.0; acme/wrap/aws 1.0.0")
		},
		"--installed=ignore selects what a fresh checkout gets": func(r *repository) {
			r.lock("--installed=ignore")
			r.has("new", "acme/net/aws 1.0.0")
		},
		"two calls of a local module share a block, and so the newer version": func(r *repository) {
			r.library("library", anyNet)
			r.root("new", "a=../library; b=../library")
			r.install("new", "a.net=acme/net/aws 1.0.0; b.net=acme/net/aws 1.1.0")
			gets(r, "acme/net/aws 1.1.0")
		},
		"that of another call does not count": func(r *repository) {
			r.install("new", "deleted=acme/net/aws 1.1.0")
			gets(r, "acme/net/aws 1.0.0")
		},
		"the constraint must allow it": func(r *repository) {
			r.root("new", "acme/net/aws ~> 1.2")
			gets(r, "acme/net/aws 1.2.0")
		},
		"a withdrawn version gives way": func(r *repository) {
			r.withdraw("acme/net/aws 1.1.0")
			gets(r, "acme/net/aws 1.0.0")
		},
		"a shared module follows its callers": func(r *repository) {
			r.library("new", anyNet)
			r.root("prod", "../new")
			gets(r, "acme/net/aws 1.0.0")
		},
	}.run(t, func(r *repository) {
		r.publish("acme/net/aws 1.0.0")
		r.root("dev", anyNet)
		r.root("prod", anyNet)
		r.lock("")
		r.publish("acme/net/aws 1.1.0", "acme/net/aws 1.2.0")
		r.lockAndCommit("--upgrade --root=//dev")
		r.root("new", anyNet)
		r.install("new", "acme/net/aws 1.1.0")
	})
}

func TestInstalledCommits(t *testing.T) {
	gets := func(r *repository, calls, installed, want string) {
		r.Helper()
		r.root("new", calls)
		r.install("new", installed)
		r.lock("")
		r.hasCommits("new " + want + "; dev tried; prod old")
	}
	const a, b = "a=" + mainBranch, "b=" + mainBranch
	stories{
		"the first lock keeps it":                     func(r *repository) { gets(r, a, a+" old", "old") },
		"a second call has a copy without .git":       func(r *repository) { gets(r, a+"; "+b, a+" tried; "+b, "tried") },
		"a deleted call does not count":               func(r *repository) { gets(r, a, a+" old; "+b+" tried", "old") },
		"calls at different commits get the tip":      func(r *repository) { gets(r, a+"; "+b, a+" old; "+b+" tried", "untried") },
		"a call that is not installed brings the tip": func(r *repository) { gets(r, a+"; "+b, a+" old", "untried") },
		"a commit that the branch lacks gives way":    func(r *repository) { gets(r, a, a+" lost", "untried") },
		"the clone of another ref does not count":     func(r *repository) { gets(r, a, "a=shared.git?ref=work old", "untried") },
		"the source of a unit gets the tip": func(r *repository) {
			r.unit("new", mainBranch)
			r.install("new", a+" old")
			r.lock("")
			r.hasCommits("new untried; dev tried; prod old")
		},
	}.run(t, withDevAheadOnABranch)
}

// The newest release of acme/cap/aws has lifted the upper bound of the installed one.
func TestStaleInstalledModules(t *testing.T) {
	const calls = "; acme/cap/aws ~> 1.0; acme/net/aws ~> 1.0"
	const asInstalled, asFresh = "acme/cap/aws 1.0.0; acme/net/aws 1.0.0; ", "acme/cap/aws 1.0.1; acme/net/aws 1.1.0; "
	gets := func(r *repository, constraint, want string) {
		r.Helper()
		r.root("prod", "acme/widget "+constraint+calls)
		r.install("prod", "acme/cap/aws 1.0.0; acme/net/aws 1.0.0")
		r.lock("")
		r.has("prod", want)
		r.has("other", "acme/own/aws 1.0.0")
	}
	stories{
		"they contradict the committed .terraform.lock.hcl": func(r *repository) {
			r.trackedLockFile("prod", "acme/widget 2.0.0")
			gets(r, ">= 1.0", asFresh+"acme/widget 2.0.0")
			r.hasLockFile("prod", "acme/widget 2.0.0")
		},
		"they contradict the configuration": func(r *repository) { gets(r, ">= 2.0", asFresh+"acme/widget 2.0.0") },
		"they agree with the committed file": func(r *repository) {
			r.trackedLockFile("prod", "acme/widget 1.0.0")
			gets(r, ">= 1.0", asInstalled+"acme/widget 1.0.0")
		},
		"only the configuration contradicts that file": func(r *repository) {
			r.trackedLockFile("prod", "acme/widget 1.0.0")
			gets(r, ">= 1.1", asInstalled+"acme/widget 1.1.0")
		},
	}.run(t, func(r *repository) {
		r.publish("acme/widget 1.0.0", "acme/widget 1.1.0", "acme/widget 2.0.0", "acme/net/aws 1.0.0", "acme/net/aws 1.1.0",
			"acme/cap/aws 1.0.0 requires acme/widget ~> 1.0", "acme/cap/aws 1.0.1 requires acme/widget >= 1.0",
			"acme/own/aws 1.0.0", "acme/own/aws 1.1.0")
		r.root("other", "acme/own/aws ~> 1.0")
		r.install("other", "acme/own/aws 1.0.0")
	})
}

func TestInstalledDifferences(t *testing.T) {
	const anyNet, anyWidget = "acme/net/aws ~> 1.0", "acme/widget ~> 1.0"
	// differs expects the differences of prod, each as "INSTALLED FRESH". With --installed=ignore, prod must get the fresh versions.
	differs := func(r *repository, fresh string, want ...string) {
		r.Helper()
		in := r.gather(options{})
		catalog := r.newCatalog(in)
		res, err := r.choose(in, catalog, options{})
		r.must(err)
		facts := len(catalog.Facts)
		all, err := catalog.InstalledDifferences(r.Context(), res.plan, func(c *pin.Consumer) bool { return c.Dir != "uncommitted" })
		r.must(err)
		got := xslices.Map(all, func(d pin.InstalledDifference) string { return d.Installed + " " + d.Fresh })
		if !slices.Equal(got, want) || len(catalog.Facts) != facts {
			r.Errorf("got %q and %d new facts, want %q and none", got, len(catalog.Facts)-facts, want)
		}
		r.lock("--installed=ignore")
		r.has("prod", fresh)
	}
	stories{
		"a module": func(r *repository) {
			r.root("prod", anyNet)
			r.install("prod", "acme/net/aws 1.0.0")
			differs(r, "acme/net/aws 1.1.0", "1.0.0 1.1.0")
		},
		"a provider": func(r *repository) {
			r.root("prod", anyWidget)
			r.untrackedLockFile("prod", "acme/widget 1.0.0")
			differs(r, "acme/widget 1.1.0", "1.0.0 1.1.0")
		},
		"a call beside an exact one": func(r *repository) {
			r.root("prod", "a="+anyNet+"; b=acme/net/aws 1.0.0")
			r.install("prod", "a=acme/net/aws 1.0.0; b=acme/net/aws 1.0.0")
			differs(r, "acme/net/aws 1.0.0; acme/net/aws 1.1.0", "1.0.0 1.1.0")
		},
		"a module below an exact one": func(r *repository) {
			r.publish("acme/wrap/aws 1.0.0 requires " + anyNet)
			r.root("prod", "acme/wrap/aws 1.0.0")
			r.install("prod", "acme/wrap/aws 1.0.0; wrap.net=acme/net/aws 1.0.0")
			differs(r, "acme/net/aws 1.1.0; acme/wrap/aws 1.0.0", "1.0.0 1.1.0")
		},
		"the newest are installed": func(r *repository) {
			r.root("prod", anyNet+"; "+anyWidget)
			r.install("prod", "acme/net/aws 1.1.0")
			r.untrackedLockFile("prod", "acme/widget 1.1.0")
			differs(r, "acme/net/aws 1.1.0; acme/widget 1.1.0")
		},
		"a committed .terraform.lock.hcl is in every checkout": func(r *repository) {
			r.root("prod", anyWidget)
			r.trackedLockFile("prod", "acme/widget 1.0.0")
			differs(r, "acme/widget 1.0.0")
		},
	}.run(t, func(r *repository) {
		r.publish("acme/widget 1.0.0", "acme/widget 1.1.0", "acme/net/aws 1.0.0", "acme/net/aws 1.1.0")
		r.root("uncommitted", anyNet)
		r.install("uncommitted", "acme/net/aws 1.0.0")
	})
}
