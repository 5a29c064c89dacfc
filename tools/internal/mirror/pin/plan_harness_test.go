package pin

import (
	"archive/zip"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/cliconfig"
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/source"
	"rules_tf_mirror/tools/internal/support/client"
)

// check locks the versions that a run starts with, performs the run, and compares the result with the expected one.
func (run lockRun) check(t *testing.T) {
	t.Parallel()
	r := &repository{T: t, dir: t.TempDir(), registry: run.published, files: Files{Tool: provider.Terraform, Facts: fact.Facts{}}}
	r.isHandWritten = run.isHandWrittenMirror
	r.files.Locks = map[string]map[string]string{}
	for _, d := range run.directories {
		r.addDirectory(d)
	}
	for _, d := range filter(run.directories, func(d directory) bool { return d.isLibrary }) { // it has followed each new caller
		r.lockAsBefore(d)
	}
	for _, e := range run.entries {
		r.addEntry(e)
	}
	r.manifest.ExcludeVersions = run.excluded
	plan, holds := r.lock(run.upgrade)
	next, _ := r.lock(Upgrade{})
	for i, d := range run.directories {
		r.expectVersions("after the run", plan, i, d.after)
		r.expectVersions("in the next run without --upgrade", next, i, d.after)
	}
	for _, e := range run.entries {
		if got := parseRequirement(e.requires).Selected(r.files.Facts); got != e.after {
			t.Errorf("the entry %q selects %q, want %q", e.requires, got, e.after)
		}
	}
	var heldBack []string
	for _, h := range holds {
		heldBack = append(heldBack, h.Dir+": "+Short(h.Source, provider.Terraform)+" "+h.Version)
	}
	if !slices.Equal(heldBack, run.heldBack) {
		t.Errorf("held back %q, want %q", heldBack, run.heldBack)
	}
}

// repository does for plain directories what package syncer does. It keeps the lock in memory, and treats every release as verified.
type repository struct {
	*testing.T
	dir         string
	directories []directory
	registry    memoryRegistry
	manifest    fact.Request // without the entries of mirror_json
	files       Files

	isHandWritten bool
}

func (r *repository) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

// addDirectory writes a directory, and locks it with the versions that it has before the run.
func (r *repository) addDirectory(d directory) {
	r.must(os.MkdirAll(filepath.Join(r.dir, d.name), 0o755))
	text := configuration(d.requires)
	if !d.isLibrary {
		text += "terraform {\n  backend \"local\" {}\n}\n"
	}
	if d.calls != "" {
		text += fmt.Sprintf("module \"local\" {\n  source = \"../%s\"\n}\n", d.calls)
	}
	r.must(os.WriteFile(filepath.Join(r.dir, d.name, "main.tf"), []byte(text), 0o644))
	r.directories = append(r.directories, d)
	r.lockAsBefore(d)
}

func (r *repository) lockAsBefore(d directory) {
	versions := map[string]string{}
	for version := range strings.SplitSeq(d.before, ";") {
		exact := parseRequirement(version)
		versions[exact.Source] = exact.Constraint
	}
	if r.isHandWritten {
		r.writeLockFile(d.name, versions)
		return
	}
	plan, _ := r.lock(Upgrade{Sources: versions, Roots: []string{"//" + d.name}})
	r.expectVersions("before the run", plan, slices.Index(r.directories, d), d.before)
}

func (r *repository) writeLockFile(dir string, versions map[string]string) {
	text := ""
	for source, version := range versions {
		text += fmt.Sprintf("provider %q {\n  version = %q\n}\n", source, version)
	}
	r.must(os.WriteFile(filepath.Join(r.dir, dir, ".terraform.lock.hcl"), []byte(text), 0o644))
	r.files.Locks[dir] = versions
}

func (r *repository) addEntry(e handWrittenEntry) {
	required := parseRequirement(e.requires)
	switch required.Kind {
	case Provider:
		r.manifest.Providers = append(r.manifest.Providers, fact.NewEntry(required.Source, required.Constraint))
	case Module:
		r.manifest.Modules = append(r.manifest.Modules, fact.Module{Source: required.Source, Version: required.Constraint})
	case Tool:
		r.manifest.Tools = append(r.manifest.Tools, fact.Tool{Name: required.Source, Version: required.Constraint})
	}
	r.files.Facts.Set(required.Key(), fact.Selection{Version: e.before})
}

// lock chooses until nothing more is held back, and stores the result.
func (r *repository) lock(upgrade Upgrade) (*Plan, []Hold) {
	in := r.input(upgrade)
	noVariables := func(string) string { return "" }
	set, err := source.New(source.Options{
		Request: in.Manifest, Getenv: noVariables, Config: func() *cliconfig.Config { return &cliconfig.Config{} },
		Client: client.New(client.Options{RoundTripper: r.registry, Getenv: noVariables}),
	})
	r.must(err)
	catalog := NewCatalog(provider.Terraform, r.files.Facts)
	catalog.Source = set
	plan, err := NewPlan(r.Context(), in, catalog)
	for err == nil && catalog.HoldBack(plan, nil, nil) {
		plan, err = NewPlan(r.Context(), in, catalog)
	}
	r.must(err)
	for _, f := range catalog.FailedQueries {
		r.Errorf("a query has failed: %v", f.Err)
	}
	r.must(plan.Checks.CheckExcluded())
	_, err = plan.CheckPromotion()
	r.must(err)
	r.store(plan, catalog.Fetched)
	return plan, catalog.Holds(plan)
}

func (r *repository) input(upgrade Upgrade) Input {
	manifest := r.manifest
	manifest.Tool, manifest.Providers, manifest.Modules = provider.Terraform, slices.Clone(manifest.Providers), slices.Clone(manifest.Modules)
	r.files.MirrorJSON.AddTo(&manifest)
	now := NewState(r.files, EntriesOf(&manifest, r.files.Facts))
	in := Input{Dir: r.dir, Now: now, Upgrade: upgrade, Manifest: &manifest, HasFacts: true, HandWritten: r.isHandWritten}
	options := config.Options{Tool: provider.Terraform, Base: r.dir, Remote: Recorded(r.files, r.dir), Install: config.InstallNothing}
	for _, d := range r.directories {
		read := config.ReadAll([]config.Job{{Dir: filepath.Join(r.dir, d.name), Options: options}})[0]
		scope := Scope{Gathered: true, IsMatched: true, IsRootless: d.isLibrary}
		in.Targets = append(in.Targets, NewDirectory(d.name, read, Rule{}, scope, Lock{}))
	}
	return in
}

func (r *repository) store(plan *Plan, fetched fact.Facts) {
	mirror, facts := plan.Mirror(MirrorOptions{}), maps.Clone(r.files.Facts)
	maps.Copy(facts, fetched)
	for key, version := range mirror.Selections {
		facts.Set(key, fact.Selection{Version: version})
	}
	for t, uses := range plan.Versions {
		if r.isHandWritten {
			r.writeLockFile(t.Dir, uses.LockVersions())
		}
		for _, use := range uses.providers() {
			facts.Set(fact.VerifiedKeyOf(use.Source, use.Version), struct{}{})
		}
	}
	r.files.MirrorJSON, r.files.Facts = mirror.File, facts
}

// expectVersions compares the versions of one of a plan's targets with a text such as "acme/net/aws 1.0.0; acme/widget 1.1.0".
func (r *repository) expectVersions(when string, plan *Plan, index int, want string) {
	r.Helper()
	target := plan.Targets[index]
	var got []string
	for _, use := range plan.Versions[target] {
		got = append(got, Short(use.Source, provider.Terraform)+" "+use.Version)
	}
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(strings.SplitSeq(want, "; "))) {
		r.Errorf("%s, %s has %q, want %q", when, target.Dir, strings.Join(got, "; "), want)
	}
}

// parseRequirement reads "SOURCE CONSTRAINT". The form of the source tells whether it is a tool, a provider or a module.
func parseRequirement(text string) Requirement {
	name, constraint, _ := strings.Cut(strings.TrimSpace(text), " ")
	switch strings.Count(name, "/") {
	case 0:
		return Requirement{Tool, name, constraint}
	case 1:
		return ParseProvider(name+":"+constraint, provider.Terraform)
	}
	return ParseModule(name, constraint, provider.Terraform)
}

// configuration returns a main.tf for requirements that are separated by semicolons.
func configuration(requirements string) string {
	var providers, calls string
	for text := range strings.SplitSeq(requirements, ";") {
		switch r := parseRequirement(text); r.Kind {
		case Provider:
			providers += fmt.Sprintf("    %s = { source = %q, version = %q }\n", path.Base(r.Source), r.Source, r.Constraint)
		case Module:
			calls += fmt.Sprintf("module %q {\n  source = %q\n  version = %q\n}\n", path.Base(path.Dir(r.Source)), r.Source, r.Constraint)
		}
	}
	return "terraform {\n  required_providers {\n" + providers + "  }\n}\n" + calls
}

// memoryRegistry serves the releases of lockRun.published, without a connection. It has no packages of providers or tools, because a plan
// downloads only modules.
type memoryRegistry []string

func (m memoryRegistry) RoundTrip(request *http.Request) (*http.Response, error) {
	type object = map[string]any
	mux := http.NewServeMux()
	serveJSON := func(pattern string, document func(*http.Request) object) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			_ = json.NewEncoder(w).Encode(document(r)) // a recorder does not fail
		})
	}
	listed := func(name string) (versions []object) {
		for version := range m.releasesOf(name) {
			versions = append(versions, object{"version": version})
		}
		return versions
	}
	moduleOf := func(r *http.Request) string { return "acme/" + r.PathValue("name") + "/aws" }
	serveJSON("/.well-known/terraform.json", func(*http.Request) object {
		return object{"providers.v1": "/v1/providers/", "modules.v1": "/v1/modules/"}
	})
	serveJSON("/v1/providers/acme/{name}/versions", func(r *http.Request) object {
		return object{"versions": listed("acme/" + r.PathValue("name"))}
	})
	serveJSON("/v1/modules/acme/{name}/aws/versions", func(r *http.Request) object {
		return object{"modules": []object{{"versions": listed(moduleOf(r))}}}
	})
	serveJSON("/terraform/index.json", func(*http.Request) object {
		versions := object{}
		for version := range m.releasesOf("terraform") {
			versions[version] = object{"version": version}
		}
		return object{"versions": versions}
	})
	mux.HandleFunc("/v1/modules/acme/{name}/aws/{version}/download", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Terraform-Get", "./module.zip")
		w.WriteHeader(http.StatusNoContent)
	})
	mux.HandleFunc("/v1/modules/acme/{name}/aws/{version}/module.zip", func(w http.ResponseWriter, r *http.Request) {
		archive := zip.NewWriter(w)
		defer archive.Close()
		file, _ := archive.Create("main.tf") // a recorder does not fail
		_, _ = io.WriteString(file, configuration(m.releasesOf(moduleOf(r))[r.PathValue("version")]))
	})
	recorder := httptest.NewRecorder()
	mux.ServeHTTP(recorder, request.Clone(request.Context()))
	return recorder.Result(), nil
}

// releasesOf returns what each version of a source requires.
func (m memoryRegistry) releasesOf(name string) map[string]string {
	releases := map[string]string{}
	for _, line := range m {
		release, requirements, _ := strings.Cut(line, " requires ")
		if version, isOfSource := strings.CutPrefix(release, name+" "); isOfSource {
			releases[version] = requirements
		}
	}
	return releases
}
