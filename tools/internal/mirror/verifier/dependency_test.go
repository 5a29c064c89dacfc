package verifier_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/verifier"
)

// Each root module has a file of its own, with its own providers, and the newest of the selected versions that fits. A
// package that several need is downloaded once.
func TestSeveralRoots(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":~> 1.4.0", widget+":1.5.0", widget+":1.6.0-beta1", gadget+":2.0.0")
	w.provider(widget).Version("1.5.0", four)
	w.provider(widget).Version("1.6.0-beta1", four)
	locks := []string{
		w.require("old", widget+":< 1.5"), w.require("new", widget+":>= 1.4"),
		w.require("both", widget+":~> 1.0", gadget), w.require("none"),
		w.require("later", widget+":~> 2.0", gadget), w.require("other", host+"/acme/other:~> 1.0", gadget),
		filepath.Join(w.dir, "gone", ".terraform.lock.hcl"),
	}
	all := rewriting(locks...)
	report := w.run(all)
	got := map[string]string{}
	for _, path := range written(report)[1:] {
		file, err := lockfile.ReadDependencyLock(path, w.manifest.Tool)
		w.must(err)
		for _, entry := range file.Entries {
			got[filepath.Base(filepath.Dir(path))] +=
				fmt.Sprintf("%s %s %q; ", entry.Provider.Type, entry.Version, entry.Constraints)
		}
	}
	want := map[string]string{
		"old": `widget 1.4.0 "< 1.5.0"; `, "new": `widget 1.5.0 ">= 1.4.0"; `,
		"both":  `gadget 2.0.0 ""; widget 1.5.0 "~> 1.0"; `,
		"later": `gadget 2.0.0 ""; `, "other": `gadget 2.0.0 ""; `,
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
	if n := w.reg.Count(registry.Filter{Endpoint: registry.EndpointZip}); n != 3*len(four) {
		t.Errorf("%d packages were downloaded, want each of 3 versions once", n)
	}
	wantText(t, strings.Join(report.Problems, "\n"),
		locks[4]+": the configuration requires "+widget+" ~> 2.0,", `"`+widget+`:~> 2.0",`,
		locks[5]+": the configuration requires "+host+"/acme/other ~> 1.0,",
		locks[6]+" cannot be generated:\ngone: terraform finds no")
	w.wantDifferences(w.run(all, check))
	w.wantDifferences(w.run(all, checkAll))

	// A root module does without a provider, and a file is damaged. The others do not mind.
	w.require("both", gadget)
	w.writeFile(locks[0], "provider {")
	report = w.run(all, check)
	w.wantDifferences(report, widget)
	wantText(t, strings.Join(report.Problems, "\n"), locks[0]+":1: ")
	if report = w.run(all); !slices.Equal(written(report), locks[2:3]) {
		t.Errorf("written: %q, want %q", written(report), locks[2:3])
	}
}

// Who misspells a provider has not given up the version of the right one.
func TestMisspelledProvider(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0")
	w.require(".", widget+":~> 1.4")
	w.run(w.withDependencyLock)
	before := w.read(w.dependencyLock())
	const misspelled = host + "/acme/wigdet:~> 1.4"
	w.require(".", misspelled)
	w.want(misspelled)
	if report := w.run(w.withDependencyLock); report.Rows[0].Error == nil || w.read(w.dependencyLock()) != before {
		t.Errorf("%s, and the file has\n%s", describe(report), w.read(w.dependencyLock()))
	}
}

// Where a module is not installed, or a source cannot be known, the file tells what is required.
func TestMissingModules(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":~> 1.0", gadget+":2.0.0")
	w.run(w.withDependencyLock)
	both := w.read(w.dependencyLock())
	w.require(".", widget+":~> 1.0")
	w.writeFile(filepath.Join(w.dir, "far.tf"), "module \"far\" {\n  source = \"acme/far/aws\"\n}\n")
	w.wantDifferences(w.run(w.withDependencyLock, check))
	wantText(t, describe(w.run(w.withDependencyLock)), "far.tf:1: module.far is not in MODULE.bazel")
	if w.read(w.dependencyLock()) != both {
		t.Errorf("the file was changed:\n%s", w.read(w.dependencyLock()))
	}
	w.writeFile(filepath.Join(w.dir, "far.tf"),
		"terraform {\n  required_providers {\n    g = { source = var.gadget }\n  }\n}\n") // from terraform 1.17 on
	wantText(t, describe(w.run(w.withDependencyLock)), "far.tf:3: ")
	if w.read(w.dependencyLock()) != both {
		t.Errorf("the file was changed:\n%s", w.read(w.dependencyLock()))
	}
	w.writeFile(filepath.Join(w.dir, "far.tf"), "module \"far\" {\n  source = \"./far\"\n}\n")
	wantText(t, describe(w.run(w.withDependencyLock)), "far.tf:1: module.far: there is no directory far")
}

func TestEntryOfOtherToolStaysUntilReplaced(t *testing.T) {
	t.Parallel()
	const own, other = "registry.terraform.io/acme/widget", "registry.opentofu.org/acme/widget"
	for want, lie := range map[string]registry.Lie{own: {}, other: {WrongZip: true}} {
		w := newWorkspace(t, own+":1.4.0")
		w.provider(own).Version("1.4.0", four).LieAbout("linux_arm64", lie)
		w.writeFile(w.dependencyLock(), fmt.Sprintf("provider %q {\n  version = \"1.4.0\"\n}\n", other))
		w.run(w.withDependencyLock)
		file, err := lockfile.ReadDependencyLock(w.dependencyLock(), provider.Terraform)
		w.must(err)
		if diff := cmp.Diff(map[string]string{want: "1.4.0"}, file.Versions()); diff != "" {
			t.Error(diff)
		}
	}
}

// withTwoVersions is locked with widget 1.4.0 and 1.5.0, and gadget 2.0.0.
func withTwoVersions(t *testing.T) *workspace {
	w := unlocked(t)
	w.publish(widget, "1.5.0")
	w.want(widget+":1.4.0", widget+":1.5.0", gadget+":2.0.0")
	w.lockAndCommit()
	return w
}

// callUnknownModule adds a call of a remote module to the root module of a dependency lock.
func (w *workspace) callUnknownModule(path string) {
	w.writeFile(filepath.Join(filepath.Dir(path), "far.tf"), "module \"far\" {\n  source = \""+netModule+"\"\n}\n")
}

func TestEntriesOfFiles(t *testing.T) {
	t.Parallel()
	stories{
		"a file keeps its version, and a new one gets the newest": func(w *workspace) {
			prod, dev := w.root("prod", "widget 1.4.0"), w.require("dev", widget)
			w.run(rewriting(prod, dev))
			w.wantFile(prod, "widget 1.4.0"+complete)
			w.wantFile(dev, "widget 1.5.0"+complete)
		},
		"the planned version wins, and takes no hash of the former one": func(w *workspace) {
			prod, dev := w.root("prod", "widget 1.4.0 h9:future"), w.root("dev", "widget 1.5.0 h9:future")
			w.run(rewriting(prod, dev), planning(dev, "widget 1.4.0"))
			w.wantFile(prod, "widget 1.4.0 h9:future"+complete)
			w.wantFile(dev, "widget 1.4.0"+complete)
		},
		"an upgrade moves only the provider that it names": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0")
			w.run(rewriting(prod), upgradeOf(gadget))
			w.wantFile(prod, "widget 1.4.0"+complete)
			w.run(rewriting(prod), upgradeOf(widget))
			w.wantFile(prod, "widget 1.5.0"+complete)
		},
		"a planned prerelease joins the constraint": func(w *workspace) {
			w.publish(widget, "1.6.0-rc1")
			w.want(widget + ":1.6.0-rc1")
			prod := w.require("prod", widget+":>= 1.0")
			w.run(rewriting(prod), planning(prod, "widget 1.6.0-rc1"))
			w.wantFile(prod, "widget 1.6.0-rc1 (>= 1.0.0, 1.6.0-rc1)"+complete)
		},
		"a version that no entry selects stays, and is a problem": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.5")
			w.want(gadget+":>= 1.0", widget+":~> 1.0")
			report := w.run(rewriting(prod))
			w.wantProblems(report, `"`+widget+`:1.4.5"`)
			wantText(w.t, describe(report), "1.5.0", "--upgrade="+widget)
			w.wantFile(prod, "widget 1.4.5")
		},
		"a requirement that no entry meets is a problem": func(w *workspace) {
			prod := w.require("prod", widget+":~> 3.0", host+"/acme/zeta")
			w.wantProblems(w.run(rewriting(prod)), `"`+widget+`:~> 3.0"`, `"`+host+`/acme/zeta"`)
			w.manifest.MirrorJSON = "providers.json"
			w.wantProblems(w.run(rewriting(prod)), "providers.json", "providers.json")
		},
		"an entry that nothing requires is removed with a warning": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0", "gadget 2.0.0")
			w.require("prod", widget)
			w.wantWarnings(w.run(rewriting(prod)), gadget+" 2.0.0")
			w.wantFile(prod, "widget 1.4.0"+complete)
		},
		"when one version fails, only a file with a planned and verified version moves": func(w *workspace) {
			w.publish(widget, "1.6.0").Key(stranger)
			w.want(widget+":1.5.0", widget+":1.6.0")
			prod, dev, test := w.root("prod", "widget 1.4.0"), w.root("dev", "widget 1.4.0"), w.root("test", "widget 1.4.0")
			report := w.run(rewriting(prod, dev, test), planning(dev, "widget 1.5.0"), planning(test, "widget 1.6.0"))
			w.wantProblems(report)
			w.wantWritten(report, w.lockfile(), dev)
			w.wantFile(dev, "widget 1.5.0"+complete)
		},
		"the failure of an earlier choice is not reported again as a missing entry": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0")
			w.want(gadget + ":2.0.0")
			w.wantProblems(w.run(rewriting(prod), w.afterFailureOf(pin.Provider, widget)))
			w.wantFile(prod, "widget 1.4.0")
		},
		"with an unknown module, the file keeps its constraints and its other providers": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0 (~> 1.4.0)", "gadget 2.0.0 (~> 2.0)")
			w.require("prod", widget+":>= 1.0")
			w.callUnknownModule(prod)
			w.wantWarnings(w.run(rewriting(prod), planning(prod, "widget 1.4.0")), "module.far")
			w.wantFile(prod, "widget 1.4.0 (~> 1.4.0)"+complete, "gadget 2.0.0 (~> 2.0)"+complete)
			w.wantWarnings(w.run(rewriting(prod), check))
		},
		"with an unknown module, a constraint that excludes the version gives way": func(w *workspace) {
			prod, dev := w.root("prod", "widget 1.3.0 (~> 1.3.0)"), w.root("dev", "widget 1.4.0 (~> 1.4.0)")
			for _, path := range []string{w.require("prod", widget+":>= 1.5"), w.require("dev", widget+":>= 1.0")} {
				w.callUnknownModule(path)
			}
			w.run(rewriting(prod, dev), planning(dev, "widget 1.5.0"))
			w.wantFile(prod, "widget 1.5.0 (>= 1.5.0)"+complete)
			w.wantFile(dev, "widget 1.5.0 (>= 1.0.0)"+complete)
		},
		"with an unknown module, a provider that the mirror lacks is a problem": func(w *workspace) {
			prod := w.root("prod", "gadget 3.0.0 (~> 3.0)")
			w.require("prod")
			w.callUnknownModule(prod)
			w.wantProblems(w.run(rewriting(prod)), gadget)
		},
		"a known module adds its providers": func(w *workspace) {
			prod := w.require("prod")
			w.callUnknownModule(prod)
			w.wantWarnings(w.run(rewriting(prod), withKnownModules(fact.ModuleCalls{Providers: map[string]string{gadget: "~> 2.0"}})))
			w.wantFile(prod, "gadget 2.0.0 (~> 2.0)"+complete)
		},
		"a test adds its providers, and a skipped override file changes nothing": func(w *workspace) {
			prod := w.require("prod", widget+":1.4.0")
			w.require("prod/setup", gadget)
			w.writeFile(filepath.Join(w.dir, "prod/a.tftest.hcl"), "run \"a\" {\n  module {\n    source = \"./setup\"\n  }\n}\n")
			w.require("mine", widget+":1.5.0")
			w.must(os.Rename(filepath.Join(w.dir, "mine/main.tf"), filepath.Join(w.dir, "prod/override.tf")))
			w.run(rewriting(prod), skippingOverrides)
			w.wantFile(prod, "widget 1.4.0 (1.4.0)"+complete, "gadget 2.0.0"+complete)
		},
		"a directory that cannot be read leaves its file alone": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0")
			w.writeFile(filepath.Join(w.dir, "prod/near.tf"), "module \"near\" {\n  source = \"./near\"\n}\n")
			report := w.run(rewriting(prod))
			w.wantProblems(report, "module.near")
			w.wantWritten(report)
		},
		"the warnings about a file are passed on": func(w *workspace) {
			prod := w.require("prod")
			w.writeFile(prod, "module \"future\" {\n}\n")
			w.wantWarnings(w.run(rewriting(prod), check), prod+":1")
		},
		"a planned version that the mirror lacks is a problem": func(w *workspace) {
			prod := w.root("prod", "widget 1.3.0 (~> 1.3.0)")
			w.wantProblems(w.run(rewriting(prod), planning(prod, "widget 1.3.0")), widget)
		},
		"a module that is installed in the data directory adds its providers": func(w *workspace) {
			prod := w.require("prod")
			w.callUnknownModule(prod)
			w.require("prod/data/modules/far", gadget)
			w.writeFile(filepath.Join(w.dir, "prod/data/modules/modules.json"),
				`{"Modules": [{"Key": "far", "Source": "`+netModule+`", "Version": "1.0.0", "Dir": "data/modules/far"}]}`)
			w.wantWarnings(w.run(rewriting(prod), withDataDir("data")))
			w.wantFile(prod, "gadget 2.0.0"+complete)
		},
		"a nested call that depends on a variable keeps the other providers, without a warning": func(w *workspace) {
			prod := w.root("prod", "gadget 2.0.0")
			w.callUnknownModule(w.require("prod"))
			open := fact.NestedCall{Address: "module.base", Variables: []string{"base"}, NoDefault: true}
			w.wantWarnings(w.run(rewriting(prod), withKnownModules(fact.ModuleCalls{CallVariables: []fact.NestedCall{open}})))
			w.wantFile(prod, "gadget 2.0.0"+complete)
		},
	}.run(t, withTwoVersions)
}

// The directory of a Terragrunt unit does not tell what it requires, so the plan does.
func TestEntriesOfUnits(t *testing.T) {
	t.Parallel()
	rewrites := func(entry, planned, want string, read ...string) func(*workspace) {
		return func(w *workspace) {
			unit := w.root("unit", entry)
			w.must(os.Remove(filepath.Join(w.dir, "unit/main.tf")))
			w.wantProblems(w.run(w.rewritingUnit(unit, []string{planned}, read...)))
			w.wantFile(unit, want)
		}
	}
	stories{
		"the file's constraint stays with its version": rewrites(
			"widget 1.4.0 (~> 1.4)", "widget 1.4.0", "widget 1.4.0 (~> 1.4)"+complete, "widget ~> 1.0"),
		"another version gets the constraint that was read": rewrites(
			"widget 1.4.0 (~> 1.4)", "widget 1.5.0", "widget 1.5.0 (~> 1.0)"+complete, "widget ~> 1.0"),
		"without one, the file's constraint stays if it allows the version": rewrites(
			"widget 1.4.0 (~> 1.4)", "widget 1.5.0", "widget 1.5.0 (~> 1.4)"+complete),
		"otherwise the entry has no constraint": rewrites(
			"widget 1.4.0 (~> 1.4.0)", "widget 1.5.0", "widget 1.5.0"+complete),
		"a provider that the plan lacks is removed": rewrites(
			"gadget 2.0.0", "widget 1.4.0", "widget 1.4.0"+complete),
		"a version that the mirror lacks stays as it is": rewrites(
			"widget 1.3.0 zh:other", "widget 1.3.0", "widget 1.3.0 zh:other"),
		"a new version that the mirror lacks is a problem": func(w *workspace) {
			unit := w.root("unit", "widget 1.3.0")
			w.wantProblems(w.run(w.rewritingUnit(unit, []string{"widget 3.0.0"}, "widget ~> 3.0")), widget)
		},
	}.run(t, withTwoVersions)
}

// A provider that Bazel builds has no checksums that a rebuild would keep.
func TestEntriesOfBuiltProviders(t *testing.T) {
	t.Parallel()
	wantBuilt := func(w *workspace, path, entry string, others ...string) {
		w.t.Helper()
		entries := w.parseEntries(append([]string{entry}, others...))
		entries[0].Hashes = lockfile.BuiltHashes()
		if diff := cmp.Diff(string(lockfile.Format(entries, w.manifest.Tool)), w.read(path)); diff != "" {
			w.t.Errorf("(-want +got):\n%s", diff)
		}
	}
	stories{
		"only a required provider gets an entry": func(w *workspace) {
			prod := w.require("prod", widget, gadget+":~> 3.0")
			w.wantPass(w.run(rewriting(prod), w.building("gadget 3.1.0", "zeta 1.0.0")))
			wantBuilt(w, prod, "gadget 3.1.0 (~> 3.0)", "widget 1.4.0"+complete)
			w.wantWarnings(w.run(rewriting(prod), w.building("gadget 3.2.0")))
			wantBuilt(w, prod, "gadget 3.2.0 (~> 3.0)", "widget 1.4.0"+complete)
		},
		"without a version, it keeps that of the file, and the lost checksums are named": func(w *workspace) {
			prod := w.root("prod", "gadget 2.0.0 zh:all")
			w.wantWarnings(w.run(rewriting(prod), w.building("gadget 0.0.0")), gadget+" 2.0.0")
			wantBuilt(w, prod, "gadget 2.0.0")
		},
		"without any version, it gets no entry": func(w *workspace) {
			report := w.run(rewriting(w.require("prod", gadget)), w.building("gadget 0.0.0"))
			w.wantPass(report)
			w.wantWritten(report)
		},
		"its former entry goes, also while another provider fails": func(w *workspace) {
			prod := w.root("prod", "gadget 2.0.0 zh:all", "widget 1.4.0")
			w.deny(widget)
			w.run(rewriting(prod), w.building("gadget 3.0.0"))
			wantBuilt(w, prod, "gadget 3.0.0", "widget 1.4.0")
		},
	}.run(t, locked)
}

// The configuration of prod requires only widget, and its state may need gadget.
func TestEntriesForStates(t *testing.T) {
	t.Parallel()
	rewrite := func(w *workspace, entry string, options ...option) (string, *verifier.Report) {
		prod := w.root("prod", entry)
		w.require("prod", widget)
		return prod, w.run(append(options, rewriting(prod), keepingForState(prod, "gadget 2.0.0"))...)
	}
	const own = "widget 1.4.0" + complete
	stories{
		"the entry stays with its constraint, and is completed": func(w *workspace) {
			prod, report := rewrite(w, "gadget 2.0.0 (~> 2.0)")
			w.wantWarnings(report)
			w.wantFile(prod, own, "gadget 2.0.0 (~> 2.0)"+complete)
			w.wantPass(w.run(rewriting(prod), keepingForState(prod, "gadget 2.0.0"), check))
		},
		"an entry of another version is removed": func(w *workspace) {
			prod, _ := rewrite(w, "gadget 1.0.0")
			w.wantFile(prod, own)
		},
		"the entry stays once while another provider fails": func(w *workspace) {
			w.deny(widget)
			w.deny(gadget)
			prod, _ := rewrite(w, "gadget 2.0.0 zh:mac")
			w.wantFile(prod, "gadget 2.0.0 zh:mac")
		},
		"pruning removes a verified entry without a warning": func(w *workspace) {
			prod, report := rewrite(w, "gadget 2.0.0 zh:all", pruning)
			w.wantWarnings(report)
			w.wantFile(prod, own)
		},
		"pruning removes an entry whose version leaves the mirror, and a check wants that": func(w *workspace) {
			w.want(widget + ":1.4.0")
			_, report := rewrite(w, "gadget 2.0.0 zh:all", pruning, checkSince("HEAD"))
			w.wantDifferences(report, gadget, widget)
			prod, _ := rewrite(w, "gadget 2.0.0 zh:all", pruning)
			w.wantFile(prod, own)
		},
		"pruning removes it under a Bazel without facts": func(w *workspace) {
			w.want(widget + ":1.4.0")
			w.write(lockWithoutFacts)
			prod, _ := rewrite(w, "gadget 2.0.0 zh:all", pruning)
			w.wantFile(prod, own)
		},
		"pruning keeps an entry that was never verified": func(w *workspace) {
			w.want(widget + ":1.4.0")
			w.lockAndCommit()
			prod, report := rewrite(w, "gadget 2.0.0 zh:other", pruning)
			w.wantWarnings(report, gadget+" 2.0.0")
			w.wantFile(prod, own, "gadget 2.0.0 zh:other")
		},
		"pruning keeps an entry whose release fails": func(w *workspace) {
			w.deny(gadget)
			prod, report := rewrite(w, "gadget 2.0.0 zh:other", pruning, refresh)
			w.wantWarnings(report, gadget+" 2.0.0")
			w.wantFile(prod, own, "gadget 2.0.0 zh:other")
		},
		"pruning keeps an entry that contradicts its package": func(w *workspace) {
			prod, report := rewrite(w, "gadget 2.0.0 zh:other", pruning, usedWithoutEntry("gadget 2.0.0"))
			w.wantRows(report, "widget 1.4.0 verified", "gadget 2.0.0 refused: content_changed")
			w.wantWarnings(report)
			w.wantFile(prod, own, "gadget 2.0.0 zh:other")
		},
		"pruning keeps a required entry": func(w *workspace) {
			prod := w.root("prod", "gadget 2.0.0")
			w.run(rewriting(prod), keepingForState(prod, "gadget 2.0.0"), pruning)
			w.wantFile(prod, "gadget 2.0.0"+complete)
		},
	}.run(t, withBoth)
}
