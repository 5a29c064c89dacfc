package verifier_test

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/verifier"
	"rules_tf_mirror/tools/internal/support/fsutil"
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
	signer := publisher.Fingerprint()
	wantText(t, describe(report), widget+" is new, and signed by "+signer)
	if !slices.Equal(written(report), []string{w.lockfile()}) {
		t.Errorf("written: %q", written(report))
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
	for _, o := range []option{check, write, checkAll} {
		report = w.run(o)
		w.wantRows(report, "widget 1.4.0 verified", "gadget 2.0.0 verified")
		w.wantDifferences(report)
		w.wantRequests(requests(0))
		if len(written(report))+len(report.Warnings) > 0 || report.Asked != 2 || w.read(w.lockfile()) != text {
			t.Errorf("%d asked, written: %q, warnings: %q", report.Asked, written(report), report.Warnings)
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
	if report := w.run(); len(written(report)) > 0 {
		t.Errorf("written: %q", written(report))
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
	if report := w.run(); len(written(report)) > 0 {
		t.Error("the address was written again")
	}
	sha := v.SHA256("linux_amd64")
	forged := strings.Replace(string(good[key]), sha, strings.Repeat("0", 64), 1)
	w.edit(map[string]string{key: strings.TrimSuffix(forged, "}") + `,"ſha256":"` + sha + `"}`}) // Go folds ſ and s
	w.wantDifferences(w.run(check), key)
}

// Facts that somebody changes while providers are verified are not overwritten.
func TestLockfileChangesMeanwhile(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0")
	edited := ""
	_, err := w.try(reportingSteps(func(string) {
		if edited == "" {
			w.edit(map[string]string{signerKey: `{"fingerprints":[],"tier":"unsigned"}`})
			edited = w.read(w.lockfile())
		}
	}))
	if err == nil || !strings.Contains(err.Error(), "run this again") || w.read(w.lockfile()) != edited {
		t.Errorf("error %v, lockfile\n%s", err, w.read(w.lockfile()))
	}
}

// Of two runs at once, one waits for the other.
func TestTwoRuns(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0")
	release, err := fsutil.Lock(t.Context(), w.lockfile(), func() {})
	w.must(err)
	report := w.run(waiting(func(path string) {
		if path != w.lockfile() {
			t.Errorf("it waits for %s", path)
		}
		release()
	}))
	w.wantRows(report, "widget 1.4.0 recorded")
}

// A run that is stopped writes nothing.
func TestCanceled(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0")
	w.provider(widget).Fail(registry.EndpointSums, registry.Fault{Hang: true})
	errStopped := errors.New("stopped")
	ctx, cancel := context.WithCancelCause(t.Context())
	go func() {
		_ = w.reg.WaitCount(t.Context(), registry.Filter{Endpoint: registry.EndpointSums}, 1)
		cancel(errStopped)
	}()
	w.ctx = ctx
	if _, err := w.try(w.withDependencyLock); !errors.Is(err, errStopped) {
		t.Errorf("error %v, want %v", err, errStopped)
	}
	if w.read(w.lockfile()) != emptyLock {
		t.Error("the lockfile changed")
	}
}

// Runs that cannot be done as asked are errors, and ask nobody.
func TestInvalidJobs(t *testing.T) {
	t.Parallel()
	dependencyLocks := func(names ...string) option {
		return func(o *verifier.Job) {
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
		"without facts":          {lockWithoutFacts, nil, "8.6"},
		"base without check":     {"", func(o *verifier.Job) { o.Base = "HEAD" }, "--check"},
		"facts in the manifest":  {"", func(o *verifier.Job) { o.Request.Facts = fact.Facts{"a": nil} }, `"facts"`},
		"wrong policy":           {"", func(o *verifier.Job) { o.Request.Policy.Signers = wrongSigners }, "signers"},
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
				test.change = write
			}
			if _, err := w.try(test.change); err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("error %v, want one with %q", err, test.want)
			}
			w.wantRequests(map[string]int{})
		})
	}
}

// A run that writes reserves its files before the first request.
func TestReservedFiles(t *testing.T) {
	t.Parallel()
	stories{
		"a run waits for each file, and a check for none": func(w *workspace) {
			prod, dev := w.root("prod"), w.root("dev")
			for _, path := range []string{w.lockfile(), prod, dev} {
				release, err := fsutil.Lock(w.ctx, path, func() { w.t.Fatalf("%s was not released", path) })
				w.must(err)
				w.run(rewriting(prod, dev), check)
				var waitedFor []string
				w.run(rewriting(prod, dev), waiting(func(path string) {
					waitedFor = append(waitedFor, path)
					release()
				}))
				if !slices.Equal(waitedFor, []string{path}) {
					w.t.Fatalf("the run has waited for %q, want %s", waitedFor, path)
				}
			}
		},
		"a read-only file ends the run before any request": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0")
			w.must(os.Chmod(prod, 0o444))
			w.wantError(prod, rewriting(prod))
			w.wantRequests(nil)
		},
		"verifying alone writes nothing, and the lockfile comes first": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0")
			w.inOneCommand()
			report, err := w.verify(w.verifier, rewriting(prod))
			w.must(err)
			w.wantWritten(report, w.lockfile(), prod)
			w.wantKeys()
			w.wantFile(prod, "widget 1.4.0")
		},
		"a dependency lock that changes meanwhile is not overwritten": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0")
			w.wantError(prod, rewriting(prod), reportingSteps(func(string) { w.root("prod", "gadget 2.0.0") }))
			w.wantFile(prod, "gadget 2.0.0")
		},
		"a run that is stopped during a download is an error": func(w *workspace) {
			ctx, cancel := context.WithCancelCause(w.t.Context())
			w.ctx = ctx
			w.wantError("stopped", w.withDependencyLock, reportingProgress(func(string, int64, int64) { cancel(errors.New("stopped")) }))
			w.wantKeys()
		},
	}.run(t, unlocked)
}

func TestDownloadsAreRemoved(t *testing.T) {
	w, temporary := withModule(t), t.TempDir()
	for _, name := range []string{"TMPDIR", "TMP"} {
		t.Setenv(name, temporary)
	}
	w.want(widget + ":1.4.0")
	w.inOneCommand()
	w.run(w.withDependencyLock)
	w.run(w.withDependencyLock)
	if left, _ := filepath.Glob(filepath.Join(temporary, "tfmirror-lock-*", "*.zip")); len(left) > 0 {
		t.Errorf("hashed packages are kept: %q", left)
	}
	w.verifier.Close()
	if left, _ := filepath.Glob(filepath.Join(temporary, "tfmirror-*")); len(left) > 0 {
		t.Errorf("left over: %q", left)
	}
}
