package main

import (
	"encoding/json"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/locktarget"
)

const onWindows = "windows_amd64"

// newLateTeam has locked widget 1.0.0 for three platforms. Of 1.1.0, only the Mac's package has arrived, and net 1.1.0 requires it.
func newLateTeam(t *testing.T, prepare func(*team)) *team {
	w := newTeam(t)
	w.morePlatforms = []string{onMac, onWindows}
	w.write("BUILD.bazel", patternRule)
	w.publishWidget("1.0.0", onLinux, onMac, onWindows)
	w.publish("gadget", "1.0.0")
	w.publish("net", "1.0.0")
	w.root("prod", "widget", "~> 1.0", "gadget", "~> 1.0")
	prepare(w)
	w.lock(0)
	w.commit()
	w.publishWidget("1.1.0", onLinux, onMac, onWindows)
	w.publish("gadget", "1.1.0")
	w.publish("net", "1.1.0", needs("widget", ">= 1.1"))
	w.reg.Host(host).Provider("acme/widget").ListRaw(listOnlyFor(onMac))
	w.forbids = func(url string) bool {
		return strings.Contains(url, "widget/1.1.0/download/") && !strings.Contains(url, "darwin")
	}
	return w
}

func (w *team) publishWidget(version string, platforms ...string) {
	w.reg.Host(host).Provider("acme/widget").Version(version, platforms).Key(teamKey())
}

// listOnlyFor returns a version list in which 1.1.0 has one platform.
func listOnlyFor(platform string) string {
	system, arch, _ := strings.Cut(platform, "_")
	return `{"versions": [{"version": "1.0.0"}, {"version": "1.1.0", "platforms": [{"os": "` + system + `", "arch": "` + arch + `"}]}]}`
}

const lostPlatforms = onLinux + ", " + onWindows

func TestUpgradeWaitsForLockedPlatforms(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(*team){
		"pattern":    func(*team) {},
		"lock files": func(w *team) { w.lockFiles = true },
		"targets":    func(w *team) { w.write("BUILD.bazel", ""); w.sync(0) },
		"hand-written": func(w *team) {
			w.handWritten = []string{sourceNamed("widget") + ":~> 1.0", sourceNamed("gadget") + ":~> 1.0"}
		},
		"with a module": func(w *team) {
			w.root("prod", "widget", "~> 1.0", "gadget", "~> 1.0", "net", "~> 1.0")
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newLateTeam(t, prepare)
			w.lock(codeInput, "--upgrade="+sourceNamed("widget"))
			var report struct {
				HeldBack []locktarget.HeldBack `json:"held_back"`
			}
			w.must(json.Unmarshal([]byte(w.lock(0, "--upgrade", "--json")), &report))
			if len(report.HeldBack) == 0 || !strings.Contains(report.HeldBack[0].Reason, lostPlatforms) {
				t.Errorf("held back: %+v", report.HeldBack)
			}
			w.gate(0)
			has := w.versions("prod")
			w.expectSame("widget and gadget", "1.0.0 1.1.0", has["widget"]+" "+has["gadget"])
			w.expectMentions(w.read(bazelLock), map[string]int{"widget/1.1.0": 0})
			w.forbids = nil
			w.lock(0, "--upgrade")
			w.expectSame("the complete release", "1.1.0", w.versions("prod")["widget"])
		})
	}
}

func TestRequestedVersionMayLosePlatforms(t *testing.T) {
	t.Parallel()
	for name, request := range map[string]func(*team) string{
		"named":        func(w *team) string { return w.upgrade("widget:1.1.0") },
		"named module": func(w *team) string { return w.upgrade("net:1.1.0") },
		"constraint":   func(w *team) string { w.root("prod", "widget", "1.1.0"); return w.lock(0) },
		"constraint and --upgrade": func(w *team) string {
			w.root("prod", "widget", ">= 1.1")
			return w.lock(0, "--upgrade")
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newLateTeam(t, func(w *team) { w.root("prod", "widget", "~> 1.0", "net", "~> 1.0") })
			w.expectMentions(request(w), map[string]int{lostPlatforms + ", unlike 1.0.0": 1, "--refresh": 1})
			w.expectMentions(w.gate(0), map[string]int{lostPlatforms: 1})
			w.expectSame("widget", "1.1.0", w.versions("prod")["widget"])
			w.commit()
			w.forbids = nil
			w.lock(0, "--refresh")
			w.gate(0)
			w.expectMentions(w.read(bazelLock), map[string]int{"unavailable": 0})
		})
	}
}

func TestUpgradeWaitsForTheOnlyPlatform(t *testing.T) {
	w := newLateTeam(t, func(w *team) {
		w.morePlatforms = nil
		w.root("app", "widget", "~> 1.0", "net", "~> 1.0")
	})
	if out := w.lock(0, "--upgrade"); !strings.Contains(out, onLinux+", unlike 1.0.0") || strings.Contains(out, "widget:1.1.0") {
		t.Errorf("want the lost platform, and no advice to name the version:\n%s", out)
	}
	w.gate(0)
	w.expect("prod", "gadget:1.1.0 widget:1.0.0")
	w.root("dev", "widget", ">= 1.1")
	w.lock(codeNetwork, "--upgrade")
}

func TestModuleWaitsForTheProviderThatItBrings(t *testing.T) {
	w := newLateTeam(t, func(w *team) {
		w.root("prod", "widget", "1.0.0")
		w.root("app", "net", "~> 1.0")
	})
	w.root("new", "net", "~> 1.0")
	advised := "--upgrade=" + sourceNamed("widget") + ":1.1.0"
	w.expectMentions(w.lock(0, "--upgrade"), map[string]int{advised: 1})
	w.gate(0)
	w.expect("app", "net:1.0.0")
	w.expect("new", "net:1.0.0")
	w.expectMentions(w.lock(0, "--upgrade", advised), map[string]int{lostPlatforms: 1})
	w.gate(0)
	w.expect("app", "net:1.1.0 widget:1.1.0")
}

func TestLatePackageOfALockedVersion(t *testing.T) {
	w := newLateTeam(t, func(w *team) { w.root("dev", "widget", "~> 1.0") })
	w.lock(0, "--upgrade="+sourceNamed("widget")+":1.1.0", "--root=//dev")
	w.commit()
	w.forbids = nil
	w.lock(0, "--upgrade")
	w.gate(0)
	w.expect("prod", "gadget:1.1.0 widget:1.1.0")
}

func TestOptionalPlatformsHoldNothingBack(t *testing.T) {
	w := newLateTeam(t, func(*team) {})
	request := w.evaluate()
	request.OptionalPlatforms = []provider.Platform{{OS: "linux", Arch: "amd64"}, {OS: "windows", Arch: "amd64"}}
	w.expectMentions(w.helper(0, request, w.lockCommand("--upgrade")...), map[string]int{"--refresh": 0})
	w.expect("prod", "gadget:1.1.0 widget:1.1.0")
}

func TestToolUpgradeWaitsForLockedPlatforms(t *testing.T) {
	w := newPatternTeam(t)
	w.root("prod")
	w.morePlatforms = []string{onMac}
	w.write("key.asc", w.reg.DefaultKey().Armored())
	w.tools = []fact.Tool{{Name: "terraform", Version: "~> 1.9"}}
	lock := func(args ...string) string {
		request := w.evaluate()
		request.ToolKey = w.path("key.asc")
		return w.helper(0, request, w.lockCommand(args...)...)
	}
	w.reg.Tool("terraform").Version("1.9.5", platforms)
	lock()
	w.reg.Tool("terraform").Version("1.10.0", []string{onMac})
	w.expectHeldBack(lock("--upgrade", "--json"), "terraform 1.10.0 []")
	w.expectMentions(w.read(bazelLock), map[string]int{"1.10.0": 0})
	w.expectMentions(lock("--upgrade=terraform:1.10.0"), map[string]int{onLinux + ", unlike 1.9.5": 1})
}
