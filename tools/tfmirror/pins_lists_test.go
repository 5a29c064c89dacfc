package main

import (
	"errors"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
)

// expectListRefused checks that the default root of a directory runs neither version of a source, and that both checks fail.
func (w *team) expectListRefused(dir, name string) {
	w.Helper()
	m := w.staged(dir, "tf")
	defer w.remove(dir + "/.terraform")
	_, err := m.Load(w.path(dir), config.Options{}, func(config.ModuleEntry, *stage.RemoteModule, string) error { return nil })
	if !isModuleName(name) {
		a, _ := provider.ParseAddress(sourceNamed(name), m.Tool)
		_, err = m.SelectPackage(a, provider.Any, &lockfile.DependencyLock{})
	}
	if !errors.Is(err, tfversions.ErrListDiffers) {
		w.Errorf("the target of %s: %v", dir, err)
	}
	w.lock(codeDifference, "--check")
	w.sync(codeDifference, "--check")
}

func TestRestoredVersionsFileRollsBack(t *testing.T) {
	for _, name := range []string{"widget", "net"} {
		t.Run(name, func(t *testing.T) {
			inEachSetup(t, func(w *team) {
				if w.lockFiles { // those decide
					return
				}
				w.upgrade(name, "--root=//prod", "--root=//dev")
				w.commit()
				ofDev := w.versions("dev")
				w.git("checkout", "HEAD~1", "--", "prod/"+tfversions.FileName)
				w.expectSame("version of with_mirror", "1.0.0", w.servedVersions("prod")[name])
				mentions := map[string]int{"--upgrade=" + sourceNamed(name) + ":1.1.0 --root=//prod:prod --root=//prod:tf": 0}
				if w.usesSync() {
					w.expectListRefused("prod", name)
					w.expectMentions(w.lock(codeDifference, "--check", "--base=HEAD"), map[string]int{"1.1.0 → 1.0.0": 1})
					for advice := range mentions {
						mentions[advice] = 1
					}
				}
				w.expectMentions(w.lock(0), mentions)
				w.settled()
				w.expect("prod", "net:1.0.0 widget:1.0.0")
				w.expectSame("version of dev", ofDev[name], w.versions("dev")[name])
				w.expectSame("changes since the base", 1, len(w.changes(w.lock(0, "--check", fromMain, "--json"))))
			})
		})
	}
}

func TestEditedListIsNotLostSilently(t *testing.T) {
	t.Parallel()
	upgrade := []string{"--upgrade=" + sourceNamed("widget") + ":1.1.0", "--root=//stacks/app:tf"}
	for name, c := range map[string]struct {
		comment string
		run     func(*team) string
		advice  int
		want    string
	}{
		"lock":    {"", func(w *team) string { return w.lock(0) }, 1, "1.0.0"},
		"sync":    {"", func(w *team) string { return w.sync(0) }, 1, "1.0.0"},
		"upgrade": {"", func(w *team) string { return w.lock(0, upgrade...) }, 0, "1.1.0"},
		"keep":    {" # keep", func(w *team) string { return w.lock(0) }, 0, "1.1.0"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTeam(t).start()
			w.root("stacks/app", "widget", "~> 1.0")
			w.sync(0)
			w.upgrade("widget", "--root=//dev")
			ofModule, ofRoot, _ := strings.Cut(w.read(appBuildFile), "\ntf_root_module(")
			ofRoot = strings.Replace(ofRoot, `:1.0.0"],`, `:1.1.0"],`+c.comment, 1)
			w.write(appBuildFile, ofModule+"\ntf_root_module("+ofRoot)
			w.expectListRefused("stacks/app", "widget")
			out := c.run(w)
			w.expectMentions(out, map[string]int{strings.Join(upgrade, " "): c.advice, "1.0.0 → 1.1.0": 1 - c.advice})
			w.update()
			w.expect("stacks/app", "widget:"+c.want)
			w.expect("prod", "net:1.0.0 widget:1.0.0")
		})
	}
}

func TestExcludedEditOfAListIsNamed(t *testing.T) {
	w := newStack(t, "dev")
	w.replace(appBuildFile, "widget:1.0.0", "widget:2.0.0")
	w.expectMentions(w.lock(0), map[string]int{":2.0.0 --root=//stacks/app:prod": 1})
	w.expect("stacks/app:prod", "widget:1.0.0")
}

// The section of such a root has its whole label, and lies in the file of its module. Both modules have 1.1.0.
func TestRootInAnotherPackageKeepsItsVersion(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		edit         func(*team)
		module, root string
	}{
		"moved":        {func(w *team) { w.move("envs/eu", "envs/europe") }, "stacks/app", "//envs/europe:tf"},
		"other module": {func(w *team) { w.replace("envs/eu/BUILD.bazel", "//stacks/app", "//next") }, "next", "//envs/eu:tf"},
	} {
		t.Run(name, func(t *testing.T) {
			w, widget := newStack(t, "dev"), sourceNamed("widget")
			w.root("next", "widget", ">= 1.0")
			w.write("envs/eu/BUILD.bazel",
				`tf_root_module(name = "tf", module = "//stacks/app", workspace = "eu", providers = ["`+widget+`:1.0.0"])`)
			w.sync(0)
			w.upgrade("widget", "--root=//next")
			w.commit()
			c.edit(w)
			w.update()
			w.expectSame("version", "1.0.0", strings.Join(w.recordOf(c.module).OfTarget(c.root, widget).Versions(), " "))
			w.expectSame("sections", 2, len(w.recordOf("stacks/app").Targets)+len(w.recordOf("next").Targets))
			w.expectChanges(w.lock(0, "--check", fromMain, "--json"))
			w.upgrade("widget", "--root="+c.root)
			w.expectSame("changes since the base", 1, len(w.changes(w.lock(0, "--check", fromMain, "--json"))))
		})
	}
}

// Each side gives the other root a section with 1.0.0, so neither side's file has both upgrades.
func TestCommittedMergeKeepsTheUpgradesOfBothRoots(t *testing.T) {
	w := newTeam(t).startStack(false)
	w.diverge(func() { w.upgrade("widget", appDev) }, func() { w.upgrade("widget", appProd) })
	w.conflict("merge", "main")
	w.take("--ours", tfversions.FileName)
	w.commit()
	w.expectMentions(w.relock(), map[string]int{"--upgrade=": 0})
	w.expect("stacks/app:dev", "net:1.0.0 widget:1.1.0")
	w.expect("stacks/app:prod", "net:1.0.0 widget:1.1.0")
}

func TestInventoryHasNoVersions(t *testing.T) {
	w := newStack(t, "dev")
	w.sync(0)
	w.expectMentions(w.read(inventory.FileName), map[string]int{"widget": 0})
}

// dev has the version of its directory, until the upgrade of prod takes that along.
func TestSectionOutlastsItsRoot(t *testing.T) {
	w := newStack(t, "dev")
	w.commit()
	w.move("stacks/app/dev.tfvars", "stacks/app/test.tfvars")
	w.deleteRoot("stacks/app", "dev")
	w.update()
	w.publish("widget", "1.2.0")
	w.upgrade("widget", "--root=//stacks/app:prod")
	w.commit()
	w.expect("stacks/app:test", "widget:1.0.0")
	w.sync(0, "--moved=//stacks/app:dev=//stacks/app:test")
	w.settled()
	w.expect("stacks/app:test", "widget:1.1.0")
	w.expect("stacks/app:prod", "widget:1.2.0")
	w.expectSame("sections", 1, len(w.recordOf("stacks/app").Targets))
}

// Both samples have dev at 1.1.0, prod at 1.0.0, and the left state of qa, which had 1.2.0 and was renamed to test.
func TestFrozenRoots(t *testing.T) {
	t.Parallel()
	for _, sample := range []string{"generation_20_roots", "generation_21"} {
		t.Run(sample, func(t *testing.T) {
			w := newTeam(t)
			for _, version := range []string{"1.0.0", "1.1.0", "1.2.0"} {
				w.publish("widget", version)
			}
			w.publish("gadget", "2.0.0")
			w.thaw(sample)
			w.sync(0, "--check")
			w.expectNothingToLock()
			w.expectChanges(w.update())
			w.commit()
			w.expect("stacks/app:dev", "widget:1.1.0")
			w.expect("stacks/app:prod", "widget:1.0.0")
			w.sync(0, "--moved=//stacks/app:qa=//stacks/app:test")
			w.settled()
			w.expect("stacks/app:test", "widget:1.2.0")
		})
	}
}
