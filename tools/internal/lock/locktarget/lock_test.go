package locktarget_test

import (
	"encoding/json"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/lock/locktarget"
)

// A provider with a failure keeps exactly what was recorded, and the others are recorded.
func TestFailures(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		spoil func(w *workspace, v *registry.Version)
		want  string
	}{
		"unsigned": {func(_ *workspace, v *registry.Version) {
			v.Lie(registry.Lie{NoKeys: true})
		}, "refused: unsigned"},
		"other signer": {func(_ *workspace, v *registry.Version) {
			v.Key(registry.NewKey(registry.KeyOptions{}))
		}, "refused: signer"},
		"one platform": {func(_ *workspace, v *registry.Version) {
			v.LieAbout("linux_amd64", registry.Lie{Fields: map[string]any{"shasum": strings.Repeat("0", 64)}})
		}, "refused: checksum"},
		"one platform fails, another is refused": {func(_ *workspace, v *registry.Version) {
			v.LieAbout("darwin_arm64", registry.Lie{Body: "[]"})
			v.LieAbout("linux_amd64", registry.Lie{Fields: map[string]any{"shasum": strings.Repeat("0", 64)}})
		}, "refused: checksum"},
		"no list": {func(w *workspace, _ *registry.Version) {
			w.provider(widget).Fail(registry.EndpointSums, registry.Fault{Status: 403})
		}, "unavailable: unauthorized"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorkspace(t, widget+":~> 1.0")
			w.run()
			before := w.facts()
			test.spoil(w, w.provider(widget).Version("1.5.0", four))
			w.want(widget+":~> 1.0", gadget+":2.0.0")
			report := w.run(upgrade)
			rows := []string{"widget 1.5.0 " + test.want, "gadget 2.0.0 recorded"}
			if name == "no list" { // the version that stays has none either
				rows = append(rows, "widget 1.4.0 "+test.want)
			}
			w.wantRows(report, rows...)
			after := w.facts()
			maps.DeleteFunc(after, func(key string, _ json.RawMessage) bool { return strings.Contains(key, gadget) })
			w.wantMoves(report)
			if !maps.EqualFunc(before, after, fact.Same) {
				t.Errorf("facts of widget: %q", slices.Sorted(maps.Keys(after)))
			}
		})
	}
}

// --upgrade selects anew, records the new version in place of the old one, and names both.
func TestUpgrade(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":~> 1.0", gadget, gadget+":2.0.0")
	w.run()
	w.provider(widget).Version("1.5.0", four)
	w.provider(gadget).Version("2.1.0", four)
	report := w.run(upgradeOf(widget))
	w.wantRows(report, "widget 1.5.0 recorded", "gadget 2.0.0 verified")
	w.wantMoves(report, "MODULE.bazel "+widget+" 1.4.0 1.5.0")
	if w.facts()["verified/"+widget+"/1.4.0"] != nil {
		t.Error("the old version is still recorded")
	}
	w.wantRows(w.run(upgrade), "widget 1.5.0 verified", "gadget 2.1.0 recorded", "gadget 2.0.0 verified")
	w.wantDifferences(w.run(check))
}

// Runs that cannot be done as asked are errors, and ask nobody.
func TestInputErrors(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		lockfile string // "-": missing; empty: emptyLock
		change   option
		want     string
	}{
		"missing":             {"-", nil, "@tf_toolchains//:manifest.json"},
		"unparsable":          {"{", nil, "MODULE.bazel.lock:1"},
		"conflict":            {"<<<<<<< HEAD\n" + emptyLock, nil, "merge conflict"},
		"unknown source":      {"", upgradeOf(gadget), gadget},
		"source without host": {"", upgradeOf("acme/widget"), "--upgrade=" + widget},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorkspace(t, widget+":1.4.0")
			switch test.lockfile {
			case "-":
				w.must(os.Remove(w.lockfile()))
			case "":
			default:
				w.write(test.lockfile)
			}
			if test.change == nil {
				test.change = func(*options) {}
			}
			if _, err := w.try(test.change); err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("error %v, want one with %q", err, test.want)
			}
			w.wantRequests(map[string]int{})
		})
	}
}

// Reports for programs have every field, and none that is null but error.
func TestJSON(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0", gadget+":9.9.9")
	w.manifest.Providers[0].WantedBy = []string{"live/main.tf: 1.4.0"}
	w.run()
	w.edit(map[string]string{"signer/" + widget: ""})
	var text strings.Builder
	w.must(w.run(check).WriteJSON(&text))
	wantText(t, text.String(), `"schema": 1`, `"source": "`+widget+`"`, `"version": "1.4.0"`, `"zh": [`,
		`"tier": "community"`, `"signer": "`+w.reg.DefaultKey().Fingerprint()+`"`, `"error": null`, `"wanted_by": [`,
		`"status": "unavailable"`, `"kind": "platform"`, `"name": "signer/`+widget+`"`, `"warnings": [`)
	text.Reset()
	w.must((&locktarget.LockReport{}).WriteJSON(&text))
	const want = `{"schema":1,"providers":[],"differences":[],"diff":[],"warnings":[]}`
	if string(fact.Encode(json.RawMessage(text.String()))) != want {
		t.Errorf("an empty report is %s, want %s", &text, want)
	}
}
