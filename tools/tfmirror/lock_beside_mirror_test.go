package main

import (
	"os"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/tfversions"
)

// newBesideMirror has locked live at widget 1.0.0, which is no longer the newest. Then it has added gadget to `mirror`. The manifest names
// no mirror_json, as when the extension finds no generated file.
func newBesideMirror(t *testing.T) *team {
	w := newPatternTeam(t)
	w.root("live", "widget", "~> 1.0")
	w.relock()
	w.commit()
	w.publish("widget", "1.1.0")
	w.publish("gadget", "1.0.0")
	w.handWritten = []string{sourceNamed("gadget") + ":1.0.0"}
	return w
}

func TestVersionsFilesLockDirectoriesBesideMirror(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(*team){
		"deleted": func(w *team) { w.must(os.Remove(w.path("providers.json"))) },
		"emptied": func(w *team) { w.write("providers.json", "[]\n") },
		"in a directory that is hidden from Bazel": func(w *team) {
			w.write(".bazelignore", "live\n")
			w.must(os.Remove(w.path("providers.json")))
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newBesideMirror(t)
			list, versions := w.read("providers.json"), w.read("live/"+tfversions.FileName)
			lose(w)
			w.lockBelow(2)
			w.lock(1, "--check")
			w.relock()
			w.expectSame("providers.json", list, w.read("providers.json"))
			w.expectSame("the versions", versions, w.read("live/"+tfversions.FileName))
			w.expectSame("the hand-written entry is locked", true, w.facts()["verified/"+sourceNamed("gadget")+"/1.0.0"] != nil)
		})
	}
}

func TestSyncRegeneratesProvidersJSONBesideMirror(t *testing.T) {
	w := newBesideMirror(t)
	list := w.read("providers.json")
	w.must(os.Remove(w.path("providers.json")))
	w.sync(0)
	w.expectSame("providers.json", list, w.read("providers.json"))
}

func TestListStaysHandWrittenWithoutVersionsFiles(t *testing.T) {
	t.Parallel()
	for name, leave := range map[string]func(*team){
		"deleted":            func(w *team) { w.must(os.Remove(w.path("live/" + tfversions.FileName))) },
		"excluded":           func(w *team) { w.write("BUILD.bazel", patternRule+"\n# tf:exclude live\n") },
		"of a nested module": func(w *team) { w.write("live/MODULE.bazel", "") },
	} {
		t.Run(name, func(t *testing.T) {
			w := newBesideMirror(t)
			w.must(os.Remove(w.path("providers.json")))
			leave(w)
			w.relock()
			w.expectSame("providers.json", "", w.read("providers.json"))
		})
	}
}

// The extension reads the file only after this lock, and then needs the record of the hand-written range.
func TestFirstLockOfListedDirectoriesBesideMirror(t *testing.T) {
	w := newPatternTeam(t)
	w.write("BUILD.bazel", strings.Replace(patternRule, `"..."`, `"live"`, 1))
	w.root("live", "widget", "~> 1.0")
	w.publish("gadget", "1.0.0")
	w.handWritten = []string{sourceNamed("gadget") + ":~> 1.0"}
	w.relock()
	w.expectSame("the record", "1.0.0", w.decisions()["resolve/"+sourceNamed("gadget")+"/~> 1.0"])
	w.expectOnlyVersion("live", "widget", "1.0.0")
}
