package syncer_test

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/workspace/syncer"
)

// The first run records, and leaves what belongs to others. The next ones find everything as recorded, also a platform
// that the signed list has and the registry answers 404 for. Such a platform is asked for each time.
func TestLock(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":~> 1.0", gadget+":2.0.0")
	w.platforms(append(four, "freebsd_amd64")...)
	const missing = "terraform-provider-widget_1.4.0_freebsd_amd64.zip"
	w.provider(widget).Version("1.4.0", four).SumsLine(strings.Repeat("f", 64) + "  " + missing)
	requests := func(lists int) map[string]int {
		counts := map[string]int{
			registry.EndpointDiscovery: 1, registry.EndpointDownload: 10,
			registry.EndpointSums: 2, registry.EndpointSignature: 2,
		}
		if lists > 0 {
			counts[registry.EndpointVersions] = lists
		}
		return counts
	}
	report := w.run()
	w.wantRows(report, "widget 1.4.0 recorded", "gadget 2.0.0 recorded")
	w.wantRequests(requests(1))
	signer := w.reg.DefaultKey().Fingerprint()
	wantText(t, describe(report), widget+" is new, and signed by "+signer)
	if !slices.Equal(report.Written, []string{w.lockfile()}) {
		t.Errorf("written: %q", report.Written)
	}
	facts, text := w.facts(), w.read(w.lockfile())
	for key, want := range map[string]string{
		"resolve/" + widget + "/~> 1.0":              `{"version":"1.4.0"}`,
		"package/" + widget + "/1.4.0/freebsd_amd64": `{"unavailable":true}`,
		"signer/" + gadget:                           `{"fingerprints":["` + signer + `"],"tier":"community"}`,
	} {
		if got := string(facts[key]); got != want {
			t.Errorf("%s = %s, want %s", key, got, want)
		}
	}
	if len(facts) != 1+10+2+2 {
		t.Errorf("facts %q", slices.Sorted(maps.Keys(facts)))
	}
	wantText(t, text, emptyLock[:strings.Index(emptyLock, "\n  }")])

	w.provider(widget).Version("1.5.0", four) // a new release alone is no difference
	for _, o := range []option{check, func(*options) {}, checkAll} {
		report = w.run(o)
		w.wantRows(report, "widget 1.4.0 verified", "gadget 2.0.0 verified")
		w.wantDifferences(report)
		w.wantRequests(requests(0))
		if len(report.Written)+len(report.Warnings) > 0 || report.Asked != 2 || w.read(w.lockfile()) != text {
			t.Errorf("%d asked, written: %q, warnings: %q", report.Asked, report.Written, report.Warnings)
		}
	}

	w.provider(gadget).Version("2.0.0", []string{"freebsd_amd64"}) // its publisher added a platform
	w.wantDifferences(w.run(check), "package/"+gadget+"/2.0.0/freebsd_amd64", "verified/"+gadget+"/2.0.0")
}

// What a plain build has recorded is what the lock target would record.
func TestCheckAfterBuild(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":~> 1.0", gadget)
	w.build()
	w.wantDifferences(w.run(check))
	w.provider(widget).Version("1.5.0", four)
	w.want(widget+":1.5.0", gadget)
	w.build()
	w.wantDifferences(w.run(check))
	if report := w.run(); len(report.Written) > 0 {
		t.Errorf("written: %q", report.Written)
	}
}

// Bazel takes repositories from such an entry without looking at any fact. A check refuses it, and locking removes it.
func TestForgedRepositories(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0")
	w.run()
	good := w.read(w.lockfile())
	for _, id := range []string{extension, strings.Replace(extension, "+", "~", 1), extension + "%<root>+tf"} {
		w.write(strings.Replace(good, `"moduleExtensions": {}`, `"moduleExtensions": {"`+id+`": {"general": {}}}`, 1))
		w.wantDifferences(w.run(check), "moduleExtensions")
		w.wantDifferences(w.run())
		if w.read(w.lockfile()) != good {
			t.Errorf("%s is still there:\n%s", id, w.read(w.lockfile()))
		}
	}
	// Without any fact, the file would look like that of a Bazel which writes such entries legitimately.
	w.write(`{"lockFileVersion": 26, "moduleExtensions": {"` + extension + `": {"general": {}}}}`)
	w.manifest.HasFacts = true
	if _, err := w.try(check, w.withDependencyLock); err == nil {
		t.Error("a lockfile without facts passes the check of a Bazel that writes them")
	}
}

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

// The address of an ephemeral package changes with each answer, and nothing is written for that. Other members count,
// however they are spelled.
func TestEphemeralAddress(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0")
	v := w.provider(widget).Version("1.4.0", four).Ephemeral(registry.EphemeralSegment, 0)
	w.run()
	key, good := "package/"+widget+"/1.4.0/linux_amd64", w.facts()
	w.edit(map[string]string{key: strings.Replace(string(good[key]), "https://", "https://older.example/", 1)})
	w.wantDifferences(w.run(check))
	if report := w.run(); len(report.Written) > 0 {
		t.Error("the address was written again")
	}
	sha := v.SHA256("linux_amd64")
	forged := strings.Replace(string(good[key]), sha, strings.Repeat("0", 64), 1)
	w.edit(map[string]string{key: strings.TrimSuffix(forged, "}") + `,"ſha256":"` + sha + `"}`}) // Go folds ſ and s
	w.wantDifferences(w.run(check), key)
}

// Runs that cannot be done as asked are errors, and ask nobody.
func TestInputErrors(t *testing.T) {
	t.Parallel()
	dependencyLocks := func(names ...string) option {
		return func(o *options) {
			for _, name := range names {
				o.DependencyLocks = append(o.DependencyLocks, filepath.Dir(o.Lockfile)+"/./"+name)
			}
		}
	}
	wrongSigners := map[string][]string{widget: {"x"}}
	for name, test := range map[string]struct {
		lockfile string // "-": missing; empty: emptyLock
		change   option
		want     string
	}{
		"missing":                {"-", nil, "@tf_toolchains//:manifest.json"},
		"unparsable":             {"{", nil, "MODULE.bazel.lock:1"},
		"conflict":               {"<<<<<<< HEAD\n" + emptyLock, nil, "merge conflict"},
		"without facts":          {`{"lockFileVersion": 11}`, nil, "8.5"},
		"base without check":     {"", func(o *options) { o.Base = "HEAD" }, "--check"},
		"unknown source":         {"", upgradeOf(gadget), gadget},
		"source without host":    {"", upgradeOf("acme/widget"), "--upgrade=" + widget},
		"facts in the manifest":  {"", func(o *options) { o.Request.Facts = fact.Facts{"a": nil} }, `"facts"`},
		"wrong policy":           {"", func(o *options) { o.Request.Policy.Signers = wrongSigners }, "signers"},
		"one file for both":      {"", dependencyLocks("MODULE.bazel.lock"), "one file"},
		"one missing file":       {"-", dependencyLocks("MODULE.bazel.lock"), "one file"},
		"one file twice":         {"", dependencyLocks("x.hcl", "x.hcl"), "one file"},
		"folder in place of one": {"", dependencyLocks("."), "regular file"},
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
	w.must((&syncer.LockReport{}).WriteJSON(&text))
	const want = `{"schema":1,"providers":[],"differences":[],"diff":[],"warnings":[]}`
	if string(fact.Encode(json.RawMessage(text.String()))) != want {
		t.Errorf("an empty report is %s, want %s", &text, want)
	}
}
