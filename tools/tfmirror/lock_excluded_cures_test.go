package main

import (
	"net/http"
	"regexp"
	"strings"
	"testing"
)

// These tests follow the messages and the manual where they advise exclude_versions.

// removeFiles has the registry list a release of widget whose packages and checksums return 404.
func (w *team) removeFiles(version string) {
	w.refusal = http.StatusNotFound
	w.forbids = func(url string) bool { return strings.Contains(url, "terraform-provider-widget_"+version) }
}

// advisedExclusions returns the element that a message says to add.
func (w *team) advisedExclusions(out string) []string {
	w.Helper()
	advice := regexp.MustCompile(`"(\S+)" to exclude_versions`).FindStringSubmatch(out)
	if advice == nil {
		w.Fatalf("no element of exclude_versions in:\n%s", out)
	}
	return advice[1:]
}

func TestCureOfAMissingRelease(t *testing.T) {
	t.Parallel()
	t.Run("in an upgrade", func(t *testing.T) {
		w, _ := newSpreadTeam(t, "directory")
		w.publishWidgetAndNet("2.8.0")
		w.publish("widget", "2.9.0")
		w.removeFiles("2.9.0")
		w.excluded = w.advisedExclusions(w.lock(codeNetwork, "--upgrade", "--root=//dev"))
		w.lock(0, "--upgrade", "--root=//dev")
		w.gate(0)
		w.expectSpread("1.0.0", "2.6.0", "2.8.0")
	})
	t.Run("once it is locked", func(t *testing.T) {
		w, _ := newSpreadTeam(t, "lock file")
		w.removeFiles("2.6.0")
		w.excluded = w.advisedExclusions(w.lock(codeNetwork, "--refresh"))
		w.expectChanges(w.lock(0, "--json"), "prod 2.6.0 2.5.0 excluded")
		w.gate(0)
	})
	t.Run("in the first lock", func(t *testing.T) {
		w := newPatternTeam(t)
		w.root("prod", "widget", ">= 1.0")
		w.commit()
		w.removeFiles("2.0.0")
		w.excluded = w.advisedExclusions(w.lock(codeNetwork))
		w.lock(0)
		w.gate(0)
		w.expect("prod", "widget:1.0.0")
	})
}

func TestCureOfAnIntendedDowngrade(t *testing.T) {
	w, _ := newSpreadTeam(t, "directory")
	w.upgrade("widget:1.2.0", "--root=//prod")
	w.upgrade("net:1.2.0", "--root=//prod")
	w.expectMentions(w.gate(codeDifference), map[string]int{"exclude_versions": 1})
	w.exclude("2.6.0")
	w.lock(0)
	w.gate(0)
	w.expectSpread("1.0.0", "1.2.0", "2.7.0")
}

// A promotion sends no request, so it cannot know that the registry has withdrawn dev's release.
func TestPromotionOfAWithdrawnRelease(t *testing.T) {
	w, _ := newSpreadTeam(t, "directory")
	w.upgrade("net", "--root=//prod")
	w.commit()
	promote := []string{"--upgrade", "--root=//prod", "--like=//dev", "--json"}
	w.publish("widget", "2.7.1")
	w.reg.Host(host).Provider("acme/widget").Version("2.7.0", platforms[:1]).Unlist()
	w.withdraw("widget", "2.7.0")
	w.reg.Reset()
	w.expectChanges(w.lock(0, promote...), "prod 2.6.0 2.7.0 upgrade")
	w.expectSame("requests", 0, len(w.reg.Requests()))
	w.git("restore", ".")

	w.expectMentions(w.lock(0, "--outdated", "--root=//dev"), map[string]int{"withdrawn": 1})
	w.excluded = []string{sourceNamed("widget") + ":2.7.0"}
	w.lock(codeInput, promote...)
	w.expectChanges(w.lock(0, "--json"), "dev 2.7.0 2.7.1 excluded")
	w.expectChanges(w.lock(0, promote...), "prod 2.6.0 2.7.1 upgrade")
	w.gate(0)
}
