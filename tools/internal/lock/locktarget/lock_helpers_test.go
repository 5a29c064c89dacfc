package locktarget_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/cliconfig"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/locktarget"
	"rules_tf_mirror/tools/internal/mirror/resolve"
	"rules_tf_mirror/tools/internal/mirror/source"
	"rules_tf_mirror/tools/internal/mirror/verifier"
	"rules_tf_mirror/tools/internal/support/client"
	"rules_tf_mirror/tools/internal/targets"
)

const (
	host      = "registry.acme.dev"
	widget    = host + "/acme/widget"
	gadget    = host + "/acme/gadget"
	extension = "@@rules_tf_mirror+//tf:extensions.bzl%tf_repositories"
)

var four = registry.Platforms("darwin_arm64", "linux_amd64", "linux_arm64", "windows_amd64")

// emptyLock is what Bazel writes before the extension has recorded anything. Another extension has facts.
const emptyLock = `{
  "lockFileVersion": 26,
  "registryFileHashes": {},
  "selectedYankedVersions": {},
  "moduleExtensions": {},
  "facts": {
    "@@other+//:x.bzl%x": {
      "a": "<&>"
    }
  },
  "factsVersions": {}
}
`

// workspace is a folder with a lockfile, its manifest, and the registry that it uses.
type workspace struct {
	t        testing.TB
	reg      *registry.Registry // nil: the one that the environment names
	dir      string
	manifest fact.Request

	methods   *cliconfig.Installation // the user's provider_installation block
	transport http.RoundTripper       // nil: that of reg
}

// newWorkspace makes a workspace whose lockfile has no facts. An entry is source:constraint. The registry has
// acme/widget 1.4.0 and acme/gadget 2.0.0.
func newWorkspace(t testing.TB, entries ...string) *workspace {
	t.Helper()
	w := &workspace{t: t, reg: registry.Start(t), dir: t.TempDir()}
	w.manifest = fact.Request{Schema: 1, Tool: provider.Terraform}
	w.platforms(four...)
	w.want(entries...)
	w.provider(widget).Version("1.4.0", four)
	w.provider(gadget).Version("2.0.0", four)
	w.write(emptyLock)
	return w
}

// want sets the entries of the manifest. The configuration in the workspace's folder requires the same.
func (w *workspace) want(entries ...string) {
	w.t.Helper()
	w.require(".", entries...)
	w.manifest.Providers = []fact.Entry{}
	for _, text := range entries {
		name, constraint, ok := strings.Cut(text, ":")
		entry := fact.Entry{Source: name}
		if ok {
			entry.Version = &constraint
		}
		w.manifest.Providers = append(w.manifest.Providers, entry)
	}
}

// require writes a root module, and returns the path of its dependency lock.
func (w *workspace) require(dir string, entries ...string) string {
	w.t.Helper()
	var text strings.Builder
	for i, entry := range entries {
		source, constraint, _ := strings.Cut(entry, ":")
		fmt.Fprintf(&text, "    p%d = { source = %q, version = %q }\n", i, source, constraint)
	}
	dir = filepath.Join(w.dir, dir)
	w.must(os.MkdirAll(dir, 0o755))
	w.writeFile(filepath.Join(dir, "main.tf"), "terraform {\n  required_providers {\n"+text.String()+"  }\n}\n")
	return filepath.Join(dir, ".terraform.lock.hcl")
}

func (w *workspace) platforms(names ...string) {
	w.manifest.Platforms = nil
	for _, name := range names {
		platform, err := provider.ParsePlatform(name)
		w.must(err)
		w.manifest.Platforms = append(w.manifest.Platforms, platform)
	}
}

func (w *workspace) provider(source string) *registry.Provider {
	hostName, name, _ := strings.Cut(source, "/")
	return w.reg.Host(hostName).Provider(name)
}

func (w *workspace) lockfile() string { return filepath.Join(w.dir, "MODULE.bazel.lock") }

func (w *workspace) dependencyLock() string { return filepath.Join(w.dir, ".terraform.lock.hcl") }

// options are those of a run, with the values of --upgrade.
type options struct {
	verifier.Options
	upgrades []string
}

// option changes the options of a run.
type option func(*options)

func check(o *options) { o.Mode = verifier.Check }

func checkAll(o *options) { o.Mode = verifier.CheckFull }

func upgrade(o *options) { o.upgrades = []string{"all"} }

func upgradeOf(source string) option {
	return func(o *options) { o.upgrades = []string{source} }
}

func checkSince(revision string) option {
	return func(o *options) { o.Mode, o.Base = verifier.Check, revision }
}

func (w *workspace) withDependencyLock(o *options) {
	o.DependencyLocks = []string{w.dependencyLock()}
}

// try locks, or does what the options say.
func (w *workspace) try(changes ...option) (*locktarget.LockReport, error) {
	w.t.Helper()
	id, err := lockfile.ParseID(extension)
	w.must(err)
	request := w.manifest
	request.Providers = slices.Clone(request.Providers)
	o := options{
		Request: &request, Lockfile: w.lockfile(), Extension: id,
		Waiting: func(string) {}, Progress: func(string, int64, int64) {},
	}
	for _, change := range changes {
		change(&o)
	}
	o.Source = w.source(&request)
	target := locktarget.LockOptions{Verify: o.Options}
	w.must(target.ParseUpgrades(o.upgrades, nil, nil))
	return locktarget.Lock(w.t.Context(), targets.Seam{}, target)
}

func (w *workspace) source(request *fact.Request) *source.Set {
	getenv := os.Getenv
	o := client.Options{Getenv: getenv}
	if w.reg != nil {
		getenv = func(string) string { return "" }
		o = client.Options{Getenv: getenv, RoundTripper: w.reg.HTTPClient().Transport}
	}
	if w.transport != nil {
		o.RoundTripper = w.transport
	}
	set, err := source.New(source.Options{
		Request: request, Client: client.New(o), Getenv: getenv,
		Config: func() *cliconfig.Config { return &cliconfig.Config{Installation: w.methods} },
	})
	w.must(err)
	return set
}

func (w *workspace) run(options ...option) *locktarget.LockReport {
	w.t.Helper()
	report, err := w.try(options...)
	w.must(err)
	return report
}

// build records what the extension records in a build: all facts that answer the manifest.
func (w *workspace) build() {
	w.t.Helper()
	request := w.manifest
	request.Facts = w.facts()
	result, err := resolve.Run(w.t.Context(), resolve.Options{Request: &request, Source: w.source(&request)})
	w.must(err)
	w.record(result.Facts)
	w.reg.Reset()
}

func (w *workspace) record(facts fact.Facts) {
	w.t.Helper()
	id, err := lockfile.ParseID(extension)
	w.must(err)
	_, err = lockfile.EditBazel(w.lockfile(), id, func(fact.Facts) (fact.Facts, error) { return facts, nil })
	w.must(err)
}

func (w *workspace) facts() fact.Facts {
	w.t.Helper()
	file, err := lockfile.ReadBazel(w.lockfile())
	w.must(err)
	id, err := lockfile.ParseID(extension)
	w.must(err)
	facts, err := file.Facts(id)
	w.must(err)
	return facts
}

// edit changes recorded facts as somebody with an editor does. An empty value deletes.
func (w *workspace) edit(changes map[string]string) {
	w.t.Helper()
	facts := w.facts()
	for key, value := range changes {
		if value == "" {
			delete(facts, key)
		} else {
			facts[key] = json.RawMessage(value)
		}
	}
	w.record(facts)
}

func (w *workspace) write(text string) { w.writeFile(w.lockfile(), text) }

func (w *workspace) writeFile(path, text string) {
	w.t.Helper()
	w.must(os.WriteFile(path, []byte(text), 0o644))
}

func (w *workspace) read(path string) string {
	w.t.Helper()
	text, err := os.ReadFile(path)
	w.must(err)
	return string(text)
}

// commit commits all files and returns the commit.
func (w *workspace) commit() string {
	w.t.Helper()
	git := func(args ...string) string {
		args = append([]string{"-C", w.dir}, args...)
		out, err := exec.Command("git", args...).CombinedOutput()
		if err != nil {
			w.t.Fatalf("git %v: %v\n%s", args, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	git("init", "--quiet")
	git("add", ".")
	git("commit", "--quiet", "--message=x")
	return git("rev-parse", "HEAD")
}

func (w *workspace) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// wantRows compares the rows, written "widget 1.4.0 verified" or "widget 1.4.0 refused: signer".
func (w *workspace) wantRows(report *locktarget.LockReport, want ...string) {
	w.t.Helper()
	var got []string
	for _, row := range report.Rows {
		text := fmt.Sprintf("%s %s %s", row.Source[strings.LastIndexByte(row.Source, '/')+1:], row.Version, row.Status)
		if row.Error != nil {
			text += ": " + string(row.Error.Kind)
		}
		got = append(got, text)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		w.t.Errorf("rows (-want +got):\n%s%s", diff, describe(report))
	}
}

// wantDifferences compares the names of what a check found.
func (w *workspace) wantDifferences(report *locktarget.LockReport, want ...string) {
	w.t.Helper()
	var got []string
	for _, d := range report.Differences {
		got = append(got, d.Name)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		w.t.Errorf("differences (-want +got):\n%s%s", diff, describe(report))
	}
}

// wantMoves compares the versions and commits that are replaced, each written "ROOT SOURCE OLD NEW".
func (w *workspace) wantMoves(report *locktarget.LockReport, want ...string) {
	w.t.Helper()
	var got []string
	for _, c := range report.Diff {
		if c.Old != "" && c.New != "" {
			got = append(got, strings.TrimSpace(strings.Join([]string{c.Root, c.Source, c.Old, c.New}, " ")))
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		w.t.Errorf("moves (-want +got):\n%s%s", diff, describe(report))
	}
}

// wantRequests compares the numbers of requests by endpoint, and forgets them.
func (w *workspace) wantRequests(want map[string]int) {
	w.t.Helper()
	got := w.reg.Counts()
	delete(got, registry.EndpointConnect)
	if !maps.Equal(got, want) {
		w.t.Errorf("requests %v, want %v", got, want)
	}
	w.reg.Reset()
}

// describe returns all texts of a report.
func describe(report *locktarget.LockReport) string {
	var b strings.Builder
	for _, row := range report.Rows {
		if row.Error != nil {
			b.WriteString(row.Error.Message + "\n")
		}
	}
	for _, d := range report.Differences {
		fmt.Fprintf(&b, "%s\n%s\n%s\n", d.File, d.Name, strings.Join(d.Lines, "\n"))
	}
	return b.String() + strings.Join(slices.Concat(report.Problems, report.Warnings), "\n")
}

func wantText(t testing.TB, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing in:\n%s", part, text)
		}
	}
}
