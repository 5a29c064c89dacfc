package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/run/stage"
)

const (
	appDev  = "--root=//stacks/app:dev"
	appProd = "--root=//stacks/app:prod"
	appLock = "stacks/app/" + stage.LockFile
)

// advised returns the arguments of the first command of the lock target in a message.
func (w *team) advised(message string) (args []string) {
	w.Helper()
	match := regexp.MustCompile(`bazel run //:providers_lock -- (.*)`).FindStringSubmatch(message)
	if match == nil {
		w.Fatalf("no command in:\n%s", message)
	}
	for word := range strings.FieldsSeq(match[1]) {
		args = append(args, strings.Trim(word, "'"))
	}
	return args
}

// refuses runs an upgrade that must change no file, and returns the arguments of the command that it advises.
func (w *team) refuses(args ...string) []string {
	w.Helper()
	snapshot := func() string {
		text := w.git("diff", "HEAD")
		for name := range strings.Lines(w.git("ls-files", "--others")) {
			text += name + w.read(strings.TrimSpace(name))
		}
		return text
	}
	w.evaluate()
	before := snapshot()
	message := w.lock(codeInput, args...)
	if snapshot() != before {
		w.Fatalf("%q has changed files:\n%s", args, w.git("status", "--short"))
	}
	return w.advised(message)
}

// expectRefused checks that the advised command adds exactly some flags, and runs it.
func (w *team) expectRefused(args []string, added ...string) {
	w.Helper()
	advised := w.refuses(args...)
	if want := slices.Concat(args, added); !slices.Equal(advised, want) {
		w.Fatalf("advised %q, want %q", advised, want)
	}
	w.lock(0, advised...)
	w.settled()
}

// startStack commits stacks/app with widget and net at 1.0.0, and publishes 1.1.0.
func (w *team) startStack(isTracked bool) *team {
	w.publish("widget", "1.0.0")
	w.publish("net", "1.0.0")
	w.stack("stacks/app", "widget", "~> 1.0", "net", "~> 1.0")
	if isTracked {
		w.track("stacks/app", "1.0.0")
	}
	w.update()
	w.commit()
	w.publish("widget", "1.1.0")
	w.publish("net", "1.1.0")
	return w
}

func (w *team) addToStack(rules string) {
	w.write("stacks/app/BUILD.bazel", w.read("stacks/app/BUILD.bazel")+rules+"\n")
	w.update()
	w.commit()
}

func TestUpgradeOfSomeRootsOfLockFile(t *testing.T) {
	t.Parallel()
	upgrade := "--upgrade=" + sourceNamed("widget")
	for name, test := range map[string]struct{ args, added []string }{
		"one provider": {[]string{upgrade, appDev}, []string{appProd}},
		"a version":    {[]string{upgrade + ":1.1.0", appProd}, []string{appDev}},
		"everything":   {[]string{"--upgrade", appDev}, []string{appProd}},
		"subtraction":  {[]string{upgrade, "--root=//stacks/app:*", "--root=-//stacks/app:prod"}, []string{appProd}},
		"the module":   {[]string{upgrade, "--root=//stacks/app:app"}, []string{appDev, appProd}},
	} {
		for _, setup := range []string{"sync", "sync and lock files"} {
			t.Run(name+" with "+setup, func(t *testing.T) {
				w := newTeam(t)
				setups[setup](w)
				w.startStack(!w.lockFiles).expectRefused(test.args, test.added...)
				w.expectLocked(appLock, "widget:1.1.0")
				for _, root := range []string{"stacks/app:dev", "stacks/app:prod"} {
					if got := w.versions(root)["widget"]; got != "1.1.0" {
						t.Errorf("%s has %s", root, got)
					}
				}
			})
		}
	}
}

func TestUpgradeThatLeavesSharedLockFile(t *testing.T) {
	w := newTeam(t).startStack(true)
	w.expectChanges(w.upgrade("widget:1.0.0", appDev, "--json"))
	w.expectChanges(w.lock(0, "--upgrade", "--root=//...", "--root=-//stacks/app:dev", "--root=-//stacks/app:prod", "--json"))
	w.lock(0, "--outdated", appDev)
	w.expectClean()
	w.expectChanges(w.upgrade("net", appDev, "--json"), "//stacks/app:dev 1.0.0 1.1.0 upgrade")
	w.upgrade("widget", "--root=//stacks/...")
	w.publish("net", "1.2.0")
	w.expectChanges(w.lock(0, "--upgrade", appDev, "--json"), "//stacks/app:dev 1.1.0 1.2.0 upgrade")
	w.settled()
	w.expect("stacks/app:prod", "net:1.0.0 widget:1.1.0")
}

func TestUpgradeBesideLockFileThatPinsNothing(t *testing.T) {
	t.Parallel()
	for name, create := range map[string]func(*team){
		"untracked": func(w *team) { w.write(appLock, lockText("1.0.0")) },
		"ignored":   func(w *team) { w.write(appLock, lockText("1.0.0")); w.write(".gitignore", stage.LockFile+"\n") },
		"generated": func(w *team) { w.write(appLock, generatedHeader+lockText("1.0.0")); w.commit() },
	} {
		t.Run(name, func(t *testing.T) {
			w := newTeam(t).startStack(false)
			create(w)
			w.expectChanges(w.upgrade("widget", appDev, "--json"), "//stacks/app:dev 1.0.0 1.1.0 upgrade")
			w.expect("stacks/app:prod", "net:1.0.0 widget:1.0.0")
		})
	}
}

func TestUpgradeOfModuleThatNeedsNewerProvider(t *testing.T) {
	w := newTeam(t).startStack(true)
	w.publish("net", "1.2.0", needs("widget", ">= 1.1"))
	w.expectRefused([]string{"--upgrade=" + sourceNamed("net"), appDev}, appProd)
	w.expect("stacks/app:prod", "net:1.2.0 widget:1.1.0")
}

func TestUpgradeBesideRootsInComprehension(t *testing.T) {
	w := newTeam(t).startStack(true)
	w.addToStack(`[tf_root_module(name = name, module = ":app") for name in ["eu"]]`)
	w.expectRefused([]string{"--upgrade=" + sourceNamed("widget"), appDev, appProd}, "--root=//stacks/app:app")
	w.expect("stacks/app:eu", "net:1.0.0 widget:1.1.0")
}

func TestUpgradeOfRootsWithoutPins(t *testing.T) {
	w := newTeam(t).startStack(false)
	for _, dir := range []string{"eu", "us"} {
		w.write(dir+"/BUILD.bazel", "# gazelle:ignore\n"+`tf_root_module(name = "tf", module = "//stacks/app")`+"\n")
	}
	w.update()
	w.commit()
	w.expectRefused([]string{"--upgrade", "--root=//eu:tf"}, "--root=//us:tf")
	w.publish("widget", "1.2.0")
	w.upgrade("widget", "--root=//stacks/app:app")
	w.expect("stacks/app:app", "net:1.1.0 widget:1.2.0")
	w.expect("stacks/app:prod", "net:1.0.0 widget:1.0.0")
}

func TestUpgradeOfHandWrittenRoots(t *testing.T) {
	w := newTeam(t)
	setups["lock target"](w)
	w.write("prod/BUILD.bazel", `tf_module(name = "prod")
tf_root_module(name = "eu", module = ":prod")
tf_root_module(name = "us", module = ":prod")
`)
	w.start().expectRefused([]string{"--upgrade", "--root=//prod:eu"}, "--root=//prod:us")
	w.publish("widget", "1.2.0")
	w.upgrade("widget", "--root=//prod:prod")
	w.expect("prod:us", "net:1.1.0 widget:1.2.0")
	w.expect("dev", "net:1.0.0 widget:1.0.0")
}

func TestAdviceForDowngradeOfSharedLockFile(t *testing.T) {
	w := newTeam(t).startStack(true)
	w.upgrade("widget")
	w.commit()
	w.upgrade("widget:1.0.0")
	gate := []string{"--check", fromMain, "--forbid-downgrade"}
	w.lock(0, w.advised(w.lock(codeDifference, gate...))...)
	w.expectChanges(w.lock(0, append(gate, "--json")...))
}

func TestUpgradeCommandQuotesPatterns(t *testing.T) {
	got := upgradeCommand("//infra:lock", []string{"all"}, []string{"//app:*", "-//old/..."})
	if want := "bazel run //infra:lock -- --upgrade '--root=//app:*' --root=-//old/..."; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
