package main

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
)

// diverge commits one change on main, and another on a new branch.
func (w *team) diverge(onMain, onTopic func()) {
	w.git("branch", "topic")
	onMain()
	w.commit()
	w.git("checkout", "topic")
	onTopic()
	w.commit()
}

func (w *team) conflict(args ...string) {
	w.Helper()
	if _, err := w.tryGit(args...); err == nil {
		w.Fatalf("git %s has no conflict", args)
	}
}

// take resolves the conflicts in files with some suffixes by taking a side, such as "--ours".
func (w *team) take(side string, suffixes ...string) {
	for name := range strings.FieldsSeq(w.git("diff", "--name-only", "--diff-filter=U")) {
		if slices.ContainsFunc(suffixes, func(suffix string) bool { return strings.HasSuffix(name, suffix) }) {
			w.git("checkout", side, name)
		}
	}
}

const sharedRepository = "git::https://github.com/acme/shared.git"

// gitTeam calls a module from Git in the directory prod.
type gitTeam struct {
	*team
	repository *registry.Repository
	source     string
	first      string // commit, which has the tags v1 and v1.0.0
}

func newGitTeam(t *testing.T) *gitTeam {
	w := &gitTeam{team: newTeam(t)}
	w.helperEnv = w.reg.Env() // for git
	w.write("BUILD.bazel", patternRule)
	w.repository = w.reg.Host("github.com").Repository("acme/shared")
	w.first = w.push("first")
	w.repository.Tag("v1", w.first).TagAnnotated("v1.0.0", w.first)
	w.commit()
	return w
}

func (w *gitTeam) push(comment string) string {
	return w.repository.Commit(registry.Files{"main.tf": "# " + comment, comment + "/main.tf": ""})
}

// adopt locks and commits a call of a ref.
func (w *gitTeam) adopt(ref string) {
	w.source = strings.TrimSuffix(sharedRepository+"?ref="+ref, "?ref=")
	w.write("prod/main.tf", moduletest.Call("shared", w.source, ""))
	w.lock(0)
	w.commit()
}

func (w *gitTeam) locked() fact.ModulePackage {
	p, _, err := w.facts().ModulePackage(w.source)
	w.must(err)
	return p
}

// editRecord replaces the fact of the source. providers.json and the versions files get the same commit.
func (w *gitTeam) editRecord(p fact.ModulePackage) {
	if old := w.locked().Commit; old != "" && p.Commit != "" {
		for _, name := range w.versionsFileNames() {
			w.replace(name, old, p.Commit)
		}
	}
	if key := fact.ModulePackageKey(w.source); w.decisions()[key] != "" {
		file, err := mirrorjson.Parse([]byte(w.read("providers.json")))
		w.must(err)
		if file.Record[key] = p.Commit; p.Commit == "" {
			delete(file.Record, key)
		}
		w.write("providers.json", string(file.Format()))
	}
	id, _ := lockfile.ParseID(teamExtension)
	_, err := lockfile.EditBazel(w.path(bazelLock), id, func(facts fact.Facts) (fact.Facts, error) {
		facts = maps.Clone(facts)
		w.setPackage(facts, w.source, p)
		return facts, nil
	})
	w.must(err)
}

// setPackage records a package under a name, and claims that it has the calls which the source has.
func (w *gitTeam) setPackage(facts fact.Facts, name string, p fact.ModulePackage) {
	calls, ok, _ := facts.ModuleCalls(w.source, "", provider.Terraform)
	if facts.Set(fact.ModulePackageKey(name), p); ok && calls.PackageContent != "" {
		calls.PackageContent = p.Content
		facts.Set(fact.ModuleCallsKey(name, ""), calls)
	}
}
